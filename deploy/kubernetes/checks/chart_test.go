package checks

import (
	"io/fs"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	core "k8s.io/api/core/v1"
	meta "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/util/validation"
)

// guideSecrets returns the keys that values.yaml requires by default, by the name of their Secret.
func guideSecrets() map[string][]string {
	return map[string][]string{
		"honua-secrets": {"gossip.key"},
		"honua-git":     {"ssh-key", "known_hosts"},
		"honua-tls":     {"ca.crt", "tls.crt", "tls.key"},
	}
}

// addSecrets adds Secrets with these keys, and those that cert-manager writes.
func (o *objects) addSecrets(keys map[string][]string) {
	for _, certificate := range o.certificates {
		keys[certificate.Spec.SecretName] = []string{"ca.crt", "tls.crt", "tls.key"}
	}
	if o.secrets == nil {
		o.secrets = map[string]*core.Secret{}
	}
	for name, list := range keys {
		o.secrets[name] = &core.Secret{Data: map[string][]byte{}}
		for _, key := range list {
			o.secrets[name].Data[key] = nil
		}
	}
}

func TestChartPassesLintAndRefersOnlyToWhatExists(t *testing.T) {
	for name, test := range map[string]struct {
		values  string
		secrets map[string][]string
	}{
		"smallest": {smallest, guideSecrets()},
		"fullest": {fullest, map[string][]string{
			"gis-secrets": {"gossip.key", "webhook"}, "git-token": {"password"}, "s3-keys": {"access-key", "secret-key"}, "company-ca": {"ca.crt"},
		}},
		"public repository, no console, no read replicas": {
			valuesOf(t, `{ git: { url: "https://git.example.com/open.git", existingSecret: "" }, console: { enabled: false }, readers: { replicas: 0 } }`),
			map[string][]string{"honua-secrets": {"gossip.key"}, "honua-tls": {"ca.crt", "tls.crt", "tls.key"}},
		},
	} {
		t.Run(name, func(t *testing.T) {
			_, err := helm(t, []string{"lint", "--strict", chart}, test.values)
			must(t, err)
			o := renderChart(t, "gis", test.values)
			if len(o.secrets) > 0 {
				t.Errorf("the chart has %d Secrets", len(o.secrets))
			}
			o.addSecrets(test.secrets)
			o.check(t)
		})
	}
}

func TestSmallestValuesNeedNoOperator(t *testing.T) {
	for _, m := range template(t, "gis", smallest) {
		if !slices.Contains([]string{"v1", "apps/v1", "policy/v1", "networking.k8s.io/v1"}, m.GetApiVersion()) {
			t.Errorf("%s %s needs %s", m.GetKind(), m.GetName(), m.GetApiVersion())
		}
	}
}

// Argo CD renders without a cluster, and reports every difference between two renderings as drift.
func TestChartRendersTheSameEverywhere(t *testing.T) {
	impure := regexp.MustCompile(`\{\{[^}]*(\b(lookup|rand[A-Z]\w*|uuidv4|gen[A-Z]\w*|now|shuffle|keys|getHostByName)\b[ )]|\.Capabilities|\.Release\.(Revision|Is))`)
	must(t, filepath.WalkDir(chart+"/templates", func(path string, entry fs.DirEntry, err error) error {
		if err != nil || entry.IsDir() || entry.Name() == "NOTES.txt" {
			return err
		}
		text, err := os.ReadFile(path)
		if found := impure.Find(text); found != nil {
			t.Errorf("%s has %s", path, found)
		}
		return err
	}))
	installed, err := helm(t, []string{"template", chart}, fullest)
	must(t, err)
	upgraded, err := helm(t, []string{"template", chart, "--is-upgrade"}, fullest)
	must(t, err)
	if installed != upgraded {
		t.Error("an upgrade with the same values changes the objects")
	}
}

func TestValuesThatCannotWorkAreRefused(t *testing.T) {
	for values, want := range map[string]string{
		`voters: { replicas: 1 }`:                 "/voters/replicas",
		`voters: { replicas: 2 }`:                 "/voters/replicas",
		`voters: { replicas: 8 }`:                 "/voters/replicas",
		`voters: { persistence: { size: "20" } }`: "/voters/persistence/size",
		`voter: { replicas: 5 }`:                  "'voter' not allowed",
		`backups:`:                                "missing property 'backups'",
		`settings: { GitOps: }`:                   "/settings/GitOps",
		`git: { url: "" }`:                        "/git/url",
		`git: { url: "https://bot:token@git.example.com/a.git" }`:     "/git/url",
		`git: { url: "https://token@git.example.com/a.git" }`:         "/git/url",
		`git: { existingSecret: "" }`:                                 "/git/existingSecret",
		`ingress: { enabled: true }`:                                  "/host",
		`console: { public: true }`:                                   "/host",
		`host: https://gis.example.com`:                               "/host",
		`{ host: gis, console: { enabled: false, public: true } }`:    "/console/enabled",
		`{ host: gis, httpRoute: { enabled: true } }`:                 "/httpRoute/parentRefs",
		`backups: { s3: { existingSecret: honua-s3 } }`:               "/backups/s3/bucket",
		`backups: { s3: { bucket: "s3://backups" } }`:                 "/backups/s3/bucket",
		`backups: { volume: { existingClaim: backups } }`:             "/backups/volume/enabled",
		`tls: { certManager: { issuerRef: { kind: Issuer } } }`:       "/tls/certManager/issuerRef",
		`podLabels: { app.kubernetes.io/component: voter }`:           "/podLabels",
		`settings: { Cluster: { BootstrapExpect: 1 } }`:               "BootstrapExpect",
		`settings: { Backup: { S3: { SecretKey: hunter2 } } }`:        "S3",
		`settings: { Auth: { AdminToken: hunter2 } }`:                 "/settings/Auth/AdminToken",
		`settings: { GitOps: { Webhook: { Secret: hunter2 } } }`:      "/settings/GitOps/Webhook/Secret",
		`readers: { autoscaling: { enabled: true, maxReplicas: 1 } }`: "minReplicas is greater",
	} {
		if _, err := helm(t, []string{"template", chart}, smallest, valuesOf(t, values)); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%s: want an error with %q, got %v", values, want, err)
		}
	}
}

// A key whose entries are all commented out is null, which makes Helm delete its default.
func TestNullCollectionsAreEmpty(t *testing.T) {
	args := []string{"template", chart, "--set", "tls.certManager.enabled=true"}
	want, err := helm(t, args, smallest)
	must(t, err)
	nulls := "{ settings: , commonLabels: , podLabels: , podAnnotations: , extraEnv: , extraEnvFrom: , extraVolumes: , voters: { tolerations: } }"
	got, err := helm(t, args, smallest, valuesOf(t, nulls))
	must(t, err)
	if got != want {
		t.Errorf("the objects differ:\n%s", got)
	}
}

func TestValuesReachTheSettings(t *testing.T) {
	o := renderChart(t, "gis", fullest)
	for _, w := range o.workloads() {
		c := parseConfiguration(t, o, w)
		for name, ok := range map[string]bool{
			"a branch that looks like a number": c.GitOps.Watcher.Branch == "2027",
			"both environments":                 len(c.GitOps.EnvironmentList()) == 2 && c.API.DefaultEnvironment == "live",
			"a large number":                    c.GitOps.Limits.MaxDataBytes == 8<<30,
			"the token":                         c.GitOps.Credentials.Password != "" && c.GitOps.Credentials.SSHKeyFile == "",
			"the public console":                c.ConsoleEnabled() && c.ConsoleAddress() == ":5000" && c.UI.PublicURL == "https://gis.example.com",
		} {
			if !ok {
				t.Errorf("%s: the settings lack %s", w.name, name)
			}
		}
	}
}

func TestOnlyVotersUploadBackups(t *testing.T) {
	o := renderChart(t, "gis", fullest)
	s3 := func(w workload) []string {
		_, environ := o.settingsOf(w)
		return slices.DeleteFunc(environ, func(variable string) bool { return !strings.HasPrefix(variable, "Backup__S3__") })
	}
	want := []string{
		"Backup__S3__Bucket=gis-backups",
		"Backup__S3__Endpoint=https://s3.example.com:9000",
		"Backup__S3__Prefix=honua/live",
		"Backup__S3__Region=eu-central-1",
		"Backup__S3__AccessKey=${file:/var/run/honua/s3/access-key}",
		"Backup__S3__SecretKey=${file:/var/run/honua/s3/secret-key}",
	}
	if got := s3(o.workloads()[0]); !slices.Equal(got, want) {
		t.Errorf("the voters have %v, want %v", got, want)
	}
	if got := s3(o.workloads()[1]); len(got) > 0 {
		t.Errorf("the read replicas have %v", got)
	}
}

func TestValuesReachThePods(t *testing.T) {
	for _, w := range renderChart(t, "gis", fullest).workloads() {
		spec := w.pod.Spec
		ids := spec.SecurityContext
		extra := core.EnvVar{Name: "OTEL_EXPORTER_OTLP_ENDPOINT", Value: "http://collector:4317"}
		for name, ok := range map[string]bool{
			"labels":             w.pod.Labels["team"] == "gis" && w.pod.Labels["tier"] == "backend" && len(w.pod.Annotations) == 2,
			"scheduling":         len(spec.NodeSelector) == 1 && len(spec.Tolerations) == 1 && spec.PriorityClassName != "",
			"the image's digest": strings.Contains(spec.Containers[0].Image, "@sha256:") && len(spec.ImagePullSecrets) == 1,
			"extra variables":    len(spec.Containers[0].EnvFrom) == 1 && slices.Contains(spec.Containers[0].Env, extra),
			"ids from OpenShift": ids.RunAsUser == nil && ids.RunAsGroup == nil && ids.FSGroup == nil,
		} {
			if !ok {
				t.Errorf("%s lacks %s", w.name, name)
			}
		}
	}
}

func TestPodsRestartForSettingsButNotForScaling(t *testing.T) {
	pods := func(values string) string {
		return renderChart(t, "gis", smallest, valuesOf(t, values)).sets["honua"].Spec.Template.String()
	}
	three := pods("voters: { replicas: 3 }")
	if pods("voters: { replicas: 4 }") != three {
		t.Error("voters restart while one is added or removed")
	}
	if pods("git: { branch: next }") == three {
		t.Error("a changed setting does not restart the voters")
	}
}

func TestRoutesExposeTheConsoleOnlyIfItIsPublic(t *testing.T) {
	for public, console := range map[string]string{"true": "/ui", "false": "/ui/static"} {
		o := renderChart(t, "gis", fullest, valuesOf(t, "console: { public: "+public+" }"))
		var ingress, route []string
		for _, path := range o.ingresses["honua"].Spec.Rules[0].HTTP.Paths {
			ingress = append(ingress, path.Path)
		}
		for _, match := range o.routes["honua"].Spec.Rules[0].Matches {
			route = append(route, *match.Path.Value)
		}
		want := []string{"/ogc", "/v1/ogc", "/environments", console, "/webhooks"}
		if !slices.Equal(ingress, want) || !slices.Equal(route, want) {
			t.Errorf("the Ingress has %v and the route %v, want %v", ingress, route, want)
		}
	}
}

func TestNetworkPolicyAllowsTheRepositoryAndTheBucket(t *testing.T) {
	for values, want := range map[string][]int{
		`git: { url: "git@git.example.com:2027/config.git" }`:                          {22},
		`git: { url: "ssh://git@git.example.com:2222/config.git" }`:                    {2222},
		`git: { url: "http://gitea/config.git" }`:                                      {80},
		`backups: { s3: { bucket: backups } }`:                                         {22, 443},
		`backups: { s3: { bucket: backups, endpoint: "http://s3.example.com:9000" } }`: {22, 9000, 443},
	} {
		o := renderChart(t, "gis", smallest, valuesOf(t, "networkPolicy: { egressPorts: [] }\n"+values))
		rules := o.policies["honua"].Spec.Egress
		var ports []int
		for _, port := range rules[len(rules)-1].Ports {
			ports = append(ports, port.Port.IntValue())
		}
		if !slices.Equal(ports, want) {
			t.Errorf("%s allows %v, want %v", values, ports, want)
		}
	}
}

func TestEachNamespaceIsAPrometheusJob(t *testing.T) {
	for namespace, want := range map[string]string{"honua": "honua", "honua-staging": "honua-staging", "gis": "honua-gis"} {
		o := renderChart(t, namespace, fullest)
		if job := o.job(t); job != want {
			t.Errorf("%s is scraped as the job %q, want %q", namespace, job, want)
		}
		if o.monitors["honua"].Labels["release"] == "" || o.rules["honua"].Labels["release"] == "" || len(o.rules["honua"].Spec.Groups) == 0 {
			t.Error("Prometheus selects no monitor, or no rules")
		}
	}
}

func TestTestPodGetsNoReaders(t *testing.T) {
	o := renderChart(t, "gis", smallest)
	pod := o.pods["honua-test"]
	if pod.Annotations["helm.sh/hook"] != "test" {
		t.Errorf("the pod is no test: %v", pod.Annotations)
	}
	for name, service := range o.services {
		if selects(t, &meta.LabelSelector{MatchLabels: service.Spec.Selector}, pod.Labels) {
			t.Errorf("the Service %s selects the test's pod", name)
		}
	}
}

// Flux appends the commit to the version of a chart from Git.
func TestNewChartVersionAloneRestartsNoPod(t *testing.T) {
	const version = "0.14.0+79c46eeb2402"
	folder := t.TempDir()
	_, err := helm(t, []string{"package", chart, "--version", version, "--destination", folder})
	must(t, err)
	out, err := helm(t, []string{"template", "maps", filepath.Join(folder, "honua-"+version+".tgz"), "--namespace", "gis"}, fullest)
	must(t, err)
	o := &objects{}
	for _, m := range split(t, out) {
		o.add(t, m.RNode)
	}
	if problems := validation.IsValidLabelValue(o.sets["honua"].Labels["helm.sh/chart"]); problems != nil {
		t.Error(problems)
	}
	if o.sets["honua"].Spec.Template.String() != renderChart(t, "gis", fullest).sets["honua"].Spec.Template.String() {
		t.Error("the pods differ")
	}
}

func TestNotesSayWhatAwaitsApproval(t *testing.T) {
	for values, words := range map[string][]string{
		smallest: {"first deployment of production", "awaits your approval", "honua deployment approve -e production", "No backups"},
		fullest:  {"first deployment of live", "kubectl -n gis get secret honua-admin-alice", "https://gis.example.com/ui/"},
	} {
		out, err := helm(t, []string{"install", "maps", chart, "--namespace", "gis", "--dry-run=client"}, values)
		must(t, err)
		_, notes, _ := strings.Cut(out, "\nNOTES:\n")
		for _, want := range words {
			if !strings.Contains(notes, want) {
				t.Errorf("the notes lack %q:\n%s", want, notes)
			}
		}
	}
}

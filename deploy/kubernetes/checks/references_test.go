package checks

import (
	"cmp"
	"fmt"
	"net/netip"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	core "k8s.io/api/core/v1"
	policy "k8s.io/api/policy/v1"
	meta "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/labels"
	"k8s.io/apimachinery/pkg/util/intstr"

	"github.com/honua-io/honua-gitops/internal/config"
)

func folders() []string {
	return []string{"base", "overlays/production", "overlays/staging", "overlays/example", "overlays/existing-secrets"}
}

// workload is a StatefulSet or a Deployment.
type workload struct {
	name, namespace string
	selector        *meta.LabelSelector
	pod             core.PodTemplateSpec
	claims          []core.PersistentVolumeClaim
}

// plainSecrets returns the Secrets by the names that they have in the overlay, without the hash at their end.
func (o *objects) plainSecrets() map[string]*core.Secret {
	plain := map[string]*core.Secret{}
	for name, secret := range o.secrets {
		plain[name[:strings.LastIndex(name, "-")]] = secret
	}
	return plain
}

// workloads returns the voters, and then the read replicas.
func (o *objects) workloads() []workload {
	var list []workload
	for name, s := range o.sets {
		list = append(list, workload{"StatefulSet " + name, s.Namespace, s.Spec.Selector, s.Spec.Template, s.Spec.VolumeClaimTemplates})
	}
	for name, d := range o.readers {
		list = append(list, workload{"Deployment " + name, d.Namespace, d.Spec.Selector, d.Spec.Template, nil})
	}
	return list
}

func TestManifests(t *testing.T) {
	for _, folder := range folders() {
		t.Run(folder, func(t *testing.T) {
			o := render(t, folder)
			if len(o.secrets) == 0 {
				o.secrets = render(t, "overlays/example").plainSecrets()
			} else if folder != "overlays/example" {
				t.Error("applying it again would replace the Secrets that somebody filled in")
			}
			if len(o.monitors)+len(o.rules) > 0 {
				t.Error("clusters without the Prometheus operator refuse it")
			}
			o.check(t)
			for _, w := range o.workloads() {
				from := w.pod.Spec.Containers[0].EnvFrom
				if len(from) != 1 || !strings.HasPrefix(from[0].ConfigMapRef.Name, "honua-environment") {
					t.Errorf("%s: an overlay cannot change the settings", w.name)
				}
			}
		})
	}
}

func TestOverlayWithExistingSecretsRendersFromGitAlone(t *testing.T) {
	if o := renderIn(t, "..", "overlays/existing-secrets"); len(o.workloads()) != 2 {
		t.Errorf("%d workloads", len(o.workloads()))
	}
}

// check makes the checks that hold for every installation. o.secrets must have the Secrets that its operator creates.
func (o *objects) check(t *testing.T) {
	t.Helper()
	if len(o.workloads()) != 2 {
		t.Fatalf("%d workloads", len(o.workloads()))
	}
	for _, w := range o.workloads() {
		o.checkPod(t, w)
		o.checkVolumes(t, w)
		checkConfiguration(t, o, w)
	}
	o.checkSelectors(t)
	o.checkPorts(t)
	o.checkQuorum(t)
}

// checkPod checks that a pod has a restricted security context, resource limits, probes, and a pause before it stops.
func (o *objects) checkPod(t *testing.T, w workload) {
	t.Helper()
	if !selects(t, w.selector, w.pod.Labels) {
		t.Errorf("%s does not select its own pods", w.name)
	}
	spec := w.pod.Spec
	if o.accounts[spec.ServiceAccountName] == nil {
		t.Errorf("%s: no service account %q", w.name, spec.ServiceAccountName)
	}
	if spec.SecurityContext == nil || spec.SecurityContext.RunAsNonRoot == nil || !*spec.SecurityContext.RunAsNonRoot {
		t.Errorf("%s may run as root", w.name)
	}
	if spec.Affinity == nil || spec.Affinity.PodAntiAffinity == nil {
		t.Errorf("%s has no anti-affinity", w.name)
	}
	for _, c := range slices.Concat(spec.InitContainers, spec.Containers) {
		s := c.SecurityContext
		if s == nil || s.ReadOnlyRootFilesystem == nil || !*s.ReadOnlyRootFilesystem ||
			s.AllowPrivilegeEscalation == nil || *s.AllowPrivilegeEscalation || s.Capabilities == nil {
			t.Errorf("%s: container %s is not hardened", w.name, c.Name)
		}
		if c.Resources.Limits.Memory().IsZero() || c.Resources.Requests.Cpu().IsZero() {
			t.Errorf("%s: container %s has no limits", w.name, c.Name)
		}
		if strings.HasSuffix(c.Image, ":latest") && strings.Contains(w.name, "production") {
			t.Errorf("%s: %s", w.name, c.Image)
		}
	}
	c := spec.Containers[0]
	if c.StartupProbe == nil || c.LivenessProbe == nil || c.ReadinessProbe == nil || c.Lifecycle == nil || c.Lifecycle.PreStop == nil {
		t.Errorf("%s lacks a probe or preStop", w.name)
	}
	ready := "/health/ready?emptyok=true"
	if len(w.claims) > 0 { // a voter, whose vote the next one may need
		ready = "/health/ready?for=rollout&emptyok=true"
	}
	for probe, path := range map[*core.Probe]string{c.StartupProbe: "/health/live", c.LivenessProbe: "/health/live", c.ReadinessProbe: ready} {
		if !hasPort(w, probe.HTTPGet.Port) || probe.HTTPGet.Path != path {
			t.Errorf("%s: probe of %s at %s, want %s", w.name, probe.HTTPGet.Path, probe.HTTPGet.Port.String(), path)
		}
	}
}

func (o *objects) checkVolumes(t *testing.T, w workload) {
	t.Helper()
	names := map[string]bool{}
	for _, claim := range w.claims {
		names[claim.Name] = true
	}
	for _, v := range w.pod.Spec.Volumes {
		names[v.Name] = true
		switch {
		case v.ConfigMap != nil && o.configs[v.ConfigMap.Name] == nil:
			t.Errorf("%s: no ConfigMap %s", w.name, v.ConfigMap.Name)
		case v.Secret != nil && o.secrets[v.Secret.SecretName] == nil:
			t.Errorf("%s: no Secret %s", w.name, v.Secret.SecretName)
		case v.PersistentVolumeClaim != nil && o.claims[v.PersistentVolumeClaim.ClaimName] == nil:
			t.Errorf("%s: no claim %s", w.name, v.PersistentVolumeClaim.ClaimName)
		}
	}
	for _, c := range slices.Concat(w.pod.Spec.InitContainers, w.pod.Spec.Containers) {
		for _, m := range c.VolumeMounts {
			if !names[m.Name] {
				t.Errorf("%s: container %s mounts %s, which is no volume", w.name, c.Name, m.Name)
			}
			if m.SubPath != "" {
				t.Errorf("%s: Kubernetes never updates %s, because it has a subPath", w.name, m.MountPath)
			}
		}
		for _, e := range c.Env {
			if e.ValueFrom == nil || e.ValueFrom.SecretKeyRef == nil {
				continue
			}
			ref := e.ValueFrom.SecretKeyRef
			optional := ref.Optional != nil && *ref.Optional
			if s := o.secrets[ref.Name]; s == nil || (!optional && !hasKey(s, ref.Key)) {
				t.Errorf("%s: no key %s in Secret %s", w.name, ref.Key, ref.Name)
			}
		}
	}
}

func hasKey(s *core.Secret, key string) bool {
	_, data := s.Data[key]
	_, text := s.StringData[key]
	return data || text
}

// absolutePath matches the paths in settings and environment variables, including those of ${file:PATH}.
var absolutePath = regexp.MustCompile(`(?:"|=|file:)(/[\w./-]+)`)

// settingsOf returns the settings file and the environment variables of a workload's first pod.
func (o *objects) settingsOf(w workload) (text string, environ []string) {
	for _, from := range w.pod.Spec.Containers[0].EnvFrom {
		if from.ConfigMapRef == nil || o.configs[from.ConfigMapRef.Name] == nil {
			continue
		}
		for name, value := range o.configs[from.ConfigMapRef.Name].Data {
			environ = append(environ, name+"="+value)
		}
	}
	for _, e := range w.pod.Spec.Containers[0].Env {
		value := strings.ReplaceAll(e.Value, "$(Cluster__NodeId)", "honua-0")
		if e.ValueFrom != nil && e.ValueFrom.FieldRef != nil {
			value = map[string]string{"metadata.name": "honua-0", "status.podIP": "10.0.0.7"}[e.ValueFrom.FieldRef.FieldPath]
		}
		environ = append(environ, e.Name+"="+value)
	}
	return o.configs["honua-config"].Data["appsettings.Production.json"], environ
}

func parseConfiguration(t *testing.T, o *objects, w workload) *config.Config {
	t.Helper()
	text, environ := o.settingsOf(w)
	c, err := config.Parse("honua-config", []byte(text), environ)
	if err != nil {
		t.Fatalf("%s: %v", w.name, err)
	}
	return c
}

// checkConfiguration checks that the program accepts the configuration with the pod's environment variables, and that
// the files in it are mounted. It returns that configuration.
func checkConfiguration(t *testing.T, o *objects, w workload) *config.Config {
	t.Helper()
	c := parseConfiguration(t, o, w)
	if len(c.Warnings) > 0 {
		t.Errorf("%s: %v", w.name, c.Warnings)
	}
	if want, set := map[string]string{"honua-staging": "staging"}[w.namespace]; set && c.GitOps.Watcher.Environment != want {
		t.Errorf("%s follows %s", w.name, c.GitOps.Watcher.Environment)
	}
	ingress := netip.MustParseAddr("10.0.0.8")
	if !slices.ContainsFunc(c.API.TrustedProxies, func(network netip.Prefix) bool { return network.Contains(ingress) }) {
		t.Errorf("%s: links begin with another address than the one that clients use at the Ingress", w.name)
	}
	reader := strings.HasPrefix(w.name, "Deployment")
	if c.Cluster.Ephemeral != reader {
		t.Errorf("%s: Cluster.Ephemeral is %t", w.name, c.Cluster.Ephemeral)
	}
	if c.Cluster.Voter == reader || (reader && c.Cluster.BootstrapExpect != 1) || (!reader && c.Cluster.BootstrapExpect != int(*o.sets["honua"].Spec.Replicas)) {
		t.Errorf("%s: voter %v, expects %d", w.name, c.Cluster.Voter, c.Cluster.BootstrapExpect)
	}
	text, environ := o.settingsOf(w)
	for _, path := range absolutePath.FindAllStringSubmatch(text+strings.Join(environ, "\n"), -1) {
		if !o.mounted(w, path[1]) {
			t.Errorf("%s: %s is on no volume, or no key of it", w.name, path[1])
		}
	}
	for _, peer := range c.Cluster.Join {
		host, _, _ := strings.Cut(peer, ".")
		if service := strings.TrimSuffix(strings.TrimPrefix(peer, host+"."), ":7702"); o.services[service] == nil {
			t.Errorf("%s: %s is behind no Service", w.name, peer)
		}
	}
	return c
}

// mounted reports whether a path is below a mount. If the mount is a secret, the path must be one of its keys.
func (o *objects) mounted(w workload, path string) bool {
	for _, m := range w.pod.Spec.Containers[0].VolumeMounts {
		rest, below := strings.CutPrefix(path+"/", m.MountPath+"/")
		if !below {
			continue
		}
		for _, v := range w.pod.Spec.Volumes {
			if v.Name == m.Name && v.Secret != nil {
				secret := o.secrets[v.Secret.SecretName]
				return secret != nil && hasKey(secret, strings.TrimSuffix(rest, "/"))
			}
		}
		return true
	}
	return false
}

func selects(t *testing.T, selector *meta.LabelSelector, set map[string]string) bool {
	t.Helper()
	s, err := meta.LabelSelectorAsSelector(selector)
	if err != nil {
		t.Fatal(err)
	}
	return !s.Empty() && s.Matches(labels.Set(set))
}

// selected returns the workloads whose pods match the selector.
func (o *objects) selected(t *testing.T, selector *meta.LabelSelector) (found []workload) {
	t.Helper()
	for _, w := range o.workloads() {
		if selects(t, selector, w.pod.Labels) {
			found = append(found, w)
		}
	}
	return found
}

// checkSelectors checks that selectors find pods, and that these objects refer to existing ones.
func (o *objects) checkSelectors(t *testing.T) {
	t.Helper()
	for name, s := range o.services {
		if len(o.selected(t, &meta.LabelSelector{MatchLabels: s.Spec.Selector})) == 0 {
			t.Errorf("Service %s selects nothing", name)
		}
	}
	for name, b := range o.budgets {
		if found := o.selected(t, b.Spec.Selector); len(found) != 1 || b.Spec.MaxUnavailable.IntVal != 1 {
			t.Errorf("PodDisruptionBudget %s selects %d workloads", name, len(found))
		}
	}
	for name, p := range o.policies {
		if len(o.selected(t, &p.Spec.PodSelector)) != 2 {
			t.Errorf("NetworkPolicy %s does not hold for all pods", name)
		}
	}
	for name, h := range o.scalers {
		if o.readers[h.Spec.ScaleTargetRef.Name] == nil || *h.Spec.MinReplicas < 2 {
			t.Errorf("HorizontalPodAutoscaler %s: %+v", name, h.Spec)
		}
	}
	o.checkMonitors(t)
	for name, s := range o.sets {
		if service := o.services[s.Spec.ServiceName]; service == nil || service.Spec.ClusterIP != "None" || !service.Spec.PublishNotReadyAddresses {
			t.Errorf("StatefulSet %s: Service %s is not headless", name, s.Spec.ServiceName)
		}
	}
	if !o.services["honua-admin"].Spec.PublishNotReadyAddresses {
		t.Error("nobody can ask a voter why it is not ready")
	}
}

func (o *objects) checkMonitors(t *testing.T) {
	t.Helper()
	for name, m := range o.monitors {
		found := 0
		for _, s := range o.services {
			if selects(t, &m.Spec.Selector, s.Labels) {
				found++
				for _, e := range m.Spec.Endpoints {
					if !slices.ContainsFunc(s.Spec.Ports, func(p core.ServicePort) bool { return p.Name == e.Port }) {
						t.Errorf("ServiceMonitor %s: Service %s has no port %s", name, s.Name, e.Port)
					}
				}
			}
		}
		if found != 1 {
			t.Errorf("ServiceMonitor %s selects %d services, so that pods are scraped as often", name, found)
		}
	}
}

// renderWithPrometheus renders a folder of the manifests together with the component for the Prometheus operator.
func renderWithPrometheus(t *testing.T, resource string, lines ...string) *objects {
	t.Helper()
	folder := copied(t)
	kustomization := "resources: [../../" + resource + "]\ncomponents: [../../components/prometheus]\n" + strings.Join(lines, "\n")
	if err := os.WriteFile(filepath.Join(folder, "overlays/example/kustomization.yaml"), []byte(kustomization), 0o600); err != nil {
		t.Fatal(err)
	}
	return renderIn(t, folder, "overlays/example")
}

// The Prometheus component's ServiceMonitor selects the nodes' Service.
func TestPrometheusComponent(t *testing.T) {
	o := renderWithPrometheus(t, "base")
	if len(o.monitors) != 1 || len(o.rules) != 1 {
		t.Errorf("%d monitors, %d sets of rules", len(o.monitors), len(o.rules))
	}
	o.checkMonitors(t)
}

// By default, kube-prometheus-stack selects monitors and rules by the label of its Helm release.
func TestDocumentedLabelSelectsTheComponent(t *testing.T) {
	page, err := os.ReadFile("../../../docs/operations/install-kubernetes.md")
	if err != nil {
		t.Fatal(err)
	}
	line := regexp.MustCompile("labels: [^`]*kube-prometheus-stack[^`]*").Find(page)
	o := renderWithPrometheus(t, "base", string(line))
	for _, labels := range []map[string]string{o.monitors["honua"].Labels, o.rules["honua"].Labels} {
		if labels["release"] != "kube-prometheus-stack" {
			t.Errorf("with %q, the labels are %v", line, labels)
		}
	}
}

// HonuaQuorumLost fires only if no node of a Prometheus job has a quorum, so each cluster needs its own job.
func TestProductionAndStagingAreSeparateJobs(t *testing.T) {
	for overlay, want := range map[string]string{"production": "honua", "staging": "honua-staging"} {
		if job := renderWithPrometheus(t, "overlays/"+overlay).job(t); job != want {
			t.Errorf("%s is scraped as the job %q, want %q", overlay, job, want)
		}
	}
}

// job returns the label job that Prometheus gives the nodes.
func (o *objects) job(t *testing.T) string {
	t.Helper()
	monitor := o.monitors["honua"]
	service := o.services["honua"]
	job := service.Labels[monitor.Spec.JobLabel]
	for _, rule := range monitor.Spec.Endpoints[0].RelabelConfigs {
		if rule.Regex == nil || rule.TargetLabel != "job" || fmt.Sprint(rule.SourceLabels) != "[__meta_kubernetes_namespace]" {
			t.Fatalf("this test cannot evaluate %+v", rule)
		}
		// Prometheus anchors the expression, and by default writes its first group.
		pattern := regexp.MustCompile("^(?:" + *rule.Regex + ")$")
		if pattern.MatchString(service.Namespace) {
			job = pattern.ReplaceAllString(service.Namespace, *cmp.Or(rule.Replacement, new("$1")))
		}
	}
	return job
}

func hasPort(w workload, port intstr.IntOrString) bool {
	return slices.ContainsFunc(w.pod.Spec.Containers[0].Ports, func(p core.ContainerPort) bool {
		return p.Name == port.StrVal || p.ContainerPort == port.IntVal
	})
}

func (o *objects) checkPorts(t *testing.T) {
	t.Helper()
	for name, s := range o.services {
		for _, w := range o.selected(t, &meta.LabelSelector{MatchLabels: s.Spec.Selector}) {
			for _, p := range s.Spec.Ports {
				if !hasPort(w, p.TargetPort) {
					t.Errorf("Service %s: %s has no port %s", name, w.name, p.TargetPort.String())
				}
			}
		}
	}
	for name, p := range o.policies {
		for _, rule := range p.Spec.Ingress {
			for _, port := range rule.Ports {
				if !hasPort(o.workloads()[0], *port.Port) {
					t.Errorf("NetworkPolicy %s: no port %s", name, port.Port.String())
				}
			}
		}
	}
	for name, route := range o.routes {
		backend := route.Spec.Rules[0].BackendRefs[0]
		if service := o.services[string(backend.Name)]; service == nil || service.Spec.Ports[0].Port != *backend.Port {
			t.Errorf("HTTPRoute %s leads nowhere", name)
		}
	}
	for name, i := range o.ingresses {
		for _, rule := range i.Spec.Rules {
			for _, path := range rule.HTTP.Paths {
				service := o.services[path.Backend.Service.Name]
				if service == nil || service.Spec.Ports[0].Name != path.Backend.Service.Port.Name {
					t.Errorf("Ingress %s: %s leads nowhere", name, path.Path)
				}
			}
		}
	}
}

// checkQuorum checks that no upgrade or eviction costs the quorum, and that no read replica blocks a drain in vain.
func (o *objects) checkQuorum(t *testing.T) {
	t.Helper()
	voters := o.sets["honua"]
	if voters == nil || *voters.Spec.Replicas < 3 || len(voters.Spec.VolumeClaimTemplates) == 0 {
		t.Fatal("no three voters with volumes of their own")
	}
	if u := voters.Spec.UpdateStrategy; u.Type != "" && (u.RollingUpdate == nil || u.RollingUpdate.Partition == nil) {
		t.Error("an upgrade can make a pod of the old revision again and again")
	}
	if fixed := o.readers["honua-readers"].Spec.Replicas != nil; fixed == (len(o.scalers) > 0) {
		t.Errorf("the number of readers is fixed: %t, and there are %d autoscalers", fixed, len(o.scalers))
	}
	for name, want := range map[string]policy.UnhealthyPodEvictionPolicyType{"honua": policy.IfHealthyBudget, "honua-readers": policy.AlwaysAllow} {
		if got := o.budgets[name].Spec.UnhealthyPodEvictionPolicy; got == nil || *got != want {
			t.Errorf("PodDisruptionBudget %s lacks the policy %s", name, want)
		}
	}
}

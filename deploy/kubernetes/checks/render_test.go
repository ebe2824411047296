package checks

import (
	"encoding/json/v2"
	"errors"
	"os"
	"path/filepath"
	"testing"

	certmanager "github.com/cert-manager/cert-manager/pkg/apis/certmanager/v1"
	monitoring "github.com/prometheus-operator/prometheus-operator/pkg/apis/monitoring/v1"
	apps "k8s.io/api/apps/v1"
	autoscaling "k8s.io/api/autoscaling/v2"
	core "k8s.io/api/core/v1"
	networking "k8s.io/api/networking/v1"
	policy "k8s.io/api/policy/v1"
	gateway "sigs.k8s.io/gateway-api/apis/v1"
	"sigs.k8s.io/kustomize/api/krusty"
	"sigs.k8s.io/kustomize/kyaml/filesys"
	kyaml "sigs.k8s.io/kustomize/kyaml/yaml"
	"sigs.k8s.io/yaml"
)

// objects has the objects of a kustomization or a release, by kind and name.
type objects struct {
	accounts     map[string]*core.ServiceAccount
	spaces       map[string]*core.Namespace
	configs      map[string]*core.ConfigMap
	secrets      map[string]*core.Secret
	services     map[string]*core.Service
	sets         map[string]*apps.StatefulSet
	readers      map[string]*apps.Deployment
	scalers      map[string]*autoscaling.HorizontalPodAutoscaler
	budgets      map[string]*policy.PodDisruptionBudget
	policies     map[string]*networking.NetworkPolicy
	ingresses    map[string]*networking.Ingress
	monitors     map[string]*monitoring.ServiceMonitor
	rules        map[string]*monitoring.PrometheusRule
	claims       map[string]*core.PersistentVolumeClaim
	routes       map[string]*gateway.HTTPRoute
	issuers      map[string]*certmanager.Issuer
	certificates map[string]*certmanager.Certificate
	pods         map[string]*core.Pod
}

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

// copied copies the manifests to a temporary folder, and adds the files that an operator has to write.
func copied(t *testing.T) (folder string) {
	t.Helper()
	folder = t.TempDir()
	if err := os.CopyFS(folder, os.DirFS("..")); err != nil {
		t.Fatal(err)
	}
	writeSecretFiles(t, folder)
	return folder
}

// writeSecretFiles writes the files of the example overlay's Secrets, without anything that is optional.
func writeSecretFiles(t *testing.T, folder string) {
	t.Helper()
	for name, content := range map[string]string{
		"secrets.env": "gossip.key=a2V5", "ssh-key": "key", "known_hosts": "host",
		"pki/ca.pem": "authority", "pki/server.pem": "certificate", "pki/server.key": "key",
	} {
		path := filepath.Join(folder, "overlays/example", name)
		if err := errors.Join(os.MkdirAll(filepath.Dir(path), 0o700), os.WriteFile(path, []byte(content), 0o600)); err != nil {
			t.Fatal(err)
		}
	}
}

func render(t *testing.T, folder string) *objects {
	t.Helper()
	return renderIn(t, copied(t), folder)
}

// renderIn renders a kustomization in a copy of the manifests.
func renderIn(t *testing.T, manifests, folder string) *objects {
	t.Helper()
	made, err := krusty.MakeKustomizer(krusty.MakeDefaultOptions()).Run(filesys.MakeFsOnDisk(), filepath.Join(manifests, folder))
	if err != nil {
		t.Fatal(err)
	}
	o := &objects{}
	for _, r := range made.Resources() {
		o.add(t, &r.RNode)
	}
	return o
}

// add decodes one object strictly: an unknown or doubled field is an error.
func (o *objects) add(t *testing.T, object *kyaml.RNode) {
	t.Helper()
	kind := object.GetApiVersion() + " " + object.GetKind()
	switch kind {
	case "v1 ServiceAccount":
		decode(t, &o.accounts, object)
	case "v1 Namespace":
		decode(t, &o.spaces, object)
	case "v1 ConfigMap":
		decode(t, &o.configs, object)
	case "v1 Secret":
		decode(t, &o.secrets, object)
	case "v1 Service":
		decode(t, &o.services, object)
	case "v1 PersistentVolumeClaim":
		decode(t, &o.claims, object)
	case "v1 Pod":
		decode(t, &o.pods, object)
	case "apps/v1 StatefulSet":
		decode(t, &o.sets, object)
	case "apps/v1 Deployment":
		decode(t, &o.readers, object)
	case "autoscaling/v2 HorizontalPodAutoscaler":
		decode(t, &o.scalers, object)
	case "policy/v1 PodDisruptionBudget":
		decode(t, &o.budgets, object)
	case "networking.k8s.io/v1 NetworkPolicy":
		decode(t, &o.policies, object)
	case "networking.k8s.io/v1 Ingress":
		decode(t, &o.ingresses, object)
	case "gateway.networking.k8s.io/v1 HTTPRoute":
		decode(t, &o.routes, object)
	case "monitoring.coreos.com/v1 ServiceMonitor":
		decode(t, &o.monitors, object)
	case "monitoring.coreos.com/v1 PrometheusRule":
		decode(t, &o.rules, object)
	case "cert-manager.io/v1 Issuer":
		decode(t, &o.issuers, object)
	case "cert-manager.io/v1 Certificate":
		decode(t, &o.certificates, object)
	default:
		t.Errorf("unexpected kind %s", kind)
	}
}

func decode[T any](t *testing.T, into *map[string]*T, object *kyaml.RNode) {
	t.Helper()
	name := object.GetName()
	if *into == nil {
		*into = map[string]*T{}
	}
	if (*into)[name] != nil {
		t.Errorf("there are two of %s %s", object.GetKind(), name)
	}
	// By way of JSON, because sigs.k8s.io/yaml would convert a number to a string where Kubernetes refuses it.
	encoded, err := yaml.YAMLToJSONStrict([]byte(object.MustString()))
	must(t, err)
	(*into)[name] = new(T)
	if err := json.Unmarshal(encoded, (*into)[name], json.RejectUnknownMembers(true)); err != nil {
		t.Errorf("%s %s: %v", object.GetKind(), name, err)
	}
}

package checks

import (
	"bytes"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"testing"

	monitoring "github.com/prometheus-operator/prometheus-operator/pkg/apis/monitoring/v1"
	apps "k8s.io/api/apps/v1"
	autoscaling "k8s.io/api/autoscaling/v2"
	core "k8s.io/api/core/v1"
	networking "k8s.io/api/networking/v1"
	policy "k8s.io/api/policy/v1"
	"sigs.k8s.io/kustomize/api/krusty"
	"sigs.k8s.io/kustomize/kyaml/filesys"
	"sigs.k8s.io/yaml"
)

// objects has the objects of one kustomization, by kind and name.
type objects struct {
	accounts  map[string]*core.ServiceAccount
	spaces    map[string]*core.Namespace
	configs   map[string]*core.ConfigMap
	secrets   map[string]*core.Secret
	services  map[string]*core.Service
	sets      map[string]*apps.StatefulSet
	readers   map[string]*apps.Deployment
	scalers   map[string]*autoscaling.HorizontalPodAutoscaler
	budgets   map[string]*policy.PodDisruptionBudget
	policies  map[string]*networking.NetworkPolicy
	ingresses map[string]*networking.Ingress
	monitors  map[string]*monitoring.ServiceMonitor
	rules     map[string]*monitoring.PrometheusRule
	claims    map[string]*core.PersistentVolumeClaim
}

// copied copies the manifests to a temporary folder, and adds the files that an operator has to write.
func copied(t *testing.T) (folder string) {
	t.Helper()
	folder = t.TempDir()
	if err := os.CopyFS(folder, os.DirFS("..")); err != nil {
		t.Fatal(err)
	}
	for name, content := range map[string]string{
		"secrets.env": "gossip.key=a2V5\ndb-connection-string=Host=db;Password=a=b", "ssh-key": "key", "known_hosts": "host",
		"pki/ca.pem": "authority", "pki/server.pem": "certificate", "pki/server.key": "key",
	} {
		path := filepath.Join(folder, "overlays/example", name)
		if err := errors.Join(os.MkdirAll(filepath.Dir(path), 0o700), os.WriteFile(path, []byte(content), 0o600)); err != nil {
			t.Fatal(err)
		}
	}
	return folder
}

func render(t *testing.T, folder string) *objects {
	t.Helper()
	return renderIn(t, copied(t), folder)
}

// renderIn renders a kustomization in a copy of the manifests.
func renderIn(t *testing.T, root, folder string) *objects {
	t.Helper()
	made, err := krusty.MakeKustomizer(krusty.MakeDefaultOptions()).Run(filesys.MakeFsOnDisk(), filepath.Join(root, folder))
	if err != nil {
		t.Fatal(err)
	}
	o := &objects{
		map[string]*core.ServiceAccount{}, map[string]*core.Namespace{}, map[string]*core.ConfigMap{}, map[string]*core.Secret{},
		map[string]*core.Service{}, map[string]*apps.StatefulSet{}, map[string]*apps.Deployment{},
		map[string]*autoscaling.HorizontalPodAutoscaler{}, map[string]*policy.PodDisruptionBudget{},
		map[string]*networking.NetworkPolicy{}, map[string]*networking.Ingress{},
		map[string]*monitoring.ServiceMonitor{}, map[string]*monitoring.PrometheusRule{},
		map[string]*core.PersistentVolumeClaim{},
	}
	for _, r := range made.Resources() {
		text, err := r.AsYAML()
		if err == nil {
			err = o.add(r.GetGvk().String(), r.GetName(), text)
		}
		if err != nil {
			t.Errorf("%s: %s %s: %v", folder, r.GetKind(), r.GetName(), err)
		}
	}
	return o
}

// add decodes one object strictly: an unknown or doubled field is an error.
func (o *objects) add(gvk, name string, text []byte) error {
	switch gvk {
	case "ServiceAccount.v1.[noGrp]":
		return decode(o.accounts, name, text)
	case "Namespace.v1.[noGrp]":
		return decode(o.spaces, name, text)
	case "ConfigMap.v1.[noGrp]":
		return decode(o.configs, name, text)
	case "Secret.v1.[noGrp]":
		return decode(o.secrets, name, text)
	case "Service.v1.[noGrp]":
		return decode(o.services, name, text)
	case "PersistentVolumeClaim.v1.[noGrp]":
		return decode(o.claims, name, text)
	case "StatefulSet.v1.apps":
		return decode(o.sets, name, text)
	case "Deployment.v1.apps":
		return decode(o.readers, name, text)
	case "HorizontalPodAutoscaler.v2.autoscaling":
		return decode(o.scalers, name, text)
	case "PodDisruptionBudget.v1.policy":
		return decode(o.budgets, name, text)
	case "NetworkPolicy.v1.networking.k8s.io":
		return decode(o.policies, name, text)
	case "Ingress.v1.networking.k8s.io":
		return decode(o.ingresses, name, text)
	case "ServiceMonitor.v1.monitoring.coreos.com":
		return decode(o.monitors, name, text)
	case "PrometheusRule.v1.monitoring.coreos.com":
		return decode(o.rules, name, text)
	}
	return fmt.Errorf("unexpected kind %s", gvk)
}

func decode[T any](into map[string]*T, name string, text []byte) error {
	if into[name] != nil {
		return fmt.Errorf("twice")
	}
	into[name] = new(T)
	return yaml.UnmarshalStrict(bytes.TrimSpace(text), into[name])
}

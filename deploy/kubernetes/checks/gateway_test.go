package checks

import (
	"slices"
	"testing"

	networking "k8s.io/api/networking/v1"
	gateway "sigs.k8s.io/gateway-api/apis/v1"
	"sigs.k8s.io/yaml"
)

func TestDocumentedRouteMatchesTheIngressAndTheService(t *testing.T) {
	services := render(t, "overlays/example").services
	var route gateway.HTTPRoute
	var ingress networking.Ingress
	for info, object := range map[string]any{"yaml gateway": &route, "yaml ingress": &ingress} {
		if err := yaml.UnmarshalStrict([]byte(documented(t, info).Text), object); err != nil {
			t.Fatalf("%s: %v", info, err)
		}
	}
	rule := route.Spec.Rules[0]
	samePrefix := func(match gateway.HTTPRouteMatch, path networking.HTTPIngressPath) bool {
		return *match.Path.Type == gateway.PathMatchPathPrefix && *match.Path.Value == path.Path
	}
	if !slices.EqualFunc(rule.Matches, ingress.Spec.Rules[0].HTTP.Paths, samePrefix) {
		t.Error("the route and the Ingress have different paths")
	}
	backend := rule.BackendRefs[0]
	service := services[string(backend.Name)]
	if service == nil || service.Namespace != route.Namespace || service.Spec.Ports[0].Port != *backend.Port {
		t.Errorf("no Service %s has the port %d in %s", backend.Name, *backend.Port, route.Namespace)
	}
}

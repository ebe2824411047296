package otlp

import (
	"context"
	"errors"
	"io"
	"log/slog"
	"maps"
	"net"
	"net/http"
	"net/http/httptest"
	"os"
	"strings"
	"testing"

	"github.com/prometheus/client_golang/prometheus"
	dto "github.com/prometheus/client_model/go"
	collector "go.opentelemetry.io/proto/otlp/collector/metrics/v1"
	"google.golang.org/grpc"
	"google.golang.org/protobuf/proto"
)

// receiver is an OTLP collector that retains one request.
type receiver struct {
	collector.UnimplementedMetricsServiceServer
	requests chan *collector.ExportMetricsServiceRequest
}

func newReceiver() *receiver {
	return &receiver{requests: make(chan *collector.ExportMetricsServiceRequest, 1)}
}

func (r *receiver) Export(_ context.Context, request *collector.ExportMetricsServiceRequest) (*collector.ExportMetricsServiceResponse, error) {
	r.requests <- request
	return &collector.ExportMetricsServiceResponse{}, nil
}

func (r *receiver) ServeHTTP(w http.ResponseWriter, request *http.Request) {
	var sent collector.ExportMetricsServiceRequest
	body, err := io.ReadAll(request.Body)
	if err != nil || request.URL.Path != "/v1/metrics" || proto.Unmarshal(body, &sent) != nil {
		w.WriteHeader(http.StatusBadRequest)
		return
	}
	r.requests <- &sent
}

// values returns the first value of each counter and gauge that has arrived, by name.
func (r *receiver) values() map[string]float64 {
	values := map[string]float64{}
	if len(r.requests) == 0 {
		return values
	}
	for _, scope := range (<-r.requests).GetResourceMetrics()[0].GetScopeMetrics() {
		for _, m := range scope.GetMetrics() {
			points := append(m.GetSum().GetDataPoints(), m.GetGauge().GetDataPoints()...)
			values[m.GetName()] = points[0].GetAsDouble()
		}
	}
	return values
}

func serveHTTP(t *testing.T, handler http.Handler) {
	t.Helper()
	server := httptest.NewServer(handler)
	t.Cleanup(server.Close)
	t.Setenv("OTEL_EXPORTER_OTLP_ENDPOINT", server.URL)
}

func serveGRPC(t *testing.T, r *receiver) {
	t.Helper()
	listener, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	server := grpc.NewServer()
	collector.RegisterMetricsServiceServer(server, r)
	go func() { _ = server.Serve(listener) }() // it ends with Stop
	t.Cleanup(server.Stop)
	t.Setenv("OTEL_EXPORTER_OTLP_ENDPOINT", "http://"+listener.Addr().String())
	t.Setenv("OTEL_EXPORTER_OTLP_METRICS_PROTOCOL", "grpc")
}

// exportOnce runs an export that has only its last round, from a registry with one broken collector. It returns the log.
func exportOnce(t *testing.T) (string, error) {
	t.Helper()
	return exportOnceIn(t, "cluster1")
}

func exportOnceIn(t *testing.T, clusterID string) (string, error) {
	t.Helper()
	registry := prometheus.NewRegistry()
	registry.MustRegister(
		prometheus.NewCounterFunc(prometheus.CounterOpts{Name: "honua_gitops_reconciliations_total"}, func() float64 { return 7 }),
		prometheus.NewGaugeFunc(prometheus.GaugeOpts{Name: "honua_raft_term"}, func() float64 { return 3 }),
	)
	source := prometheus.GathererFunc(func() ([]*dto.MetricFamily, error) {
		families, err := registry.Gather()
		return families, errors.Join(err, errors.New("a collector is broken"))
	})
	ctx, cancel := context.WithCancel(t.Context())
	cancel()
	var log strings.Builder
	c := Config{NodeID: "node1", ClusterID: func() string { return clusterID }, Getenv: os.Getenv, Logger: slog.New(slog.NewTextHandler(&log, nil))}
	err := ExportMetrics(ctx, c, source)
	return log.String(), err
}

func TestMetricsAreExportedWithTheRunbooksNames(t *testing.T) {
	for protocol, serve := range map[string]func(*testing.T, *receiver){
		"http": func(t *testing.T, r *receiver) { serveHTTP(t, r) },
		"http by name": func(t *testing.T, r *receiver) {
			serveHTTP(t, r)
			t.Setenv("OTEL_EXPORTER_OTLP_PROTOCOL", "http/protobuf")
		},
		"grpc": serveGRPC,
		"an empty variable is unset": func(t *testing.T, r *receiver) {
			serveGRPC(t, r)
			t.Setenv("OTEL_EXPORTER_OTLP_METRICS_PROTOCOL", "")
			t.Setenv("OTEL_EXPORTER_OTLP_PROTOCOL", "GRPC")
		},
	} {
		t.Run(protocol, func(t *testing.T) {
			r := newReceiver()
			serve(t, r)
			t.Setenv("OTEL_METRICS_EXPORTER", "prometheus, otlp")
			log, err := exportOnce(t)
			want := map[string]float64{"honua.gitops.reconciliations.total": 7, "honua_raft_term": 3}
			if got := r.values(); err != nil || !maps.Equal(got, want) {
				t.Errorf("got %v, %v; want %v\n%s", got, err, want, log)
			}
		})
	}
}

func TestMetricsAreNotExportedUnlessEnabled(t *testing.T) {
	r := newReceiver()
	serveHTTP(t, r)
	for _, variables := range [][2]string{{"", ""}, {"none", ""}, {"otlp", "TRUE"}} {
		t.Setenv("OTEL_METRICS_EXPORTER", variables[0])
		t.Setenv("OTEL_SDK_DISABLED", variables[1])
		_, err := exportOnce(t)
		if got := r.values(); err != nil || len(got) > 0 {
			t.Errorf("%q: got %v, %v", variables, got, err)
		}
	}
}

func TestFailedExportIsLogged(t *testing.T) {
	serveHTTP(t, http.NotFoundHandler())
	t.Setenv("OTEL_METRICS_EXPORTER", "otlp")
	if log, err := exportOnce(t); err != nil || !strings.Contains(log, "metrics were not sent") {
		t.Errorf("%v; the log is %q", err, log)
	}
}

func TestInvalidVariableIsLoggedAndIgnored(t *testing.T) {
	for variable, value := range map[string]string{
		"OTEL_EXPORTER_OTLP_PROTOCOL":                       "http/json",
		"OTEL_RESOURCE_ATTRIBUTES":                          "region=eu,",
		"OTEL_EXPORTER_OTLP_METRICS_TEMPORALITY_PREFERENCE": "delta",
		"OTEL_METRICS_EXPORTER":                             "console,otlp",
	} {
		t.Run(variable, func(t *testing.T) {
			r := newReceiver()
			serveHTTP(t, r)
			t.Setenv("OTEL_METRICS_EXPORTER", "otlp")
			t.Setenv(variable, value)
			if log, err := exportOnce(t); err != nil || !strings.Contains(log, variable) || len(r.values()) != 2 {
				t.Errorf("%v; the log is %q", err, log)
			}
		})
	}
}

func TestEachClusterIsASourceOfItsOwn(t *testing.T) {
	for _, test := range []struct{ clusterID, attributes, want string }{
		{"cluster1", "", "cluster1"},
		{"cluster2", "", "cluster2"},
		{"cluster2", "service.namespace=staging", "staging"},
		{"cluster2", "service.namespace=", ""},
		{"", "", "no export"},
	} {
		r := newReceiver()
		serveHTTP(t, r)
		t.Setenv("OTEL_METRICS_EXPORTER", "otlp")
		t.Setenv("OTEL_RESOURCE_ATTRIBUTES", test.attributes)
		_, err := exportOnceIn(t, test.clusterID)
		got := "no export"
		for len(r.requests) > 0 {
			for _, a := range (<-r.requests).GetResourceMetrics()[0].GetResource().GetAttributes() {
				if a.GetKey() == "service.namespace" {
					got = a.GetValue().GetStringValue()
				}
			}
		}
		if err != nil || got != test.want {
			t.Errorf("%+v: got %q, %v", test, got, err)
		}
	}
}

package connection

import (
	"fmt"
	"testing"

	_ "google.golang.org/grpc/health/grpc_health_v1"
	_ "google.golang.org/grpc/reflection"
	"google.golang.org/protobuf/reflect/protoreflect"
	"google.golang.org/protobuf/reflect/protoregistry"
)

// I3: reads are repeated without a request id, so no change may be classified as one.
func TestMethodTableMatchesTheServiceDescriptors(t *testing.T) {
	methods := map[string]protoreflect.MethodDescriptor{}
	for file := range protoregistry.GlobalFiles.RangeFiles {
		for i := range file.Services().Len() {
			service := file.Services().Get(i)
			for k := range service.Methods().Len() {
				method := service.Methods().Get(k)
				methods[fmt.Sprintf("/%s/%s", service.FullName(), method.Name())] = method
			}
		}
	}
	for name, method := range methods {
		if _, listed := readOnly[name]; !listed {
			t.Errorf("add %s to readOnly", name)
		}
		if ReadOnly(name) && method.Input().Fields().ByName("request_id") != nil {
			t.Errorf("%s has a request id, but is classified as a read", name)
		}
	}
	for name := range readOnly {
		if methods[name] == nil {
			t.Errorf("no service has the method %s", name)
		}
	}
}

func TestUnknownMethodIsNotReadOnly(t *testing.T) {
	if ReadOnly("/honua.gitops.v1.ClusterService/CheckpointNow") {
		t.Error("an unknown method is classified as a read")
	}
}

package admin

import (
	"regexp"
	"slices"
	"testing"

	"google.golang.org/grpc"
	reflectionv1 "google.golang.org/grpc/reflection/grpc_reflection_v1"
	reflectionv1alpha "google.golang.org/grpc/reflection/grpc_reflection_v1alpha"

	"github.com/honua-io/honua-gitops/test/lib/pages"
)

func TestReflectionListsTheServicesOfTheReference(t *testing.T) {
	var documented []string
	for _, row := range regexp.MustCompile("(?m)^\\| \\[?`([a-z0-9.]+\\.[A-Z]\\w+)`").FindAllStringSubmatch(pages.Read(t, grpcPagePath), -1) {
		documented = append(documented, row[1])
	}
	slices.Sort(documented)
	a := serve(t, func(c *Config) { c.Register = nodeServices })
	for _, method := range []string{ // both versions have the same messages
		reflectionv1.ServerReflection_ServerReflectionInfo_FullMethodName,
		reflectionv1alpha.ServerReflection_ServerReflectionInfo_FullMethodName,
	} {
		stream := must(a.conn.NewStream(t.Context(), &grpc.StreamDesc{ClientStreams: true, ServerStreams: true}, method))(t)
		request := &reflectionv1.ServerReflectionRequest{MessageRequest: &reflectionv1.ServerReflectionRequest_ListServices{}}
		if err := stream.SendMsg(request); err != nil {
			t.Fatal(err)
		}
		response := &reflectionv1.ServerReflectionResponse{}
		if err := stream.RecvMsg(response); err != nil {
			t.Fatal(err)
		}
		var listed []string
		for _, service := range response.GetListServicesResponse().GetService() {
			listed = append(listed, service.GetName())
		}
		slices.Sort(listed)
		if !slices.Equal(listed, documented) || slices.Contains(listed, "honua.gitops.v1.PeerService") {
			t.Errorf("%s lists %q, and the reference %q", method, listed, documented)
		}
	}
}

package admin

import (
	"maps"
	"strings"

	"google.golang.org/grpc"
	"google.golang.org/grpc/reflection"
	reflectionv1 "google.golang.org/grpc/reflection/grpc_reflection_v1"
	reflectionv1alpha "google.golang.org/grpc/reflection/grpc_reflection_v1alpha"
)

// IsPublicService reports whether a service, given by its full name, has a method that is not reserved for nodes.
func IsPublicService(name string) bool {
	for method, who := range methods {
		if !who.node && strings.HasPrefix(method, "/"+name+"/") {
			return true
		}
	}
	return false
}

// registerReflection lets generic clients discover the public services. Older clients know only the protocol v1alpha.
func registerReflection(server *grpc.Server) {
	options := reflection.ServerOptions{Services: publicListing{server}}
	reflectionv1.RegisterServerReflectionServer(server, reflection.NewServerV1(options))
	reflectionv1alpha.RegisterServerReflectionServer(server, reflection.NewServer(options))
}

// publicListing lists a server's services without those that only nodes call.
type publicListing struct{ server *grpc.Server }

// GetServiceInfo implements reflection.ServiceInfoProvider.
func (l publicListing) GetServiceInfo() map[string]grpc.ServiceInfo {
	services := l.server.GetServiceInfo()
	maps.DeleteFunc(services, func(name string, _ grpc.ServiceInfo) bool { return !IsPublicService(name) })
	return services
}

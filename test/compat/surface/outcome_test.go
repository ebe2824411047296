package surface_test

import (
	"errors"
	"net"
	"os/exec"
	"testing"

	"google.golang.org/grpc"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"

	"github.com/honua-io/honua-gitops/test/compat/released"
	"github.com/honua-io/honua-gitops/test/lib/harness"
	"github.com/honua-io/honua-gitops/test/lib/wait"
)

// Scripts recognise an unknown outcome by its exit code, and repeat the change. A real cluster cannot be asked to leave
// an outcome unknown, so this test has a server that always does.
func TestUnknownOutcomeHasItsExitCode(t *testing.T) {
	listener, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	server := grpc.NewServer(grpc.UnknownServiceHandler(func(any, grpc.ServerStream) error {
		return status.Error(codes.Unknown, "leadership was lost")
	}))
	served := make(chan error, 1)
	go func() { served <- server.Serve(listener) }()
	t.Cleanup(func() {
		server.Stop()
		if err := wait.Receive(t, served); err != nil {
			t.Error(err)
		}
	})
	const unknown = 6
	for name, program := range map[string]string{"released build": released.Binary(t, released.Newest), "current build": harness.Binary(t)} {
		out, err := exec.CommandContext(t.Context(), program, "environment", "pause", "development", "--reason", "network",
			"--timeout", "2s", "--address", listener.Addr().String()).CombinedOutput()
		if ended, ok := errors.AsType[*exec.ExitError](err); !ok || ended.ExitCode() != unknown {
			t.Errorf("%s: %v, not exit code %d\n%s", name, err, unknown, out)
		}
	}
}

package harness

import (
	"fmt"
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"syscall"
	"testing"
)

// StartNginx runs nginx until the test ends. servers is the content of its http block, and listens at address.
func StartNginx(t testing.TB, address, servers string) {
	t.Helper()
	StartProxy(t, address, `user root; pid nginx.pid; error_log error.log; daemon off;
worker_rlimit_nofile 16384;
events { worker_connections 8192; }
http {
  access_log off;
  client_body_temp_path body; proxy_temp_path proxy; fastcgi_temp_path fastcgi; uwsgi_temp_path uwsgi; scgi_temp_path scgi;
`+servers+"}\n", "nginx", "-p", t.TempDir(), "-c")
}

// StartProxy runs a program until the test ends, with a file of the configuration as its last argument. It returns once
// the program listens at address.
func StartProxy(t testing.TB, address, configuration, program string, args ...string) {
	t.Helper()
	file := filepath.Join(t.TempDir(), "proxy.conf")
	if err := os.WriteFile(file, []byte(configuration), 0o600); err != nil {
		t.Fatal(err)
	}
	proxy, err := StartProcess(exec.Command(program, append(args, file)...), file+".log")
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = proxy.Stop(syscall.SIGTERM) })
	Eventually(t, StartWithin, func() error {
		conn, err := new(net.Dialer).DialContext(t.Context(), "tcp", address)
		if err != nil {
			output, _ := os.ReadFile(file + ".log")
			return fmt.Errorf("%w: %s", err, output)
		}
		return conn.Close()
	})
}

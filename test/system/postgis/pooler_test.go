//go:build system

package postgis

import (
	"context"
	"errors"
	"fmt"
	"net"
	"os"
	"os/exec"
	"os/user"
	"path/filepath"
	"strconv"
	"strings"
	"sync"
	"syscall"
	"testing"
	"time"

	"github.com/honua-io/honua-gitops/internal/geo"
	"github.com/honua-io/honua-gitops/test/lib/postgres"
	"github.com/honua-io/honua-gitops/test/lib/testports"
	"github.com/honua-io/honua-gitops/test/lib/wait"
)

// startPooler starts Debian's PgBouncer in front of a server, and returns a connection string that leads through it.
func startPooler(t *testing.T, d *database, mode, more string) string {
	t.Helper()
	port := testports.ForTest(t).Port(0)
	dir := postgres.TempDir(t)
	if err := os.Chmod(dir, 0o755); err != nil { // PgBouncer runs as another user
		t.Fatal(err)
	}
	settings := fmt.Sprintf("[databases]\n%s = host=127.0.0.1 port=%d\n[pgbouncer]\nlisten_addr = 127.0.0.1\nlisten_port = %d\nunix_socket_dir =\nauth_type = plain\n"+
		"auth_file = %s\npool_mode = %s\ndefault_pool_size = 2\n%s\n", d.name, d.server.Port, port, filepath.Join(dir, "users"), mode, more)
	for name, content := range map[string]string{"pgbouncer.ini": settings, "users": fmt.Sprintf("%q %q\n", reader, password)} {
		if err := os.WriteFile(filepath.Join(dir, name), []byte(content), 0o644); err != nil {
			t.Fatal(err)
		}
	}
	pooler := exec.Command("pgbouncer", filepath.Join(dir, "pgbouncer.ini"))
	if account, err := user.Lookup("postgres"); os.Geteuid() == 0 && err == nil { // it refuses to run as root
		uid, _ := strconv.Atoi(account.Uid)
		gid, _ := strconv.Atoi(account.Gid)
		pooler.SysProcAttr = &syscall.SysProcAttr{Credential: &syscall.Credential{Uid: uint32(uid), Gid: uint32(gid)}}
	}
	var log strings.Builder
	pooler.Stdout = &log
	pooler.Stderr = &log
	if err := pooler.Start(); err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() {
		_ = pooler.Process.Kill()
		_ = pooler.Wait()
		if t.Failed() {
			t.Log(log.String())
		}
	})
	address := fmt.Sprintf("127.0.0.1:%d", port)
	ctx, cancel := context.WithTimeout(t.Context(), 30*time.Second)
	defer cancel()
	for {
		conn, err := (&net.Dialer{}).DialContext(ctx, "tcp", address)
		if err == nil {
			conn.Close()
			return fmt.Sprintf("Host=%s;Database=%s;Username=%s;Password=%s;SSL Mode=Disable", address, d.name, reader, password)
		}
		select {
		case <-ctx.Done():
			t.Fatalf("PgBouncer does not answer: %v", err)
		case <-time.After(20 * time.Millisecond):
		}
	}
}

// onEachRoute runs a test with a direct connection string, and with one through PgBouncer in transaction pooling.
func (d *database) onEachRoute(t *testing.T, test func(t *testing.T, d *database)) {
	t.Helper()
	for _, route := range []string{"direct", "PgBouncer"} {
		t.Run(route, func(t *testing.T) {
			routed := &database{t: t, server: d.server, name: d.name}
			if route == "PgBouncer" {
				routed.pooler = startPooler(t, d, "transaction", "default_pool_size = 20")
			}
			test(t, routed)
		})
	}
}

// PgBouncer 1.18 exits if a client hangs up on its cancel request.
func TestAbandonedRequestsLeaveTheDatabaseAvailable(t *testing.T) {
	const slow = "CREATE VIEW slow AS SELECT * FROM towns WHERE (SELECT pg_sleep(600) IS NOT NULL)"
	const sleepers = "(SELECT count(*) FROM pg_stat_activity WHERE wait_event = 'PgSleep')"
	newDatabase(t, postgres.ForTest(t), "abandoned", townsSchema("towns", 3)+slow).onEachRoute(t, func(t *testing.T, d *database) {
		source := d.open()
		for range 3 {
			ctx, abandon := context.WithCancel(t.Context())
			var readers sync.WaitGroup
			for range 6 {
				readers.Go(func() {
					if _, _, err := tryAsk(ctx, source, pointsOf("slow"), geo.Query{}); !errors.Is(err, context.Canceled) {
						t.Errorf("an abandoned request: %v", err)
					}
				})
			}
			d.awaitTrue(t, sleepers+" = 6")
			abandon()
			wait.Done(t, readers.Wait)
			if features, _ := ask(t, source, pointsOf("towns"), geo.Query{}); len(features) != 3 {
				t.Fatalf("got %q", features)
			}
			d.awaitTrue(t, sleepers+" = 0")
		}
	})
}

func TestReadsAreReadOnlyAndHaveTimeouts(t *testing.T) {
	newDatabase(t, postgres.ForTest(t), "settings", townsSchema("towns", 1)+`CREATE VIEW settings AS SELECT * FROM towns
WHERE (current_setting('transaction_read_only'), current_setting('statement_timeout'), current_setting('lock_timeout')) = ('on', '30s', '5s')`,
	).onEachRoute(t, func(t *testing.T, d *database) {
		source := d.open()
		page, _ := ask(t, source, pointsOf("settings"), geo.Query{})
		file, err := download(t.Context(), source, "settings", geo.Query{}, nil)
		if len(page) != 1 || len(file) != 1 || err != nil {
			t.Errorf("the page has %q, and the download %q: %v", page, file, err)
		}
	})
}

func TestPoolerIsRecognisedBehindAReadOnlyRole(t *testing.T) {
	d := newDatabase(t, postgres.ForTest(t), "readonly", townsSchema("towns", 1)+`CREATE VIEW settings AS SELECT * FROM towns
WHERE (current_setting('statement_timeout'), current_setting('lock_timeout'), current_setting('intervalstyle')) = ('30s', '5s', 'iso_8601')`)
	d.run("ALTER ROLE " + reader + " IN DATABASE readonly SET default_transaction_read_only = on")
	const all = "extra_float_digits, default_transaction_read_only, statement_timeout, lock_timeout, intervalstyle, bytea_output"
	for name, setting := range map[string]string{"settings refused": "", "settings ignored": "ignore_startup_parameters = " + all} {
		t.Run(name, func(t *testing.T) {
			source, err := openSource(t, startPooler(t, d, "session", setting))
			if err != nil {
				t.Fatal(err)
			}
			if page, _ := ask(t, source, pointsOf("settings"), geo.Query{}); len(page) != 1 {
				t.Error("the statement ran without its settings")
			}
		})
	}
}

// A direct connection is not taken for a pooler, in whichever unit its timeouts are written. A pooler would get a warning
// about the other settings.
func TestDirectConnectionIsNoPooler(t *testing.T) {
	d := newDatabase(t, postgres.ForTest(t), "direct", townsSchema("towns", 1))
	source, err := openSource(t, d.connection()+";Command Timeout=120;Options=-c work_mem=8MB")
	if err != nil {
		t.Fatal(err)
	}
	if findings, err := source.Check(t.Context(), pointsOf("towns")); err != nil || strings.Contains(fmt.Sprint(findings), "pooler") {
		t.Errorf("%v, %v", findings, err)
	}
}

// Layers are served through PgBouncer in both modes of pooling. Its other clients are not affected.
func TestPgBouncer(t *testing.T) {
	d := newDatabase(t, postgres.ForTest(t), "pooled", citiesSchema)
	for name, pooling := range map[string][2]string{
		"session": {"session", ""}, "transaction": {"transaction", ""},
		"settings ignored": {"transaction", "ignore_startup_parameters = extra_float_digits, default_transaction_read_only, statement_timeout, intervalstyle, bytea_output"},
	} {
		t.Run(name, func(t *testing.T) {
			connection := startPooler(t, d, pooling[0], pooling[1])
			// In session pooling, other clients get a session only after idle connections have ended.
			source, err := openSource(t, connection+";Connection Idle Lifetime=1")
			if err != nil {
				t.Fatal(err)
			}
			layer := citiesLayer(allProperties()...)
			if findings, err := source.Check(t.Context(), layer); err != nil || len(findings) != 0 {
				t.Errorf("%v, %v", findings, err)
			}
			direct, _ := ask(t, d.open(), layer, geo.Query{})
			var group sync.WaitGroup
			for i := range 8 {
				group.Go(func() {
					for j := range 10 {
						q := geo.Query{}
						if (i+j)%2 == 0 {
							q.BBox = &geo.BBox{MinX: -180, MinY: -90, MaxX: 180, MaxY: 90}
						}
						features, _, err := tryAsk(t.Context(), source, layer, q)
						if err != nil || strings.Join(features, "") != strings.Join(direct, "") {
							t.Errorf("%d features, %v", len(features), err)
							return
						}
					}
				})
			}
			wait.Done(t, group.Wait)
			if t.Failed() {
				return
			}
			if _, err := source.Get(t.Context(), layer, "1", geo.CRS{}); err != nil {
				t.Error(err)
			}
			checkOthersCanWrite(t, d, connection)
		})
	}
}

// A source works even if its user may have fewer sessions than the source wants connections.
func TestFewSessions(t *testing.T) {
	d := newDatabase(t, postgres.ForTest(t), "few", citiesSchema)
	d.run("ALTER ROLE " + reader + " CONNECTION LIMIT 2")
	layer := citiesLayer(allProperties()...)
	source := d.open()
	var group sync.WaitGroup
	for range 8 {
		group.Go(func() {
			for range 10 {
				if _, _, err := tryAsk(t.Context(), source, layer, geo.Query{}); err != nil {
					t.Error(err)
					return
				}
			}
		})
	}
	wait.Done(t, group.Wait)
}

// checkOthersCanWrite checks that the sessions that a pooler gives to other clients have their usual settings.
func checkOthersCanWrite(t *testing.T, d *database, connection string) {
	t.Helper()
	host, _, _ := strings.Cut(strings.TrimPrefix(connection, "Host="), ";")
	out, err := exec.Command("psql", "-XAt", fmt.Sprintf("postgres://%s:%s@%s/%s", reader, password, host, d.name),
		"-c", "SHOW default_transaction_read_only", "-c", "SHOW statement_timeout").CombinedOutput()
	if err != nil || strings.TrimSpace(string(out)) != "off\n0" {
		t.Errorf("%s, %v", out, err)
	}
}

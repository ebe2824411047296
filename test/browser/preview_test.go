//go:build system

package browser

import (
	"encoding/binary"
	"errors"
	"fmt"
	"io"
	"net"
	"strings"
	"sync"
	"testing"

	"github.com/honua-io/honua-gitops/test/lib/harness"
	"github.com/honua-io/honua-gitops/test/lib/wait"
)

// database implements the beginning of PostgreSQL's protocol, which is enough to receive a password.
type database struct {
	listener net.Listener
	mu       sync.Mutex
	calls    int
	password string
}

func newDatabase(t *testing.T) *database {
	t.Helper()
	listener, err := new(net.ListenConfig).Listen(t.Context(), "tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	d := &database{listener: listener}
	var serving sync.WaitGroup
	serving.Go(func() {
		for {
			conn, err := listener.Accept()
			if err != nil {
				return // the test has ended
			}
			d.ask(conn)
		}
	})
	t.Cleanup(func() {
		_ = listener.Close()
		wait.Done(t, serving.Wait)
	})
	return d
}

// ask reads the client's first message, asks for the password in plain text, and closes the connection.
func (d *database) ask(conn net.Conn) {
	defer conn.Close()
	d.mu.Lock()
	d.calls++
	d.mu.Unlock()
	if _, err := message(conn); err != nil {
		return
	}
	if _, err := conn.Write([]byte{'R', 0, 0, 0, 8, 0, 0, 0, 3}); err != nil {
		return
	}
	kind := make([]byte, 1)
	if _, err := io.ReadFull(conn, kind); err != nil || kind[0] != 'p' {
		return
	}
	password, err := message(conn)
	if err != nil {
		return
	}
	d.mu.Lock()
	defer d.mu.Unlock()
	d.password = strings.TrimRight(string(password), "\x00")
}

// message reads a length, which includes its own four bytes, and then the message.
func message(r io.Reader) ([]byte, error) {
	var length uint32
	if err := binary.Read(r, binary.BigEndian, &length); err != nil {
		return nil, err
	}
	if length < 4 || length > 10_000 {
		return nil, errors.New("this is not PostgreSQL's protocol")
	}
	text := make([]byte, length-4)
	_, err := io.ReadFull(r, text)
	return text, err
}

func (d *database) told() (calls int, password string) {
	d.mu.Lock()
	defer d.mu.Unlock()
	return d.calls, d.password
}

// The author of a waiting commit can name any database server. Nothing is sent there when somebody looks at the
// deployment, but only after a click on a button that names the server.
func TestSecretsStayUntilTheButtonIsPressed(t *testing.T) {
	t.Setenv("CADASTRE_PASSWORD", "the-password")
	foreign := newDatabase(t)
	c := startApproved(t, 1)
	host, port, err := net.SplitHostPort(foreign.listener.Addr().String())
	if err != nil {
		t.Fatal(err)
	}
	c.Repo.Write("environments/production/datasources.json", fmt.Sprintf(`{"datasources":[
		{"id":"files","type":"GeoJSON","connectionString":"cities.geojson"},
		{"id":"cadastre","type":"PostgreSQL","connectionString":"Host=%s;Port=%s;Database=cadastre;Username=gis;Password=${CADASTRE_PASSWORD};SSL Mode=Disable"}]}`, host, port))
	c.Repo.WriteMetadata("production", harness.Layer{ID: "parcels", Title: "Parcels", Source: "cadastre"}, harness.Layer{ID: "towns", Title: "Towns", Source: "files"})
	c.Repo.Commit("Add parcels")

	p := openBrowser(t)
	p.open(address(c.Nodes[0]) + "/ui/deployments/" + waiting(t, c))
	p.shows("connects to " + foreign.listener.Addr().String())
	p.await("the layer that can be seen", "document.querySelector('#map-after')?.dataset.features > 0")
	if calls, _ := foreign.told(); calls > 0 {
		t.Fatalf("the server was called %d times", calls)
	}
	p.press("Open data source")
	p.shows("The audit shows your name.")
	if calls, _ := foreign.told(); calls > 0 {
		t.Fatalf("the server was called %d times before anybody agreed", calls)
	}
	p.press("Open data source")
	p.shows("cadastre is open for this preview.")
	harness.Eventually(t, harness.DeployWithin, func() error {
		if calls, password := foreign.told(); password != "the-password" {
			return fmt.Errorf("the server was called %d times and told %q", calls, password)
		}
		return nil
	})
	if records := c.CLI("audit", "list", "-o", "json").Out; !strings.Contains(records, "deployment.open_source") {
		t.Error("the audit does not have it")
	}
}

package leader

import (
	"errors"
	"fmt"
	"log/slog"
	"strings"
	"testing"
	"time"

	"github.com/honua-io/honua-gitops/fsm"
)

func TestConfigNeedsItsParts(t *testing.T) {
	r := newRig(t)
	good := Config{
		NodeID: "a", Store: r.store, Proposer: &fakes{}, Group: anyGroup{}, Nodes: anyNodes{}, Now: time.Now, Logger: slog.Default(),
		Data: localData{r.blobs},
		Open: func(*fsm.Settings, string) (Repository, error) { return nil, errNoResponse }, Random: func() float64 { return 0 },
	}
	if err := good.Validate(); err != nil {
		t.Fatal(err)
	}
	for name, spoil := range map[string]func(*Config){
		"NodeID": func(c *Config) { c.NodeID = "" }, "Store": func(c *Config) { c.Store = nil }, "Proposer": func(c *Config) { c.Proposer = nil },
		"Group": func(c *Config) { c.Group = nil }, "Nodes": func(c *Config) { c.Nodes = nil }, "Open": func(c *Config) { c.Open = nil },
		"Now": func(c *Config) { c.Now = nil }, "Random": func(c *Config) { c.Random = nil }, "Logger": func(c *Config) { c.Logger = nil },
		"Data": func(c *Config) { c.Data = nil },
	} {
		bad := good
		spoil(&bad)
		if err := bad.Validate(); !errors.Is(err, errConfig) || !strings.HasSuffix(fmt.Sprint(err), name) {
			t.Errorf("without %s: %v", name, err)
		}
	}
}

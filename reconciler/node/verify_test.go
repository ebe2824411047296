package node

import (
	"slices"
	"testing"
	"time"

	"github.com/honua-io/honua-gitops/internal/serving/registry"
	pb "github.com/honua-io/honua-gitops/proto/honua/gitops/v1"
	"github.com/honua-io/honua-gitops/test/lib/prototest"
)

func TestVerificationFailsOnlyForNewlyBrokenLayers(t *testing.T) {
	fine := registry.ProbeResult{Layer: "fine", OK: true, PassedAtStaging: true}
	broken := registry.ProbeResult{Layer: "broken", PassedAtStaging: true, Reason: "no answer"}
	unknown := registry.ProbeResult{Layer: "unknown", PassedAtStaging: true, Reason: "the time is over", Unknown: true}
	locked := registry.ProbeResult{Layer: "locked", PassedAtStaging: true, Reason: "for minutes", Stalled: true}
	before := registry.ProbeResult{Layer: "before", Reason: "was so already"}
	damaged := registry.ProbeResult{Layer: "damaged", OK: true, PassedAtStaging: true, Damaged: "feature 7 has no geometry"}
	for name, test := range map[string]struct {
		results          []registry.ProbeResult
		answered, failed bool
		problems         []string
	}{
		"nothing to ask":                          {nil, true, false, nil},
		"fine":                                    {[]registry.ProbeResult{fine, fine}, true, false, nil},
		"broken":                                  {[]registry.ProbeResult{fine, broken}, true, true, []string{"layer broken: no answer"}},
		"not asked in time":                       {[]registry.ProbeResult{fine, unknown}, true, false, nil},
		"a lock causes no rollback (I25)":         {[]registry.ProbeResult{locked}, true, false, []string{"layer locked: for minutes"}},
		"broken, and others not asked in time":    {[]registry.ProbeResult{broken, unknown}, true, true, []string{"layer broken: no answer"}},
		"others not asked in time, and broken":    {[]registry.ProbeResult{unknown, broken}, true, true, []string{"layer broken: no answer"}},
		"what had not passed at staging is known": {[]registry.ProbeResult{fine, before}, true, false, []string{"layer before: was so already"}},
		"what staging let pass is known":          {[]registry.ProbeResult{damaged}, true, false, []string{"layer damaged: feature 7 has no geometry"}},
		"only the failure counts":                 {[]registry.ProbeResult{before, damaged, broken}, true, true, []string{"layer broken: no answer"}},
	} {
		response := &pb.VerifyResponse{}
		setVerdict(response, test.results)
		answered := response.GetServed() || response.GetFailed()
		if answered != test.answered || response.GetFailed() != test.failed || !slices.Equal(response.GetProblems(), test.problems) {
			t.Errorf("%s: %v", name, response)
		}
	}
}

func TestStatusHasAllThatTheNodeKnows(t *testing.T) {
	l := newLab(t)
	l.alter = func(c *Config) {
		c.Version = "v1"
		c.Addresses = Addresses{"raft", "grpc", "http", "gossip"}
		c.Now = func() time.Time { return time.UnixMilli(5) }
		c.Settings = func() (string, []byte) { return "digest", []byte("file") }
		c.OwnSettings = func() map[string]string { return map[string]string{"key": "value"} }
		c.Backup = func() (_, _ *pb.BackupStatus) { return &pb.BackupStatus{}, &pb.BackupStatus{} }
		c.Warnings = func() []string { return []string{"warning"} }
		c.RemovedData = func() []string { return []string{"the log"} }
		c.FreeBytes = func() int64 { return 7 }
	}
	n := l.open()
	defer n.Close()
	l.begin("points.geojson", "cities")
	l.activate()
	l.catchUp(n)
	digest := l.environment().Active.Digest
	for _, problem := range []string{"", "it is broken"} {
		n.note(labEnvironment, serving{Epoch: 2, ActivationIndex: 3, Digest: digest, problem: problem})
		got, err := n.GetNodeStatus(t.Context(), &pb.GetNodeStatusRequest{})
		prototest.Has(t, got, `node_id: "n1" incarnation: "i1" version: "v1" applied_index: %d state_hash_index: %[1]d now_ms: 5 started_ms: 5
			raft_address: "raft" grpc_address: "grpc" http_address: "http" gossip_address: "gossip" settings_digest: "digest" settings: "file"
			own_settings { key: "key" value: "value" } backup {} warnings: "warning" removed_data: "the log" free_bytes: 7 serves {}`, l.index)
		health := "healthy: true"
		if problem != "" {
			health = `message: "it is broken" faults { kind: "node" message: "it is broken" }`
		}
		prototest.Equal(t, got.GetServes()[0], `environment: %q epoch: 2 activation_index: 3 digest: %q %s`, labEnvironment, digest, health)
		if err != nil {
			t.Error(err)
		}
	}
}

func TestNodeVerifiesOnlyWhatItServes(t *testing.T) {
	l := newLab(t)
	n := l.open()
	defer n.Close()
	l.begin("points.geojson", "cities")
	l.activate()
	l.catchUp(n)
	s, _, _ := n.served(labEnvironment)
	for name, test := range map[string]struct {
		index           uint64
		digest, problem string
	}{"served": {1, s.Digest, ""}, "a later activation": {2, s.Digest, ""}, "other content": {1, "other", ""}, "a problem": {1, s.Digest, "it is broken"}} {
		s.problem = test.problem
		n.note(labEnvironment, s)
		request := &pb.VerifyRequest{Environment: labEnvironment, ActivationIndex: test.index, Digest: test.digest}
		got, err := n.Probe(t.Context(), request)
		prototest.Equal(t, got, `node_id: "n1" incarnation: "i1" served: %t`, name == "served")
		if err != nil || n.Reached(request) != (test.index == 1) {
			t.Errorf("%s: reached: %t, %v", name, n.Reached(request), err)
		}
	}
}

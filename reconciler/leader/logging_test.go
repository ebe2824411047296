package leader

import (
	"bytes"
	"errors"
	"log/slog"
	"slices"
	"strings"
	"testing"

	"github.com/honua-io/honua-gitops/gitsync"
	pb "github.com/honua-io/honua-gitops/proto/honua/gitops/v1"
)

func loggingPoller(r *rig) (*poller, *bytes.Buffer) {
	var log bytes.Buffer
	p := &poller{controlLoop: &controlLoop{}, watcher: r.newWatcher()}
	p.Store = r.store
	p.Logger = slog.New(slog.NewTextHandler(&log, nil))
	return p, &log
}

func TestNewLeaderLogsChangesFromTheRecordedHead(t *testing.T) {
	r := newRig(t)
	r.follow(map[string]string{"next": "other", "prod": "main"})
	r.store.State().Environment("next").LatestCommit = "c0"
	r.env().LatestCommit = "c1"
	p, log := loggingPoller(r)
	for _, head := range []string{"c2", "c2", "c3"} {
		p.logHead(t.Context(), head)
	}
	if lines := strings.Split(log.String(), "\n"); len(lines) != 5 || !strings.Contains(lines[0], sprintf(msgDetected, "c1", "c2")) || !strings.Contains(lines[2], sprintf(msgDetected, "c2", "c3")) {
		t.Error(log)
	}
}

func TestFindingsAreLogged(t *testing.T) {
	signed := func(status gitsync.SignatureStatus) *gitsync.Result {
		return &gitsync.Result{Signature: gitsync.Signature{Status: status}}
	}
	for name, test := range map[string]struct {
		found Finding
		want  string
	}{
		"unchecked":        {Finding{Candidate: &Candidate{}, Fetched: signed(gitsync.SignatureUnchecked)}, ""},
		"signed":           {Finding{Candidate: &Candidate{}, Fetched: signed(gitsync.SignatureGood)}, ""},
		"let in unsigned":  {Finding{Candidate: &Candidate{}, Fetched: signed(gitsync.SignatureMissing)}, `WARN msg="the commit's signature is not good`},
		"refused unsigned": {Finding{Candidate: &Candidate{Problems: []string{"no"}}, Fetched: signed(gitsync.SignatureMissing)}, `ERROR msg="` + msgChecksFailed},
		"no JSON":          {Finding{Candidate: &Candidate{Problems: []string{msgInvalidJSON}}, Fetched: signed(gitsync.SignatureGood)}, `ERROR msg="` + msgInvalidJSON},
		"refused by Git":   {Finding{Candidate: &Candidate{}, Err: errors.ErrUnsupported}, `ERROR msg="` + msgChecksFailed},
		"not read":         {Finding{Candidate: &Candidate{Code: "unavailable"}, Err: errors.ErrUnsupported}, `WARN msg="` + msgReadFailed},
		"known":            {Finding{Candidate: &Candidate{}}, ""},
	} {
		p, log := loggingPoller(newRig(t))
		p.logFinding(t.Context(), test.found)
		lines := slices.DeleteFunc(slices.Collect(strings.Lines(log.String())), func(line string) bool { return strings.Contains(line, "level=INFO") })
		if got := strings.Join(lines, ""); len(lines) != min(len(test.want), 1) || !strings.Contains(got, test.want) {
			t.Errorf("%s: %s", name, got)
		}
	}
}

func TestSkippedNodesAreLogged(t *testing.T) {
	staging := &pb.Payload{Command: &pb.Payload_RecordStaging{RecordStaging: &pb.RecordStaging{Environment: "prod", Lagging: []string{"c"}}}}
	verification := &pb.Payload{Command: &pb.Payload_FinishDeployment{FinishDeployment: &pb.FinishDeployment{Environment: "prod", Lagging: []string{"b"}}}}
	for name, test := range map[string]struct {
		command *pb.Payload
		want    string
	}{
		"unavailable":     {observe(&pb.ObserveNode{NodeId: "c"}), `node=c reason="it is unavailable"`},
		"available":       {observe(&pb.ObserveNode{NodeId: "c", Available: true}), ""},
		"in staging":      {staging, `node=c reason="it has not staged the version" environment=prod`},
		"in verification": {verification, `node=b reason="it has not verified the version" environment=prod`},
	} {
		p, log := loggingPoller(newRig(t))
		p.logSkippedNodes(t.Context(), test.command)
		_, got, _ := strings.Cut(log.String(), `WARN msg="skipping a node"`)
		if strings.TrimSpace(got) != test.want {
			t.Errorf("%s: logged %q, want %q", name, log, test.want)
		}
	}
}

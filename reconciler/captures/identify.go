package captures

import (
	"context"
	"io"

	"github.com/honua-io/honua-gitops/fsm"
	"github.com/honua-io/honua-gitops/internal/capture"
	"github.com/honua-io/honua-gitops/internal/dataset/reader/capturefile"
	pb "github.com/honua-io/honua-gitops/proto/honua/gitops/v1"
)

// identifyTables starts background work that upgrades the environment's old fsm.CapturedTable records. A record is old if
// it was written before the cluster finished its upgrade to 0.9.0. Each old record gets the names that identify its
// database table (pb.TableIdentity), and a digest of the rows of each retained capture. identifyTables reports whether
// any old record remains.
func (t *tenure) identifyTables(ctx context.Context, state *fsm.State, env *fsm.Environment) bool {
	var names []string
	for record := range state.CapturedTables(env.Name) {
		if record.Unidentified && !env.Retired {
			names = append(names, record.Name)
		}
	}
	if len(names) == 0 {
		return false
	}
	if t.identifying[env.Name] == nil {
		t.identifying[env.Name] = &tracked{}
	}
	work := t.identifying[env.Name]
	switch {
	case work.deciding:
	case t.config.Now().Before(work.decideAfter):
		t.wakeAt(work.decideAfter)
	default:
		t.decide(ctx, work, func() error { return t.identify(ctx, state, env, names) })
	}
	return true
}

func (t *tenure) identify(ctx context.Context, state *fsm.State, env *fsm.Environment, names []string) error {
	ids := capture.Identities(t.config.Versions, state, env)
	for _, name := range names {
		m := &pb.IdentifyTable{Identity: ids[name], Contents: t.contentsOf(ctx, state, env.Name, name)}
		now := t.config.Store.State()
		record := now.CapturedTable(env.Name, name)
		if record == nil || now.Meta().Epoch != state.Meta().Epoch { // a restore may have brought other captures
			return nil
		}
		m.Fence = &pb.CaptureFence{
			Environment: env.Name, Table: name, Sequence: record.Sequence, Activation: now.Environment(env.Name).LastActivation,
		}
		if err := t.propose(ctx, &pb.Payload{Command: &pb.Payload_IdentifyTable{IdentifyTable: m}}); err != nil {
			return err
		}
	}
	return nil
}

// contentsOf computes a digest of the rows for each of the table's retained captures that has no digest yet. If a
// capture's file cannot be read, contentsOf skips the capture, which can then be recognised only by its file hash.
// Returning an error instead would block identifyTables, and the leader does not read the table until identifyTables has
// upgraded it.
func (t *tenure) contentsOf(ctx context.Context, state *fsm.State, environment, table string) (contents []*pb.FileContent) {
	for c := range state.Captures(environment, table) {
		if !c.Retained || c.Content != "" {
			continue
		}
		content, err := digestOf(t.config.Files.File(ctx, c.SHA256))
		if err != nil {
			t.config.Logger.WarnContext(ctx, "the rows of a capture cannot be digested", "capture", c.ID, "error", err)
			continue
		}
		contents = append(contents, &pb.FileContent{Sha256: c.SHA256, Content: content})
	}
	return contents
}

// digestOf returns the digest of the rows in a capture file. A nil file means that this node cannot get the file, and
// digestOf then returns an error.
func digestOf(file io.WriterTo) (string, error) {
	if file == nil {
		return "", fsm.ErrDetached
	}
	var content string
	err := capturefile.Stream(file, func(from io.Reader) (err error) {
		content, err = capturefile.Digest(from)
		return err
	})
	return content, err
}

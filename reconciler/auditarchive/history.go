package auditarchive

import (
	"context"
	"os"
	"path/filepath"
	"slices"

	"github.com/honua-io/honua-gitops/fsm"
	"github.com/honua-io/honua-gitops/internal/platform/durable"
)

// A data directory can outlive its cluster, and a restore or a recovery can replace the newest records. The hash chain shows
// which segments belong to the state's history. For those that are older than all of its records, clusterFile decides.
const (
	// clusterFile has the id of the cluster that wrote the newest segment. An archive of 0.13 has none.
	clusterFile = "cluster-id"
	// setAsideFolder begins the name of a folder with the segments of another history.
	setAsideFolder = "set-aside-"
)

// splitByHistory returns the segments that the state's audit log continues, and the later ones of another history.
func (a *Archive) splitByHistory(state *fsm.State, all []segment) (own, foreign []segment) {
	for i, s := range slices.Backward(all) {
		if s.last > state.Meta().AuditSequence {
			continue
		}
		same, known := a.endsInHistory(state, s)
		if !known && a.namesOtherCluster(state) {
			if s.last < state.FirstAudit() {
				break
			}
			continue // it is damaged, and an older one may tell
		}
		if same || !known {
			return slices.Clip(all[:i+1]), all[i+1:]
		}
	}
	return nil, all
}

// endsInHistory compares the last record of a segment with the state's. The hash of a record covers all earlier ones.
func (a *Archive) endsInHistory(state *fsm.State, s segment) (same, known bool) {
	if s.last < state.FirstAudit() {
		return false, false
	}
	page, _ := s.read() // the scrubber reports damage
	records := page.GetRecords()
	if len(records) == 0 {
		return false, false
	}
	retained := a.config.Page(state, s.last-1).GetRecords()[0]
	return records[len(records)-1].GetHash() == retained.GetHash(), true
}

// recordedCluster returns the content of clusterFile, or "".
func (a *Archive) recordedCluster() string {
	id, _ := os.ReadFile(filepath.Join(a.config.Directory, clusterFile))
	return string(id)
}

func (a *Archive) namesOtherCluster(state *fsm.State) bool {
	id := a.recordedCluster()
	return id != "" && id != state.Meta().ClusterID
}

// beginHistory prepares the directory for segments of the state's history.
func (a *Archive) beginHistory(ctx context.Context, state *fsm.State, foreign []segment) error {
	if err := a.setAside(ctx, foreign); err != nil {
		return err
	}
	id := state.Meta().ClusterID
	if a.recordedCluster() == id {
		return nil
	}
	if err := (durable.Files{FS: durable.Disk{}}).RecreateDirectory(a.config.Directory); err != nil {
		return err
	}
	return durable.Write(filepath.Join(a.config.Directory, clusterFile), func(file durable.File) error {
		_, err := file.Write([]byte(id))
		return err
	})
}

// setAside moves segments to a new folder. The newest goes last, because after a crash it shows that the rest is foreign.
func (a *Archive) setAside(ctx context.Context, foreign []segment) error {
	if len(foreign) == 0 {
		return nil
	}
	folder, err := os.MkdirTemp(a.config.Directory, setAsideFolder)
	if err != nil {
		return err
	}
	for _, s := range foreign {
		if err := os.Rename(s.path, filepath.Join(folder, filepath.Base(s.path))); err != nil {
			return err
		}
	}
	a.config.Logger.WarnContext(ctx, "archived audit records of another history were set aside",
		"first", foreign[0].first, "last", lastOf(foreign), "folder", folder)
	return nil
}

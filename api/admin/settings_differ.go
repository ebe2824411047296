package admin

import (
	"github.com/honua-io/honua-gitops/fsm"
	"github.com/honua-io/honua-gitops/internal/config/sharedsettings"
	pb "github.com/honua-io/honua-gitops/proto/honua/gitops/v1"
)

// DifferingSettings returns the keys in which a node's file differs from the settings in effect, sorted and spelled as
// in the file. It never returns values. If no settings are in effect, it returns none.
func DifferingSettings(effective *fsm.Settings, file *pb.SettingsValue) []string {
	if effective == nil || file == nil {
		return nil
	}
	wanted := fsm.SettingsOf(file)
	if effective.MaxDataBytes == 0 { // a cluster that began before format 3 may have no limit
		wanted.MaxDataBytes = 0
	} else if wanted.MaxDataBytes == 0 {
		wanted.MaxDataBytes = fsm.InitialMaxDataBytes
	}
	return sharedsettings.Diff(sharedsettings.ValueOf(effective), sharedsettings.ValueOf(wanted))
}

// shownKeys is the most keys that a notice names.
const shownKeys = 6

package server

import (
	"slices"

	"google.golang.org/protobuf/proto"

	"github.com/honua-io/honua-gitops/fsm"
	"github.com/honua-io/honua-gitops/internal/change/policy"
	"github.com/honua-io/honua-gitops/internal/syntax/envname"
	pb "github.com/honua-io/honua-gitops/proto/honua/gitops/v1"
)

// The earlier encodings of a file's settings have two uses. Every log begins in format 1, so a new cluster is initialised with
// that encoding. And a data directory from before 0.4.0 has only the digest of such a encoding to tell what it served at /ogc.

// earlySettings are the settings of one file as the first three formats have them.
type earlySettings struct{ first, second, third *fileSettings }

func (f *fileSettings) earlySettings() (early earlySettings, err error) {
	withoutEvent, err := f.withoutCaptureEvent()
	if err != nil {
		return early, err
	}
	early.third, err = withoutEvent.inThirdFormat()
	if err != nil {
		return early, err
	}
	early.second, err = early.third.withoutGates()
	if err != nil {
		return early, err
	}
	early.first, err = early.second.withoutNotifications()
	return early, err
}

// releasedSettings returns each encoding in which a release before 0.4.0 may have stored the settings of this node's file.
func (srv *Server) releasedSettings() ([]*fileSettings, error) {
	early, err := srv.earlySettingsKnowing(func(name string) bool { return envname.IsProduction(name) || envname.IsPreview(name) })
	if err != nil {
		return nil, err
	}
	// 0.1.0 knew only the long names.
	oldest, err := srv.earlySettingsKnowing(func(name string) bool { return name == "production" || name == "development" })
	if err != nil {
		return nil, err
	}
	return []*fileSettings{early.third, early.second, early.first, oldest.first}, nil
}

// earlySettingsKnowing reads this node's file as a release did that gave staging's default policy to each name that it did
// not know.
func (srv *Server) earlySettingsKnowing(knows func(environment string) bool) (earlySettings, error) {
	file, err := clusterSettings(srv.config, srv.settings.value.GetRepositoryUrl(), func(environment string) string {
		if knows(environment) {
			return environment
		}
		return "staging"
	})
	if err != nil {
		return earlySettings{}, err
	}
	return file.earlySettings()
}

// withoutNotifications returns the settings without the keys that the first format does not know.
func (f *fileSettings) withoutNotifications() (*fileSettings, error) {
	if len(f.value.GetNotifications()) == 0 {
		return f, nil
	}
	value := proto.CloneOf(f.value)
	value.Notifications = nil
	return encodeSettings(value)
}

// inThirdFormat returns the settings without the keys that need the fourth format.
func (f *fileSettings) inThirdFormat() (*fileSettings, error) {
	value := proto.CloneOf(f.value)
	value.Directory = ""
	value.MaxDataFileBytes = 0
	value.MaxMirrorBytes = 0
	value.MaxHistoryBytes = 0
	for _, e := range value.GetEnvironments() {
		if len(e.GetPolicy().GetAfter().GetFeeds()) == 0 {
			continue
		}
		p, err := policy.FromNormalised(e.GetPolicy().GetCanonical())
		if err != nil {
			return nil, err
		}
		p.After.Feeds = ""
		e.Policy, err = p.Value()
		if err != nil {
			return nil, err
		}
	}
	if value.GetMaxDataBytes() == fsm.DefaultMaxDataBytes { // the digests of that format leave out the default
		value.MaxDataBytes = 0
	}
	removeEvents(value, fsm.IsOutageEvent)
	return encodeSettings(value)
}

// withoutCaptureEvent returns the settings without the event captured, which the early formats refuse.
func (f *fileSettings) withoutCaptureEvent() (*fileSettings, error) {
	value := proto.CloneOf(f.value)
	removeEvents(value, func(event string) bool { return event == fsm.EventCaptured.String() })
	return encodeSettings(value)
}

// removeEvents removes some events from all targets, and the targets that list no others.
func removeEvents(value *pb.SettingsValue, remove func(event string) bool) {
	value.Notifications = slices.DeleteFunc(value.Notifications, func(n *pb.NotificationValue) bool {
		listed := len(n.Events)
		n.Events = slices.DeleteFunc(n.Events, remove)
		return listed > 0 && len(n.Events) == 0 // an empty list would mean all events
	})
}

// withoutGates returns the settings without what needs the third format: some keys of policies, and the limit for data
// files. Their digest differs, so that the full settings take effect once that format is enabled.
func (f *fileSettings) withoutGates() (*fileSettings, error) {
	value := proto.CloneOf(f.value)
	changed := f.value.GetMaxDataBytes() != 0
	value.MaxDataBytes = 0
	for _, e := range value.GetEnvironments() {
		p, err := policy.FromNormalised(e.GetPolicy().GetCanonical())
		if err != nil {
			return nil, err
		}
		earlier, newer := p.Earlier()
		if !newer {
			continue
		}
		changed = true
		e.Policy, err = earlier.Value()
		if err != nil {
			return nil, err
		}
	}
	if !changed {
		return f, nil
	}
	return encodeSettings(value)
}

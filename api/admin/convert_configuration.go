package admin

import (
	"encoding/json"

	"github.com/honua-io/honua-gitops/fsm"
	"github.com/honua-io/honua-gitops/internal/change/planning"
	"github.com/honua-io/honua-gitops/internal/model"
	"github.com/honua-io/honua-gitops/internal/parser"
	pb "github.com/honua-io/honua-gitops/proto/honua/gitops/v1"
)

// configuration returns the settings and data sources of the active version, with the place of each. It returns nil if
// nothing is active or the version is not retained.
func (c *core) configuration(state *fsm.State, e *fsm.Environment) *pb.Configuration {
	if e.Active == nil {
		return nil
	}
	stored := state.Version(e.Active.Digest)
	if stored == nil {
		return nil
	}
	opened, err := planning.UnpackVersion(stored.Compressed, stored.RawSize)
	if err != nil {
		c.Logger.Error("the active content cannot be read", "environment", e.Name, "digest", e.Active.Digest, "error", err)
		return nil
	}
	return configurationMessage(e.Active.Digest, parser.ComposeIn(opened.Dialect, e.Name, opened.Files))
}

func configurationMessage(digest string, composed model.Composition) *pb.Configuration {
	m := &pb.Configuration{Digest: digest}
	for _, s := range composed.Settings {
		value, err := json.Marshal(s.Value)
		if err != nil {
			continue // not reached: the values come from JSON
		}
		m.Settings = append(m.Settings, &pb.ConfigurationSetting{
			Name: s.Name, ValueJson: string(redactJSON(s.Name, value)), Origin: string(s.Origin), Source: s.Source.String(), Overrides: s.Overrides.String(),
		})
	}
	for _, s := range composed.DataSources {
		m.DataSources = append(m.DataSources, &pb.ConfigurationDataSource{
			Id: s.ID, Type: s.Type, Origin: string(s.Origin), Source: s.Source.String(), Overrides: s.Overrides.String(),
		})
	}
	return m
}

package view

import (
	"encoding/json"

	pb "github.com/honua-io/honua-gitops/proto/honua/gitops/v1"
)

// Configuration is the result of all files of an environment, with the source of each value.
type Configuration struct {
	Digest      string                    `json:"digest"`
	Settings    []ConfigurationSetting    `json:"settings"`
	DataSources []ConfigurationDataSource `json:"dataSources"`
}

// ConfigurationSetting is one setting in force. Origin is environment, shared or default. Source is the place where the
// setting is written, as file:line:column, and Overrides is the place of the setting that it replaces.
type ConfigurationSetting struct {
	Name      string          `json:"name"`
	Value     json.RawMessage `json:"value"`
	Origin    string          `json:"origin"`
	Source    string          `json:"source"`
	Overrides string          `json:"overrides"`
}

// ConfigurationDataSource is one data source that layers can name.
type ConfigurationDataSource struct {
	ID        string `json:"id"`
	Type      string `json:"type"`
	Origin    string `json:"origin"`
	Source    string `json:"source"`
	Overrides string `json:"overrides"`
}

// NewConfiguration converts a configuration. It returns nil if there is none.
func NewConfiguration(c *pb.Configuration) *Configuration {
	if c == nil {
		return nil
	}
	return &Configuration{
		Digest: c.GetDigest(),
		Settings: each(c.GetSettings(), func(s *pb.ConfigurationSetting) ConfigurationSetting {
			return ConfigurationSetting{
				Name: s.GetName(), Value: json.RawMessage(s.GetValueJson()), Origin: s.GetOrigin(),
				Source: s.GetSource(), Overrides: s.GetOverrides(),
			}
		}),
		DataSources: each(c.GetDataSources(), func(s *pb.ConfigurationDataSource) ConfigurationDataSource {
			return ConfigurationDataSource{
				ID: s.GetId(), Type: s.GetType(), Origin: s.GetOrigin(), Source: s.GetSource(), Overrides: s.GetOverrides(),
			}
		}),
	}
}

package fsm

import "github.com/honua-io/honua-gitops/fsm/format"

// DefaultEnvironment returns the environment that a new node serves at /ogc unless its own settings name one: the first by
// name when the cluster began. It is "" before the cluster has settings.
func (s *State) DefaultEnvironment() string { return s.meta.defaultEnvironment() }

func (m *Meta) defaultEnvironment() string {
	if m.DefaultEnvironment != "" || m.Settings == nil {
		return m.DefaultEnvironment
	}
	first := ""
	for _, e := range m.Settings.Environments {
		if first == "" || e.Name < first {
			first = e.Name
		}
	}
	return first
}

// keepDefaultEnvironment makes sure that the next settings do not move the default to another environment, unless they
// leave only one.
func (c *change) keepDefaultEnvironment(next *Settings) {
	switch {
	case c.meta.Format < format.DefaultEnvironment:
	case len(next.Environments) == 1:
		c.meta.DefaultEnvironment = ""
	default:
		c.meta.DefaultEnvironment = c.meta.defaultEnvironment()
	}
}

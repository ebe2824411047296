package fsm

import "github.com/honua-io/honua-gitops/fsm/format"

// noDefaultEnvironment is Meta.DefaultEnvironment if a cluster began with several environments, none of which is production.
const noDefaultEnvironment = "*"

// DefaultEnvironment returns the environment that a new node serves at /ogc unless its own settings name one. That is the
// only environment, or production, when the cluster began to serve; before format 13, it was the first by name. It is ""
// if there is none.
func (s *State) DefaultEnvironment() string {
	if name := s.meta.defaultEnvironment(); name != noDefaultEnvironment {
		return name
	}
	return ""
}

// LacksDefaultEnvironment reports whether only the nodes' own settings can say what they serve at /ogc.
func (s *State) LacksDefaultEnvironment() bool {
	return s.meta.DefaultEnvironment == noDefaultEnvironment
}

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
		c.chooseDefaultEnvironment(next)
	}
}

// chooseDefaultEnvironment chooses production among several environments, unless readers may already know another one
// at /ogc. It never guesses another name, because that environment may serve commits that nobody has approved (I40).
func (c *change) chooseDefaultEnvironment(settings *Settings) {
	undecided := c.pristine() || c.meta.DefaultEnvironment == noDefaultEnvironment
	if c.meta.Format < format.SafeDefaults || !undecided || settings == nil || len(settings.Environments) == 1 {
		return
	}
	c.meta.DefaultEnvironment = noDefaultEnvironment
	for _, e := range settings.Environments { // sorted, so production wins over prod
		if name := pinnedLower(e.Name); name == "production" || name == "prod" {
			c.meta.DefaultEnvironment = e.Name
		}
	}
}

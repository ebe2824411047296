package fsm

import (
	"testing"
)

func TestDefaultEnvironmentIsTheStoredOneOrTheFirst(t *testing.T) {
	two := &Settings{Environments: []EnvironmentSettings{{Name: "staging"}, {Name: "production"}}}
	for want, m := range map[string]Meta{"": {}, "production": {Settings: two}, "staging": {Settings: two, DefaultEnvironment: "staging"}} {
		if got := m.defaultEnvironment(); got != want {
			t.Errorf("got %q, want %q", got, want)
		}
	}
}

package admin

import (
	"context"
	"fmt"
	"iter"
	"strings"

	"github.com/honua-io/honua-gitops/fsm"
)

// deployment returns the record that a change is about. If this node does not
// know it, it looks in a linearizable state, because the deployment may be new.
func (c *core) deployment(ctx context.Context, id string) (*fsm.Deployment, error) {
	if d := c.Store.State().Deployment(id); d != nil {
		return d, nil
	}
	state, err := c.linearize(ctx)
	if err != nil {
		return nil, c.readFailed(err)
	}
	return findDeployment(state, id)
}

// checkEnvironmentExists returns an error for an unknown environment. Like deployment, it falls back to a linearizable read.
func (c *core) checkEnvironmentExists(ctx context.Context, name string) error {
	if c.Store.State().Environment(name) != nil {
		return nil
	}
	state, err := c.linearize(ctx)
	if err != nil {
		return c.readFailed(err)
	}
	_, err = findEnvironment(state, name)
	return err
}

func findDeployment(state *fsm.State, id string) (*fsm.Deployment, error) {
	if d := state.Deployment(id); d != nil {
		return d, nil
	}
	return nil, unknown("deployment", id, nearest(id, recentIDs(state)))
}

func findEnvironment(state *fsm.State, name string) (*fsm.Environment, error) {
	if e := state.Environment(name); e != nil {
		return e, nil
	}
	if state.Settings() == nil {
		return nil, notInitialised()
	}
	names := func(yield func(string) bool) {
		for e := range state.Environments() {
			if !yield(e.Name) {
				return
			}
		}
	}
	return nil, unknown("environment", name, nearest(name, names))
}

// notInitialised is the response of a new cluster before its first leader has recorded the settings. Clients retry it.
func notInitialised() error {
	return &problem{failure: NoQuorum, reason: fsm.CodeNotInitialised, message: "the cluster has no settings yet: it is being founded"}
}

func unknown(kind, name string, near []string) error {
	p := &problem{failure: NotFound, reason: fsm.Code("unknown_" + kind), message: fmt.Sprintf("there is no %s %q", kind, name)}
	if len(near) == 0 {
		return p
	}
	p.message += "; the nearest: " + strings.Join(near, ", ")
	return p.with(metaNearest, strings.Join(near, ","))
}

// maxSearchedIDs is the number of ids in each environment that are compared with an
// unknown one. Operators usually mean a new one.
const maxSearchedIDs = 500

func recentIDs(state *fsm.State) iter.Seq[string] {
	return func(yield func(string) bool) {
		for e := range state.Environments() {
			n := 0
			for d := range state.Deployments(e.Name) {
				if n == maxSearchedIDs {
					break
				}
				n++
				if !yield(d.ID) {
					return
				}
			}
		}
	}
}

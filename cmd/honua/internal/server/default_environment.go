package server

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"

	"google.golang.org/protobuf/proto"

	"github.com/honua-io/honua-gitops/fsm"
	pb "github.com/honua-io/honua-gitops/proto/honua/gitops/v1"
)

// Clients know the address /ogc, so it must not move to another environment when one is added. A node pins the environment
// in its data directory, and a new node takes it from the cluster.

func (srv *Server) defaultEnvironmentPath() string {
	return filepath.Join(srv.config.Cluster.DataDirectory, "default-environment.json")
}

// defaultIsConfigured reports whether the node's settings leave no choice.
func (srv *Server) defaultIsConfigured() bool {
	return srv.config.API.DefaultEnvironment != "" || len(srv.environments()) == 1
}

// openDefaultEnvironment pins the environment at /ogc, unless this node has to learn it from the cluster.
func (srv *Server) openDefaultEnvironment() {
	var stored string
	err := srv.files().ReadRecord(srv.defaultEnvironmentPath(), &stored)
	name := stored
	names := srv.environments()
	switch {
	case srv.defaultIsConfigured():
		name = names[0]
	case errors.Is(err, fs.ErrNotExist) && len(srv.node.Serves()) > 0:
		name = srv.defaultOfEarlierRelease()
	}
	if name != stored || err != nil { // also an empty name, so that the next start is not taken for an upgrade
		srv.storeDefaultEnvironment(name)
	}
	if name != "" {
		srv.pinned.Store(&name)
	}
}

// defaultOfEarlierRelease returns what the release that ran here served at /ogc: the first by name of the environments that
// its settings file had when it started. Of that file, only the digest is left.
func (srv *Server) defaultOfEarlierRelease() string {
	digest, err := srv.cluster.LastSettingsDigest()
	if err != nil {
		srv.component("ogc").Warn("the settings of the last start cannot be read", "error", err)
	}
	forms, err := srv.releasedSettings()
	if err != nil {
		srv.component("ogc").Warn("the settings cannot be compared with those of the last start", "error", err)
	}
	for _, form := range forms {
		if had := form.environmentsAt(digest); len(had) > 0 {
			return had[0].GetName()
		}
	}
	names := srv.environments()
	name := names[max(0, slices.IndexFunc(names, srv.knewEnvironment))]
	srv.component("ogc").Warn("this environment is at /ogc from now on; if it was added since the last start, set Api.DefaultEnvironment", "environment", name)
	return name
}

// environmentsAt returns the environments that the settings had when they had a digest. It returns nil unless they have only
// gained environments since, and those are among the first ten by name.
func (f *fileSettings) environmentsAt(digest string) []*pb.EnvironmentValue {
	all := f.value.GetEnvironments()
	earlier := proto.CloneOf(f.value)
	for added := range 1 << min(len(all), 10) { // one bit for each environment
		earlier.Environments = nil
		for i, e := range all {
			if added>>i&1 == 0 {
				earlier.Environments = append(earlier.Environments, e)
			}
		}
		if tried, err := encodeSettings(earlier); err == nil && tried.digest == digest {
			return earlier.GetEnvironments()
		}
	}
	return nil
}

// knewEnvironment reports whether this node has served an environment or written its state file.
func (srv *Server) knewEnvironment(name string) bool {
	_, served := srv.registry.Digest(name)
	_, err := os.Stat(filepath.Join(srv.config.GitOps.StateDirectory, name+".json"))
	return served || err == nil
}

func (srv *Server) storeDefaultEnvironment(name string) {
	if err := srv.files().WriteRecord(srv.defaultEnvironmentPath(), name); err != nil {
		srv.component("ogc").Warn("the environment at /ogc cannot be stored; set Api.DefaultEnvironment", "environment", name, "error", err)
	}
}

// learnDefaultEnvironment pins the cluster's default once that is active. Before, a restore may bring another one.
func (srv *Server) learnDefaultEnvironment(ctx context.Context) error {
	if srv.pinned.Load() != nil {
		return nil
	}
	store := srv.cluster.Store()
	_, err := store.Until(ctx, func(state *fsm.State) bool {
		e := state.Environment(state.DefaultEnvironment())
		return e != nil && e.Active != nil && srv.cluster.Status().CaughtUp
	})
	if err == nil || (srv.cluster.Status().CaughtUp && len(srv.node.Serves()) > 0) {
		name := store.State().DefaultEnvironment()
		srv.storeDefaultEnvironment(name)
		srv.pinned.Store(&name)
	}
	return nil
}

// defaultEnvironment returns the environment at /ogc, or "" while this node cannot know it.
func (srv *Server) defaultEnvironment() string {
	if name := srv.pinned.Load(); name != nil {
		return *name
	}
	return srv.cluster.Store().State().DefaultEnvironment()
}

// defaultWarnings says if a new node would serve another environment at /ogc than this one, or if that was removed.
func (srv *Server) defaultWarnings() []string {
	own := srv.defaultEnvironment()
	shared := srv.cluster.Store().State().DefaultEnvironment()
	const remedy = ": set Api.DefaultEnvironment on every node"
	switch {
	case srv.defaultIsConfigured():
	case own == "" && srv.cluster.Store().State().LacksDefaultEnvironment():
		return []string{"serves nothing at /ogc, because no environment is called production or prod" + remedy}
	case own == "":
	case !slices.Contains(srv.environments(), own) && !slices.Contains(srv.sharedEnvironments(), own):
		return []string{fmt.Sprintf("serves %s at /ogc, which its settings do not name any more%s", own, remedy)}
	case shared != "" && shared != own:
		return []string{fmt.Sprintf("serves %s at /ogc, and a new node would serve %s%s", own, shared, remedy)}
	}
	return nil
}

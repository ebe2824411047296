package server

import "github.com/honua-io/honua-gitops/internal/config"

// ownSecrets returns the test of whether a reference names a secret of the node, or of the shared settings in effect.
func (srv *Server) ownSecrets() func(reference string) bool {
	own := srv.config.Own()
	return func(reference string) bool {
		return own.Holds(reference) || config.OwnOf(srv.sharedSecrets()...).Holds(reference)
	}
}

// sharedSecrets returns the values of the shared settings that can reference secrets. `honua settings apply` changes them
// without a restart.
func (srv *Server) sharedSecrets() (texts []string) {
	if srv.cluster == nil { // the node is starting, and serves what it served before
		return nil
	}
	settings := srv.cluster.Store().State().Settings()
	if settings == nil {
		return nil
	}
	texts = []string{settings.RepositoryURL}
	for _, n := range settings.Notifications {
		texts = append(texts, n.URL, n.Secret, n.Token, n.Server, n.Username)
	}
	return texts
}

// secretFiles returns the test of whether a new data source may read a file, or nil if it may read any. Under `honua dev`,
// the author of a commit is the owner of the files.
func (srv *Server) secretFiles() func(path string) bool {
	if srv.process.Dev {
		return nil
	}
	return srv.config.InSecretDirectory
}

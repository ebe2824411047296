package server

import (
	"net/http"

	"github.com/honua-io/honua-gitops/api/webhook"
)

// webhook returns the handler of /webhooks/git, or nil if no secret is configured.
func (srv *Server) webhook() (http.Handler, error) {
	configured := srv.config.GitOps.Webhook
	if configured.Secret == "" {
		return nil, nil
	}
	return webhook.New(webhook.Config{
		Secret: configured.Secret.Expand, Provider: configured.Provider, Proposer: callers{srv.cluster},
		Branches: srv.watchedBranches, Logger: srv.component("webhook"), Observe: srv.metrics.ObserveWebhook, ClusterTime: srv.clock.Now,
	})
}

// watchedBranches returns the branches in the replicated settings, which may be newer than this node's file.
func (srv *Server) watchedBranches() []string {
	settings := srv.cluster.Store().State().Settings()
	if settings == nil {
		return nil
	}
	var branches []string
	for _, e := range settings.Environments {
		branches = append(branches, e.Branch)
	}
	return branches
}

package main

import (
	"maps"

	"github.com/honua-io/honua-gitops/test/lib/harness"
)

const (
	// nodeCount is the default number of nodes in a cluster.
	nodeCount = 3
	// defaultPollSeconds is the poll interval of a node that does not set one.
	defaultPollSeconds = 30
	// neverSeconds is a poll interval that is longer than every measurement.
	neverSeconds = 86400
)

// clusterSpec describes a cluster to be started.
type clusterSpec struct {
	// repository is the URL of the configuration repository.
	repository string
	// nodes is the number of nodes. 0 means nodeCount.
	nodes int
	// environments are served by the cluster. The first one is at /ogc.
	environments []string
	pollSeconds  int
	// historyLimit is the number of deployments that are kept. 0 means the default.
	historyLimit int
	// webhookSecret turns webhooks on.
	webhookSecret string
	// readers lets tokens read private layers.
	readers bool
	// policy has keys that are added to the deployment policy.
	policy section
	// registry has keys that are added to the section Registry.
	registry section
	// limits replaces the section GitOps.Limits, unless it is nil.
	limits section
}

type section = harness.Section

// adjust changes the harness's settings for a node to those of the spec.
func (p clusterSpec) adjust(settings section) {
	// The harness's debug log would cost CPU time and disk writes.
	settings["Serilog"] = section{"MinimumLevel": section{"Default": "Warning"}}
	maps.Copy(settings["Registry"].(section), p.registry)
	if p.readers { // earlier releases refuse the key
		settings["Auth"] = section{"ReadersOnly": true}
	}
	settings["Api"].(section)["DefaultEnvironment"] = p.environments[0]
	gitops := settings["GitOps"].(section)
	gitops["Watcher"].(section)["Environment"] = p.environments[0]
	policy := section{"RequiresApproval": false}
	maps.Copy(policy, p.policy)
	gitops["DeploymentPolicy"] = policy
	if p.limits != nil {
		gitops["Limits"] = p.limits
	}
	if p.historyLimit > 0 {
		gitops["HistoryLimit"] = p.historyLimit
	}
	if p.webhookSecret != "" {
		gitops["Webhook"] = section{"Secret": p.webhookSecret, "Provider": "github"}
	}
}

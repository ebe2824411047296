package devcluster

import (
	"fmt"
	"net/url"
	"os"
	"path/filepath"
)

// pollSeconds is how often a development cluster looks for a new commit.
const pollSeconds = 2

type section = map[string]any

// settings returns a node's appsettings.json.
func (l Layout) settings(node Node) section {
	join := []string{}
	for _, other := range l.nodes {
		if other.id != node.id {
			join = append(join, other.gossip)
		}
	}
	watcher := section{"Branch": l.branch, "PollIntervalSeconds": pollSeconds}
	gitOps := section{
		"RepositoryUrl":  (&url.URL{Scheme: "file", Path: filepath.ToSlash(l.repo)}).String(),
		"StateDirectory": filepath.Join(node.dir, "state"),
		"Watcher":        watcher,
	}
	if l.directory != "" {
		gitOps["Directory"] = l.directory
	}
	api := section{"GrpcAddress": node.grpc, "HttpAddress": node.http}
	if len(l.environments) == 1 {
		watcher["Environment"] = l.environments[0]
	} else {
		environments := section{}
		for _, name := range l.environments {
			environments[name] = section{"Branch": l.branch}
		}
		gitOps["Environments"] = environments
		api["DefaultEnvironment"] = l.environments[0]
	}
	settings := section{
		"GitOps":   gitOps,
		"Registry": section{"DataDirectory": l.dataDirectory()},
		"Cluster": section{
			"NodeId": node.id, "DataDirectory": filepath.Join(node.dir, "cluster"), "Name": "honua-dev",
			"RaftAddress": node.raft, "GossipAddress": node.gossip, "BootstrapExpect": len(l.nodes), "Join": join,
		},
		"Auth": section{"Enabled": false, "ReadersOnly": true, "AdminToken": "${file:" + l.tokenFile() + "}"},
		"Api":  api,
	}
	if l.baseMap.URL != "" {
		settings["Ui"] = section{"BaseMap": section{"Url": l.baseMap.URL, "Attribution": l.baseMap.Attribution}}
	}
	return settings
}

// writeSettings writes the settings of every node again, so that the present flags apply and not those of an earlier
// run.
func (l Layout) writeSettings() error {
	for _, node := range l.nodes {
		if err := os.MkdirAll(node.dir, 0o700); err != nil {
			return fmt.Errorf("make the node's directory: %w", err)
		}
		if err := writeJSON(node.configFile(), l.settings(node)); err != nil {
			return err
		}
	}
	_, err := l.token()
	return err
}

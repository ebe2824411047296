package cluster

import (
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"os"
	"path/filepath"
	"strings"

	"github.com/spf13/cobra"

	"github.com/honua-io/honua-gitops/cluster"
	"github.com/honua-io/honua-gitops/cmd/honua/internal/cli"
	"github.com/honua-io/honua-gitops/cmd/honua/internal/terminal"
	"github.com/honua-io/honua-gitops/internal/config"
	"github.com/honua-io/honua-gitops/internal/network/tlsfiles"
	"github.com/honua-io/honua-gitops/internal/platform/logging"
	"github.com/honua-io/honua-gitops/reconciler/node"
)

// recoveredView is the answer of `cluster recover`.
type recoveredView struct {
	NodeID        string   `json:"nodeId"`
	DataDirectory string   `json:"dataDirectory"`
	ClusterID     string   `json:"clusterId"`
	LostServers   []string `json:"lostServers"`
	AppliedIndex  uint64   `json:"appliedIndex"`
	StateHash     string   `json:"stateHash"`
	// MissingData are the data files that only lost nodes have, each with its SHA-256 and its path.
	MissingData []string `json:"missingData,omitempty"`
}

func newClusterRecoverCommand(s *cli.Session) *cobra.Command {
	var file, skip string
	var yes, force bool
	command := &cobra.Command{
		Use:   "recover --config FILE",
		Short: "Recover from the permanent loss of a majority of the voters; needs no cluster",
		Long: `Recover from the permanent loss of a majority of the voters. The command turns a stopped node into the only member of
its cluster, with everything in its Raft log. Changes that only the lost nodes had are lost, and changes that were
still in progress may take effect.

Recover on the node with the newest log, which may be a read replica. While the surviving nodes run, honua status names
it. The newest log has the highest timeline, then the highest term, and then the highest index; the plan shows all
three. Start that node first, and the others after it. They join it, and discard the changes that only they had.

The command refuses to run if a leader responds, if starting this node would be enough, or if a node with a newer log
responds. --force overrides that. An interrupted recovery can be repeated. If you run the command as root, it writes its
files as the node's user.

--skip INDEX:SHA256 is a separate mode: it makes the node skip a log entry that halts every node. A halted node logs
the value to pass. Run it on every node, then start them.`,
		Example: `  honua cluster recover --config /etc/honua/appsettings.Production.json
  honua cluster recover --config /etc/honua/appsettings.Production.json --skip 4711:9f86d081884c7d659a2feaa0c55ad015a3bf4f1b2b0b822cd15d6c15b0f00a08`,
		Args: cobra.NoArgs,
		RunE: func(cmd *cobra.Command, _ []string) error {
			settings, err := config.Load(file, os.Environ())
			if err != nil {
				return err
			}
			if err := actAsOwner(filepath.Join(settings.Cluster.DataDirectory, "raft.db")); err != nil {
				return err
			}
			if skip != "" {
				return skipEntry(s, settings, skip, yes)
			}
			if settings.Cluster.Ephemeral {
				return errors.New("this node is an ephemeral read replica, which lacks the data files of older versions and cannot become a voter: " +
					"recover on a voter, or restore a backup")
			}
			logger, err := offlineLogger(s, settings)
			if err != nil {
				return err
			}
			if !force {
				if err := checkRecovery(cmd.Context(), settings, logger); err != nil {
					return err
				}
			}
			return recoverCluster(s, settings, logger, yes)
		},
	}
	command.Flags().StringVar(&file, "config", "", "the node's appsettings.json (required)")
	command.Flags().StringVar(&skip, "skip", "", "skip this entry of the Raft log instead: INDEX:SHA256")
	command.Flags().BoolVar(&yes, "yes", false, "do not ask")
	command.Flags().BoolVar(&force, "force", false, "continue although the cluster needs no recovery, or another node has a newer log")
	cli.RequireFlag(command, "config")
	return command
}

// offlineLogger returns a logger for commands that work on the data directory of a
// stopped node.
func offlineLogger(s *cli.Session, settings *config.Config) (*slog.Logger, error) {
	levels, err := logging.NewLevels("Warning", nil)
	if err != nil {
		return nil, err
	}
	return logging.New(logging.Config{Output: s.Err, Format: settings.Logging.Format, Levels: levels})
}

// checkRecovery asks the other nodes whether the cluster can continue without a recovery, and whether one has a newer log.
func checkRecovery(ctx context.Context, settings *config.Config, logger *slog.Logger) error {
	asks := cluster.Config{
		NodeID: settings.Cluster.NodeID, ClusterName: settings.Cluster.Name, DataDirectory: settings.Cluster.DataDirectory, Logger: logger,
	}
	if files := settings.Cluster.TLS; files.Enabled() {
		role := tlsfiles.ServerRole(settings.Cluster.Name)
		source, err := tlsfiles.Open(tlsfiles.Config{
			Files: tlsfiles.Files{CAFile: files.CAFile, CertFile: files.CertFile, KeyFile: files.KeyFile}, Role: role, Logger: logger,
		})
		if err != nil {
			return err
		}
		peers, err := source.PeerConfig(role, "h2")
		if err != nil {
			return err
		}
		asks.TLS = askingTLS{peers}
	}
	err := cluster.CheckRecovery(ctx, asks)
	if errors.Is(err, cluster.ErrRecoveryNotNeeded) {
		return fmt.Errorf("%w; --force recovers nevertheless, and gives up what the others have", err)
	}
	return err
}

// askingTLS has the certificates of a process that only calls nodes.
type askingTLS struct{ client *tls.Config }

func (askingTLS) ServerConfig() *tls.Config { return nil }

func (t askingTLS) ClientConfig(string) *tls.Config { return t.client.Clone() }

func recoverCluster(s *cli.Session, settings *config.Config, logger *slog.Logger, yes bool) error {
	id := settings.Cluster.NodeID
	directory := settings.Cluster.DataDirectory
	plan, err := cluster.PlanRecovery(id, directory, logger)
	if err != nil {
		return err
	}
	id = plan.NodeID // the node keeps its id when its host is renamed
	address := settings.Cluster.RaftAddress
	lost := []string{}
	for _, server := range plan.Before {
		if server.ID == id {
			address = server.Address
		} else {
			lost = append(lost, server.ID)
		}
	}
	fmt.Fprintf(s.Err, `Plan: %[1]s becomes the only member of cluster %[2]s.
  Data directory  %[3]s
  Last entry      index %[4]d, term %[5]d, timeline %[8]d
  Members now     %[6]d
  Taken out       %[7]s
Changes that only the removed nodes have are lost. Unacknowledged changes in the log of %[1]s take effect.
If a removed node starts with its old data directory, it sets its log aside and joins %[1]s.
`, id, plan.ClusterID, directory, plan.LastIndex, plan.LastTerm, len(plan.Before), strings.Join(lost, ", "), plan.Timeline)
	if !settings.Cluster.Voter {
		fmt.Fprintf(s.Err, "%s is a read replica, and becomes a voter. Once three other nodes vote, restart it to undo that.\n", id)
	}
	if !yes {
		if err := s.Confirm("Is a majority of the voters lost for good, and is this the node with the newest log?"); err != nil {
			return err
		}
	}
	done, err := cluster.Recover(id, directory, address, logger)
	if err != nil {
		return err
	}
	shown := recoveredView{
		NodeID: id, DataDirectory: directory, ClusterID: done.ClusterID, LostServers: lost,
		AppliedIndex: done.AppliedIndex, StateHash: fmt.Sprintf("%x", done.StateHash),
	}
	for _, f := range done.MissingData {
		shown.MissingData = append(shown.MissingData, f.SHA256+" "+f.Path)
	}
	return s.Print(shown, func(w io.Writer) error {
		if len(shown.MissingData) > 0 {
			fmt.Fprintf(w, "%s lacks these data files. Copy each into %s, with its SHA-256 as its name:\n", id, filepath.Join(directory, node.DataFolder))
		}
		for _, file := range shown.MissingData {
			fmt.Fprintln(w, " ", terminal.Sanitize(file))
		}
		_, err := fmt.Fprintf(w, "%[1]s is the only member now, at index %[2]d.\n"+
			"Next: start it, then the others, on empty data directories or on those that they have: they join as non-voters and vote after about ten seconds.\n"+
			"Never start the others while %[1]s does not run.\n", id, done.AppliedIndex)
		return err
	})
}

func skipEntry(s *cli.Session, settings *config.Config, entry string, yes bool) error {
	if !yes {
		if err := s.Confirm(fmt.Sprintf("Skip entry %s on %s? Every node has to do the same, or their states differ.", entry, settings.Cluster.NodeID)); err != nil {
			return err
		}
	}
	if err := cluster.Skip(settings.Cluster.DataDirectory, entry); err != nil {
		return err
	}
	return s.Print(map[string]string{"nodeId": settings.Cluster.NodeID, "skipped": entry}, func(w io.Writer) error {
		_, err := fmt.Fprintf(w, "%s skips entry %s.\nNext: do the same on every other node, then start them.\n", settings.Cluster.NodeID, entry)
		return err
	})
}

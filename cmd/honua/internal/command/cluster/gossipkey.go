package cluster

import (
	"bufio"
	"context"
	"crypto/rand"
	"encoding/base64"
	"errors"
	"fmt"
	"io"
	"regexp"
	"strings"

	"github.com/spf13/cobra"

	"github.com/honua-io/honua-gitops/cmd/honua/internal/cli"
	"github.com/honua-io/honua-gitops/cmd/honua/internal/clusterdir"
	"github.com/honua-io/honua-gitops/cmd/honua/internal/terminal"
	pb "github.com/honua-io/honua-gitops/proto/honua/gitops/v1"
)

func newGossipKeyCommand(s *cli.Session) *cobra.Command {
	group := cli.NewGroup("gossip-key", "Rotate the gossip encryption key", newGossipKeyListCommand(s),
		newGossipKeyStepCommand(s, "install", "Add a new key on every node",
			"Add a new key on every node. Without KEY, the command generates one and shows it once; - reads the key from standard input."),
		newGossipKeyStepCommand(s, "use", "Encrypt with an installed key from now on, on every node", "Encrypt with a key from now on, on every node. All nodes must have the key already."),
		newGossipKeyStepCommand(s, "remove", "Delete a key that is no longer used, on every node", "Delete a key on every node. No node may encrypt with it any more."))
	group.Long = `Rotate the gossip encryption key without downtime: install the new key, use it, then remove the old one. Each step is
idempotent. Nodes store the keys in their data directories. Also put the new key into Cluster.GossipKey, which a node
with an empty data directory starts with. Pass --dir to install and use to keep the install archives current.`
	group.Example = "  honua cluster gossip-key install\n  honua cluster gossip-key use 8d969eef6ecad3c2\n  honua cluster gossip-key remove 2c26b46b68ffc68f"
	return group
}

// gossipKeysView is the answer of all gossip-key commands. Key is only set if
// the command created one.
type gossipKeysView struct {
	Fingerprint string           `json:"fingerprint,omitempty"`
	Key         string           `json:"key,omitempty"`
	Nodes       []gossipNodeView `json:"nodes"`
}

type gossipNodeView struct {
	Node    string   `json:"node"`
	Primary string   `json:"primary"`
	Keys    []string `json:"keys"`
	Error   string   `json:"error"`
}

func newGossipNodes(list []*pb.NodeGossipKeys) []gossipNodeView {
	nodes := []gossipNodeView{}
	for _, n := range list {
		keys := n.GetKeys()
		if keys == nil {
			keys = []string{}
		}
		nodes = append(nodes, gossipNodeView{Node: n.GetNodeId(), Primary: n.GetPrimary(), Keys: keys, Error: n.GetError()})
	}
	return nodes
}

func newGossipKeyListCommand(s *cli.Session) *cobra.Command {
	return &cobra.Command{
		Use: "list", Short: "Show the fingerprints of the keys that each node has", Args: cobra.NoArgs,
		Example: "  honua cluster gossip-key list",
		RunE: func(cmd *cobra.Command, _ []string) error {
			answer, err := pb.NewClusterServiceClient(s).ListGossipKeys(cmd.Context(), &pb.ListGossipKeysRequest{})
			if err != nil {
				return err
			}
			shown := gossipKeysView{Nodes: newGossipNodes(answer.GetNodes())}
			return s.Print(shown, func(w io.Writer) error { return gossipTable(w, shown.Nodes) })
		},
	}
}

func newGossipKeyStepCommand(s *cli.Session, step, short, long string) *cobra.Command {
	use := step + " FINGERPRINT|KEY|-"
	args := cobra.ExactArgs(1)
	if step == "install" {
		use = step + " [KEY|-]"
		args = cobra.MaximumNArgs(1)
	}
	var dir string
	command := &cobra.Command{
		Use: use, Short: short, Long: long, Args: args,
		Annotations: cli.MarkChangesCluster(),
		RunE: func(cmd *cobra.Command, args []string) error {
			request := &pb.ChangeGossipKeyRequest{Operation: map[string]pb.GossipKeyOperation{
				"install": pb.GossipKeyOperation_GOSSIP_KEY_OPERATION_INSTALL,
				"use":     pb.GossipKeyOperation_GOSSIP_KEY_OPERATION_USE,
				"remove":  pb.GossipKeyOperation_GOSSIP_KEY_OPERATION_REMOVE,
			}[step]}
			made, err := gossipKey(s, args, request)
			if err != nil {
				return err
			}
			if dir != "" {
				return changeGossipKeyWithDirectory(cmd.Context(), s, request, dir)
			}
			return changeGossipKey(cmd.Context(), s, request, made)
		},
	}
	if step != "remove" {
		command.Flags().StringVar(&dir, "dir", "", "also save the key in this cluster directory, for new nodes")
	}
	return command
}

// changeGossipKeyWithDirectory installs or uses a key, and keeps a cluster directory in step. The cluster never gets a
// key that the directory lacks.
func changeGossipKeyWithDirectory(ctx context.Context, s *cli.Session, request *pb.ChangeGossipKeyRequest, path string) error {
	dir, err := clusterdir.Open(path)
	if err != nil {
		return err
	}
	defer dir.Close()
	target, err := s.Target()
	if err != nil {
		return err
	}
	if err := dir.CheckTarget(target.TLS); err != nil {
		return err
	}
	key := request.GetKey()
	if key == nil {
		key, err = dir.GossipKey(request.GetFingerprint())
	} else {
		err = dir.SaveGossipKey(key)
	}
	if err != nil {
		return err
	}
	if err := changeGossipKey(ctx, s, request, ""); err != nil {
		return err
	}
	if request.GetOperation() == pb.GossipKeyOperation_GOSSIP_KEY_OPERATION_USE {
		return dir.UseGossipKey(key)
	}
	return nil
}

// gossipKey reads the key or the fingerprint from the arguments. Without
// arguments, it creates a key and returns it in made.
func gossipKey(s *cli.Session, args []string, to *pb.ChangeGossipKeyRequest) (made string, err error) {
	if len(args) == 0 {
		to.Key = make([]byte, 32)
		_, err := rand.Read(to.Key)
		return base64.StdEncoding.EncodeToString(to.Key), err
	}
	text := args[0]
	if text == "-" {
		line, err := bufio.NewReader(io.LimitReader(s.In, 1024)).ReadString('\n')
		if err != nil && !errors.Is(err, io.EOF) {
			return "", err
		}
		text = strings.TrimSpace(line)
	}
	if regexp.MustCompile(`^[0-9a-f]{16}$`).MatchString(text) && to.GetOperation() != pb.GossipKeyOperation_GOSSIP_KEY_OPERATION_INSTALL {
		to.Fingerprint = text
		return "", nil
	}
	to.Key, err = base64.StdEncoding.DecodeString(text)
	if n := len(to.GetKey()); err != nil || (n != 16 && n != 24 && n != 32) {
		return "", errors.New("this is neither a fingerprint nor a key of 16, 24 or 32 bytes in base64; generate one with: head -c 32 /dev/urandom | base64")
	}
	return "", nil
}

func changeGossipKey(ctx context.Context, s *cli.Session, request *pb.ChangeGossipKeyRequest, made string) error {
	answer, err := pb.NewClusterServiceClient(s).ChangeGossipKey(ctx, request)
	if err != nil {
		return err
	}
	shown := gossipKeysView{Key: made, Fingerprint: answer.GetFingerprint(), Nodes: newGossipNodes(answer.GetNodes())}
	return s.Print(shown, func(w io.Writer) error {
		if made != "" {
			fmt.Fprintf(w, "%s\n", made)
			fmt.Fprintf(s.Err, "It is not shown again: put it into Cluster.GossipKey of every node.\n")
		}
		fmt.Fprintf(s.Err, "Key %s: done on %d nodes\n", shown.Fingerprint, len(shown.Nodes))
		return gossipTable(s.Err, shown.Nodes)
	})
}

func gossipTable(w io.Writer, nodes []gossipNodeView) error {
	t := cli.NewTable(w, "NODE", "IN USE", "KEYS", "ERROR")
	for _, n := range nodes {
		t.Row(terminal.Sanitize(n.Node), n.Primary, strings.Join(n.Keys, " "), terminal.Sanitize(n.Error))
	}
	return t.Flush()
}

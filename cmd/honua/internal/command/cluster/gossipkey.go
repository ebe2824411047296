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

// gossipKeyStep declares the command for one step of a rotation.
type gossipKeyStep struct {
	operation        pb.GossipKeyOperation
	use, short, long string
	// takesNewKey means that the argument is a key and never a fingerprint. Without one, a key is generated.
	takesNewKey bool
	// hasDirFlag offers --dir, and switchesKey makes the key the one with which that directory's new nodes start.
	hasDirFlag, switchesKey bool
}

var gossipKeySteps = []gossipKeyStep{
	{
		operation: pb.GossipKeyOperation_GOSSIP_KEY_OPERATION_INSTALL,
		use:       "install [KEY|-]",
		short:     "Add a new key on every node",
		long: "Add a new key on every node. Without KEY, the command generates one and shows it once; " +
			"- reads the key from standard input.",
		takesNewKey: true,
		hasDirFlag:  true,
	},
	{
		operation:   pb.GossipKeyOperation_GOSSIP_KEY_OPERATION_USE,
		use:         "use FINGERPRINT|KEY|-",
		short:       "Encrypt with an installed key from now on, on every node",
		long:        "Encrypt with a key from now on, on every node. All nodes must have the key already.",
		hasDirFlag:  true,
		switchesKey: true,
	},
	{
		operation: pb.GossipKeyOperation_GOSSIP_KEY_OPERATION_REMOVE,
		use:       "remove FINGERPRINT|KEY|-",
		short:     "Delete a key that is no longer used, on every node",
		long:      "Delete a key on every node. No node may encrypt with it any more.",
	},
}

func newGossipKeyCommand(s *cli.Session) *cobra.Command {
	commands := []*cobra.Command{newGossipKeyListCommand(s)}
	for _, step := range gossipKeySteps {
		commands = append(commands, step.command(s))
	}
	group := cli.NewGroup("gossip-key", "Rotate the gossip encryption key", commands...)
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

func (step gossipKeyStep) command(s *cli.Session) *cobra.Command {
	args := cobra.ExactArgs(1)
	if step.takesNewKey {
		args = cobra.MaximumNArgs(1)
	}
	var dir string
	command := &cobra.Command{
		Use: step.use, Short: step.short, Long: step.long, Args: args,
		Annotations: cli.MarkChangesCluster(),
		RunE: func(cmd *cobra.Command, args []string) error {
			request, generatedKey, err := step.request(s, args)
			if err != nil {
				return err
			}
			if dir != "" {
				return step.runWithDirectory(cmd.Context(), s, request, dir)
			}
			return changeGossipKey(cmd.Context(), s, request, generatedKey)
		},
	}
	if step.hasDirFlag {
		command.Flags().StringVar(&dir, "dir", "", "also save the key in this cluster directory, for new nodes")
	}
	return command
}

// runWithDirectory installs or uses a key, and keeps a cluster directory in step. The cluster never gets a key that the
// directory lacks.
func (step gossipKeyStep) runWithDirectory(
	ctx context.Context, s *cli.Session, request *pb.ChangeGossipKeyRequest, path string,
) error {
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
	err = changeGossipKey(ctx, s, request, "")
	if err != nil && step.takesNewKey {
		return cli.Incomplete(err, "the new key is saved in %s, but some nodes may lack it", path)
	}
	if err != nil || !step.switchesKey {
		return err
	}
	if err := dir.UseGossipKey(key); err != nil {
		return fmt.Errorf("the cluster uses the new key, but %s was not updated: %w\n"+
			"Fix the cause, and run the same command again before you install a node or remove the old key", path, err)
	}
	return nil
}

// request reads the key or its fingerprint from the arguments. Without arguments it generates a key, which it also
// returns in base64.
func (step gossipKeyStep) request(
	s *cli.Session, args []string,
) (request *pb.ChangeGossipKeyRequest, generatedKey string, err error) {
	request = &pb.ChangeGossipKeyRequest{Operation: step.operation}
	if len(args) == 0 {
		request.Key = make([]byte, 32)
		_, _ = rand.Read(request.Key) // it never fails
		return request, base64.StdEncoding.EncodeToString(request.Key), nil
	}
	text := args[0]
	if text == "-" {
		line, err := bufio.NewReader(io.LimitReader(s.In, 1024)).ReadString('\n')
		if err != nil && !errors.Is(err, io.EOF) {
			return nil, "", err
		}
		text = strings.TrimSpace(line)
	}
	if !step.takesNewKey && regexp.MustCompile(`^[0-9a-f]{16}$`).MatchString(text) {
		request.Fingerprint = text
		return request, "", nil
	}
	request.Key, err = base64.StdEncoding.DecodeString(text)
	if n := len(request.GetKey()); err != nil || (n != 16 && n != 24 && n != 32) {
		return nil, "", errors.New("this is neither a fingerprint nor a key of 16, 24 or 32 bytes in base64; " +
			"generate one with: head -c 32 /dev/urandom | base64")
	}
	return request, "", nil
}

// changeGossipKey performs a step on every node, and prints the result, with generatedKey unless that is empty.
func changeGossipKey(
	ctx context.Context, s *cli.Session, request *pb.ChangeGossipKeyRequest, generatedKey string,
) error {
	answer, err := pb.NewClusterServiceClient(s).ChangeGossipKey(ctx, request)
	if err != nil {
		return err
	}
	nodes := newGossipNodes(answer.GetNodes())
	shown := gossipKeysView{Key: generatedKey, Fingerprint: answer.GetFingerprint(), Nodes: nodes}
	err = s.Print(shown, func(w io.Writer) error {
		if generatedKey != "" {
			if _, err := fmt.Fprintln(w, generatedKey); err != nil {
				return err
			}
			fmt.Fprintf(s.Err, "It is not shown again: put it into Cluster.GossipKey of every node.\n")
		}
		fmt.Fprintf(s.Err, "Key %s: done on %d nodes\n", shown.Fingerprint, len(shown.Nodes))
		return gossipTable(s.Err, shown.Nodes)
	})
	if err != nil && generatedKey != "" {
		return fmt.Errorf("the nodes have the new key, but it was not printed: %w\n"+
			"Generate another one, and delete this one with: honua cluster gossip-key remove %s", err, shown.Fingerprint)
	}
	return err
}

func gossipTable(w io.Writer, nodes []gossipNodeView) error {
	t := cli.NewTable(w, "NODE", "IN USE", "KEYS", "ERROR")
	for _, n := range nodes {
		t.Row(terminal.Sanitize(n.Node), n.Primary, strings.Join(n.Keys, " "), terminal.Sanitize(n.Error))
	}
	return t.Flush()
}

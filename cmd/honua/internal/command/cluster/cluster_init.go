package cluster

import (
	"cmp"
	"context"
	"fmt"
	"io"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/honua-io/honua-gitops/cmd/honua/internal/cli"
	"github.com/honua-io/honua-gitops/cmd/honua/internal/clusterdir"
	"github.com/honua-io/honua-gitops/cmd/honua/internal/nodearchive"
	"github.com/honua-io/honua-gitops/internal/network/connection"
	"github.com/honua-io/honua-gitops/internal/syntax/envname"
)

type initFlags struct {
	dir, admin, branch, publicURL string
	defaultEnvironment            string
	environments, trustedProxies  []string
	git                           gitFlags
}

// initView is the answer of `honua cluster init`.
type initView struct {
	Directory string   `json:"directory"`
	Context   string   `json:"context"`
	DeployKey string   `json:"deployKey,omitempty"`
	Archives  []string `json:"archives"`
}

func newClusterInitCommand(s *cli.Session) *cobra.Command {
	var f initFlags
	command := &cobra.Command{
		Use:   "init --dir DIR --repository URL NAME=HOST[:PORT]...",
		Short: "Create the keys and install archives of a new cluster",
		Long: `Create a cluster directory on your workstation: a CA, an admin certificate, the gossip key, a deploy key for SSH, and
an install archive for each node. The command also saves a context named after the directory (or --context), and
prints the next commands. It contacts no node, and never overwrites a directory.

HOST is the IP address or DNS name at which you and the other nodes reach a node. With PORT, the node uses five
consecutive ports for gRPC, Raft, gossip, HTTP and the console, instead of 7700, 7701, 7702, 5000 and 5080.`,
		Example: "  honua cluster init --dir prod --repository git@github.com:org/maps.git node1=10.0.0.1 node2=10.0.0.2 node3=10.0.0.3\n" +
			"  honua cluster init --dir test --repository https://github.com/org/maps.git --git-password-file token -e staging node1=10.0.0.9",
		Args: cobra.MinimumNArgs(1),
		RunE: func(cmd *cobra.Command, args []string) error { return initCluster(cmd.Context(), s, f, args) },
	}
	flags := command.Flags()
	flags.StringVar(&f.dir, "dir", "", "the cluster directory to create")
	flags.StringVar(&f.admin, "admin", "admin", "your name in approvals and the audit log")
	flags.StringVar(&f.branch, "branch", "main", "the branch to follow")
	flags.StringSliceVarP(&f.environments, "environment", "e", []string{"production"},
		"an environment, as NAME or NAME=BRANCH; may be repeated")
	flags.StringVar(&f.defaultEnvironment, "default-environment", "", "the environment that /ogc serves (default: production, or the only one)")
	flags.StringVar(&f.publicURL, "public-url", "", "the URL of your reverse proxy; with https://, the console is served there too")
	flags.StringSliceVar(&f.trustedProxies, "trusted-proxy", nil, "the IP address or CIDR range of your reverse proxy; may be repeated")
	f.git.register(flags)
	cli.RequireFlag(command, "dir")
	cli.RequireFlag(command, "repository")
	return command
}

func initCluster(ctx context.Context, s *cli.Session, f initFlags, args []string) error {
	name := cmp.Or(s.Flags.Context, filepath.Base(f.dir))
	if err := connection.CheckContextName(name); err != nil {
		return fmt.Errorf("%w; choose another --dir, or name the context with --context", err)
	}
	if err := f.chooseDefaultEnvironment(s); err != nil {
		return err
	}
	spec := clusterdir.Spec{Path: f.dir, Name: name, Admin: f.admin, Settings: f.settings()}
	shown := initView{Directory: f.dir, Context: name}
	for _, arg := range args {
		node, err := nodearchive.ParseNode(arg)
		if err != nil {
			return err
		}
		spec.Nodes = append(spec.Nodes, node)
		shown.Archives = append(shown.Archives, clusterdir.ArchivePath(f.dir, node.Name))
	}
	err := spec.Validate() // before the user is asked anything
	if err != nil {
		return err
	}
	spec.GitFiles, err = f.git.files(ctx, s)
	if err != nil {
		return err
	}
	if err := clusterdir.Create(spec, connection.NewStore(s.Env), time.Now()); err != nil {
		return err
	}
	shown.DeployKey = strings.TrimSpace(string(spec.GitFiles[publicDeployKey]))
	return s.Print(shown, func(w io.Writer) error {
		printNextSteps(w, shown)
		return nil
	})
}

// settings returns the settings that all nodes share.
func (f initFlags) settings() nodearchive.Section {
	type section = nodearchive.Section
	api := section{"DefaultEnvironment": f.defaultEnvironment}
	environments := section{}
	for _, environment := range f.environments {
		name, branch, hasBranch := strings.Cut(environment, "=")
		environments[name] = section{}
		if hasBranch {
			environments[name] = section{"Branch": branch}
		}
	}
	gitOps := section{"RepositoryUrl": f.git.repository, "Watcher": section{"Branch": f.branch}, "Environments": environments}
	if f.git.username != "" {
		gitOps["Credentials"] = section{"Username": f.git.username}
	}
	if f.publicURL != "" {
		api["PublicUrl"] = f.publicURL
	}
	if len(f.trustedProxies) > 0 {
		api["TrustedProxies"] = f.trustedProxies
	}
	settings := section{"GitOps": gitOps, "Api": api}
	if strings.HasPrefix(f.publicURL, "https://") {
		settings["Ui"] = section{"Enabled": true}
	}
	return settings
}

// chooseDefaultEnvironment settles which environment /ogc serves. It asks unless the flags decide that.
func (f *initFlags) chooseDefaultEnvironment(s *cli.Session) error {
	var names []string
	for _, environment := range f.environments {
		name, _, _ := strings.Cut(environment, "=")
		names = append(names, name)
	}
	list := strings.Join(names, ", ")
	production := slices.IndexFunc(names, envname.IsProduction)
	switch {
	case f.defaultEnvironment != "":
	case production >= 0 || len(names) == 1:
		f.defaultEnvironment = names[max(production, 0)]
	case s.Interactive:
		f.defaultEnvironment = s.Ask("Which environment does /ogc serve: " + list + "?")
	default:
		return fmt.Errorf("no environment is called production: say with --default-environment which of %s is served at /ogc", list)
	}
	if !slices.Contains(names, f.defaultEnvironment) {
		return fmt.Errorf("the default environment %q is none of %s", f.defaultEnvironment, list)
	}
	return nil
}

func printNextSteps(w io.Writer, shown initView) {
	fmt.Fprintf(w, "Created the directory %s and the context %s.\n", shown.Directory, shown.Context)
	fmt.Fprintln(w, "Keep the directory private, and back it up: it has the CA's key.")
	if shown.DeployKey != "" {
		fmt.Fprintf(w, "\nAdd this key to the repository as a read-only deploy key:\n  %s\n", shown.DeployKey)
	}
	fmt.Fprintf(w, "\nInstall the nodes:\n  %s\n", clusterdir.ApplyCommand(shown.Directory))
	fmt.Fprintf(w, "\nThen check the cluster:\n  honua status --context %s\n", shown.Context)
}

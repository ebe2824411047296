package node

import (
	"cmp"
	"fmt"
	"os"
	"slices"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/honua-io/honua-gitops/cmd/honua/internal/cli"
	"github.com/honua-io/honua-gitops/cmd/honua/internal/devcluster"
	"github.com/honua-io/honua-gitops/internal/network/connection"
	"github.com/honua-io/honua-gitops/internal/scaffold"
)

// devDatabase is the connection string of the database that `make dev-postgis` starts.
const devDatabase = "Host=127.0.0.1;Port=15432;Database=honua;Username=honua;Password=honua;SSL Mode=Disable"

// devDatabaseOwner is the URL with which psql can change that database.
const devDatabaseOwner = "postgres://postgres:not-a-secret@127.0.0.1:15432/honua" //nolint:gosec // a sample on loopback

// restartAfter is the pause before a node that died is started again.
const restartAfter = 3 * time.Second

// NewDevCommand returns `honua dev`.
func NewDevCommand(s *cli.Session) *cobra.Command {
	var o devcluster.Options
	var noRestart bool
	var environments environmentList
	command := &cobra.Command{
		Use:   "dev",
		Short: "Run a local development cluster",
		Long: `Run a local development cluster: a configuration repository with an example,
sample data, and nodes as separate processes. It prints the URLs, what to try next, and then a line
that begins with "ready". Ctrl-C stops it. Run the command again in the same directory to continue.

The directory has config/, an ordinary Git working tree that the cluster follows, data/ with the
sample data, a folder for each node, and nodes.json, which lists the running processes.`,
		Example: "  honua dev\n  honua dev --demo --base-map osm\n  honua dev --repo . -e staging,production\n  honua dev --nodes 5 --dir /tmp/cluster --base-http 8000 --base-port 8700",
		Args:    cobra.NoArgs,
		RunE: func(cmd *cobra.Command, _ []string) error {
			if err := cli.CheckRunsNodes(cmd.CommandPath()); err != nil {
				return err
			}
			o.Environments = environments
			layout, err := devcluster.NewLayout(o, cmd.Flags().Changed)
			if err != nil {
				return err
			}
			sample, err := useDatabase(o.PostGIS)
			if err != nil {
				return err
			}
			executable, err := os.Executable()
			if err != nil {
				return fmt.Errorf("find this program: %w", err)
			}
			return devcluster.New(layout, devcluster.Config{
				Executable: executable, Out: s.Out, Restart: devcluster.RestartPolicy{Never: noRestart, After: restartAfter},
				Contexts: connection.NewStore(s.Env), Warning: s.ElsewhereWarning(layout.Addresses()),
				SampleDatabase: sample,
			}).Run(cmd.Context())
		},
	}
	flags := command.Flags()
	flags.IntVar(&o.Nodes, "nodes", devcluster.DefaultNodes, "how many nodes, 1 to 9")
	flags.StringVar(&o.Dir, "dir", devcluster.DefaultDir, "directory for the repository and the nodes' data")
	flags.StringVar(&o.Repo, "repo", "", "follow the branch that is checked out in this Git working tree, instead of creating one")
	flags.VarP(&environments, "environment", "e",
		"the environments to serve, with commas; the first is at /ogc, and later runs remember them")
	flags.IntVar(&o.BaseHTTP, "base-http", devcluster.DefaultBaseHTTP, "HTTP port of the first node; the others follow")
	flags.IntVar(&o.BasePort, "base-port", devcluster.DefaultBasePort, "gRPC port of the first node; its Raft and gossip ports come next, and each further node is ten higher")
	flags.BoolVar(&o.PostGIS, "postgis", false, "create an example whose cities are in PostGIS, in $DB_CONNECTION_STRING or the database of 'make dev-postgis'")
	flags.BoolVar(&o.Demo, "demo", false, "serve production, which holds back a broken export for your decision")
	flags.BoolVar(&o.DemoByDefault, "demo-by-default", false, "for 'make run': --demo for a new cluster, unless a flag chooses its content")
	flags.Lookup("demo-by-default").Hidden = true
	flags.StringVar(&o.BaseMap, "base-map", "", "raster tiles for the background of maps: a URL with {z}, {x} and {y}, or osm for OpenStreetMap")
	flags.BoolVar(&noRestart, "no-restart", false, "do not restart nodes that exit")
	return command
}

// environmentList is the value of a flag that can be repeated, or have commas.
type environmentList []string

func (l *environmentList) String() string { return cmp.Or(strings.Join(*l, ","), "development") }

func (l *environmentList) Type() string { return "string" }

func (l *environmentList) Set(names string) error {
	for name := range strings.FieldsSeq(strings.ReplaceAll(names, ",", " ")) {
		if !slices.Contains(*l, name) {
			*l = append(*l, name)
		}
	}
	return nil
}

// useDatabase passes the address of the development database to the nodes, unless the environment names another
// database.
// It then returns the URL with which that database can be changed.
func useDatabase(wanted bool) (sample string, err error) {
	if _, set := os.LookupEnv(scaffold.ConnectionVariable); set || !wanted {
		return "", nil
	}
	return devDatabaseOwner, os.Setenv(scaffold.ConnectionVariable, devDatabase)
}

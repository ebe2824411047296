package leader

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"sync"
	"time"

	"go.opentelemetry.io/otel/trace"

	"github.com/honua-io/honua-gitops/fsm"
	"github.com/honua-io/honua-gitops/gitsync"
	"github.com/honua-io/honua-gitops/internal/change/compare"
	"github.com/honua-io/honua-gitops/internal/change/planning"
	"github.com/honua-io/honua-gitops/internal/platform/scheduler"
	"github.com/honua-io/honua-gitops/internal/platform/tracing"
	pb "github.com/honua-io/honua-gitops/proto/honua/gitops/v1"
	"github.com/honua-io/honua-gitops/reconciler/captures"
	"github.com/honua-io/honua-gitops/reconciler/rows"
)

// Proposer puts a command into the log in a term. A nil error means that the
// state machine executed or refused it.
type Proposer interface {
	Propose(ctx context.Context, term uint64, payload *pb.Payload) (fsm.Result, error)
}

// Group tells the leader which nodes belong to the cluster.
type Group interface {
	// Voters and Members return the ids of the voters, and of all servers, sorted.
	Voters() []string
	Members() []string
	// Silence returns how long raft has not heard from a server. It is 0 for this node.
	Silence(id string) time.Duration
}

// Nodes calls the node control loop of any member, including this node's.
type Nodes interface {
	Node(id string) (pb.NodeServiceClient, error)
}

// Repository is one branch of the watched repository.
type Repository interface {
	// Prepare announces that the next poll is expected to find a new commit, so that reading it starts sooner.
	Prepare()
	// Resolve returns the head, and its tag if tags are followed.
	Resolve(ctx context.Context) (commit, tag string, err error)
	// TaggedCommits returns the commits that some tags name. Tags that are gone are not in the result.
	TaggedCommits(ctx context.Context, tags []string) (map[string]string, error)
	// ReadEach reads one commit for several environments; each is called for every request, in their order. Calls may
	// overlap.
	ReadEach(ctx context.Context, requests []gitsync.Request, each func(i int, fetched *gitsync.Result, err error))
	Close()
}

// Config is what a Leader needs. Validate names the fields that are required.
type Config struct {
	NodeID   string
	Store    *fsm.Store
	Proposer Proposer
	Group    Group
	Nodes    Nodes
	// Open opens a branch of the repository that the settings name.
	Open func(settings *fsm.Settings, branch string) (Repository, error)
	// Now is the machine's clock. It measures durations, and is compared with the other voters' clocks.
	Now func() time.Time
	// ClusterTime is the cluster clock, for what is compared with a replicated time. Default Now.
	ClusterTime func() time.Time
	// SetTime receives the time of a majority of the voters' clocks, in Unix milliseconds. It may be nil.
	SetTime func(at int64)
	// Random returns a number in [0, 1), for jitter.
	Random func() float64
	Logger *slog.Logger
	// Data takes the data files of commits.
	Data DataStore
	// Access decides which environments are private by default.
	Access planning.AccessDefaults
	// Comparer compares the data files of commits; nil compares them in this process.
	Comparer *compare.Comparer
	// Tracer makes the spans of what is done for a commit; nil makes none.
	Tracer trace.Tracer
	// Yield hands the leadership to one of `candidates` when this node cannot work as the leader. If it is nil,
	// the leader never steps down voluntarily.
	Yield func(ctx context.Context, reason string, candidates []string) error
	// Repositories returns a gRPC client with which the leader checks whether another node can read Git (see
	// Leader.CheckRepository). If Repositories is nil, a leader that cannot reach Git keeps the leadership.
	Repositories func(nodeID string) (pb.RepositoryServiceClient, error)
	// CheckRows runs the checks of the database layers that an environment's operation changes, and returns the failures
	// that prevent its activation. If it is nil, they are checked only with WatchRows.
	CheckRows func(ctx context.Context, state *fsm.State, env *fsm.Environment) []string
	// WatchRows starts the control loop for the rows of database layers, which reads them through Comparer.Registry.
	// RowInterval is the time between its scheduled runs. With 0, it checks only deployments.
	WatchRows   bool
	RowInterval time.Duration
	// WithoutAuth means that nobody can sign in at this node. Private layers then fail before anybody is asked to approve them.
	WithoutAuth bool
	// Versions caches parsed configurations. The node's control loop shares and prunes it. It may be nil.
	Versions *planning.Versions
}

// errConfig means that a Config is incomplete.
var errConfig = errors.New("leader: incomplete configuration")

// Validate names what is missing.
func (c Config) Validate() error {
	for name, missing := range map[string]bool{
		"NodeID": c.NodeID == "", "Store": c.Store == nil, "Proposer": c.Proposer == nil, "Group": c.Group == nil,
		"Nodes": c.Nodes == nil, "Open": c.Open == nil, "Now": c.Now == nil, "Random": c.Random == nil, "Logger": c.Logger == nil,
		"Data": c.Data == nil,
	} {
		if missing {
			return fmt.Errorf("%w: %s", errConfig, name)
		}
	}
	return nil
}

// Leader is the control loop that a node runs while it leads. It does nothing outside of Lead.
type Leader struct {
	config Config
	// transferred has, by branch, the commit for which this node last gave up the leadership.
	transferred   sync.Map
	access        gitAccess
	steps         stepWatch
	dialectChecks dialectChecks
	// jobs admits the downloads.
	jobs *scheduler.Scheduler
	// rows is nil without Config.WatchRows.
	rows *rows.Watcher
	// captures is nil without a registry.
	captures *captures.Controller
}

// New checks the configuration.
func New(config Config) (*Leader, error) {
	if err := config.Validate(); err != nil {
		return nil, err
	}
	if config.ClusterTime == nil {
		config.ClusterTime = config.Now
	}
	if config.Tracer == nil {
		config.Tracer = tracing.None()
	}
	if config.Comparer == nil {
		config.Comparer = new(compare.Comparer)
	}
	jobs := scheduler.New(scheduler.Config{})
	if indexes := config.Comparer.Indexes; indexes != nil {
		jobs = indexes.Jobs() // a node has one scheduler
	}
	l := &Leader{config: config, jobs: jobs}
	if config.WatchRows {
		if err := l.openRowWatcher(); err != nil {
			return nil, err
		}
	}
	if err := l.openCaptures(); err != nil {
		return nil, err
	}
	return l, nil
}

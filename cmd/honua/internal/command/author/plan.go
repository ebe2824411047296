package author

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"slices"

	"github.com/spf13/cobra"

	"github.com/honua-io/honua-gitops/cmd/honua/internal/cli"
	"github.com/honua-io/honua-gitops/cmd/honua/internal/filediff"
	"github.com/honua-io/honua-gitops/cmd/honua/internal/reviewpage"
	"github.com/honua-io/honua-gitops/cmd/honua/internal/terminal"
	"github.com/honua-io/honua-gitops/gitsync"
	"github.com/honua-io/honua-gitops/internal/change/compare"
	"github.com/honua-io/honua-gitops/internal/change/planning"
	"github.com/honua-io/honua-gitops/internal/change/plans"
	"github.com/honua-io/honua-gitops/internal/change/policy"
	"github.com/honua-io/honua-gitops/internal/model"
	"github.com/honua-io/honua-gitops/internal/parser"
	"github.com/honua-io/honua-gitops/internal/syntax/envname"
	"github.com/honua-io/honua-gitops/reconciler/checkout"
)

type planFlags struct {
	environment, from, to string
	exitCode              bool
	between               between
	output                outputFlags
}

// NewPlanCommand returns `honua plan`.
func NewPlanCommand(s *cli.Session) *cobra.Command {
	var o planFlags
	between := &o.between
	command := &cobra.Command{
		Use:   "plan [DIR] [-e ENVIRONMENT] [--from REV [--to REV] | --between ENVIRONMENT ENVIRONMENT [--to REV]]",
		Short: "Show what a commit would change; needs no cluster",
		Long: `Show what changes between two revisions of a configuration repository: layers, services, data
sources and settings, what breaks clients, and the risk. For pull requests: -o markdown.
-o html writes one page with maps, which has only rows and columns that are public before and after.
Revisions are anything that Git accepts: branches, tags, HEAD~2, commit hashes. With three dots, as in
--from main..., the plan starts at the merge base.
Without --from, compare the working tree with HEAD. DIR defaults to the current directory.
Without -e, plan every environment; -o json then prints {"environments": [PLAN...], "failed": [NAME...]}.

With --between staging production, show what production would get if it had the configuration of
staging, at one revision. Policies are not compared.`,
		Example: `  honua plan
  honua plan --from origin/main... -e production
  honua plan gis --from v1.2 --to v1.3 -e production -o markdown --exit-code
  honua plan --between staging production`,
		Args: func(cmd *cobra.Command, args []string) error {
			if between.set && between.argumentIndex == len(args) {
				return errors.New("--between needs two environments")
			}
			return cobra.RangeArgs(between.second(), 1+between.second())(cmd, args)
		},
		Annotations: cli.MoreFormats(cli.FormatMarkdown, formatHTML),
		RunE: func(cmd *cobra.Command, args []string) error {
			if err := checkPlanFlags(cmd); err != nil {
				return err
			}
			return o.output.run(cmd, s, func() error { return o.run(cmd, s, args) })
		},
	}
	between.count = command.Flags().NArg
	command.Flags().StringVarP(&o.environment, "environment", "e", "", "the environment (default: all)")
	command.Flags().StringVar(&o.from, "from", "", "the revision to compare with; without it, the working tree is compared with HEAD")
	command.Flags().StringVar(&o.to, "to", "HEAD", "the revision to look at")
	command.Flags().Var(between, "between", "compare two `ENVIRONMENTS` at one revision, such as: --between staging production")
	command.Flags().BoolVar(&o.exitCode, "exit-code", false, "exit with 2 if something changes")
	o.output.register(command)
	return command
}

func (o *planFlags) run(cmd *cobra.Command, s *cli.Session, args []string) error {
	ctx := cmd.Context()
	dir := directoryOf(args)
	other := ""
	if o.between.set {
		dir, other = o.between.split(args)
	}
	local, err := openCheckout(dir)
	if err != nil {
		return err
	}
	defer local.Close()
	span := filediff.Range{From: "HEAD", To: workingTree}
	if cmd.Flags().Changed("from") {
		span, err = filediff.ResolveRange(ctx, dir, o.from, o.to)
		if err != nil {
			return err
		}
	}
	if span.Warning != "" {
		s.Warn([]string{span.Warning})
	}
	p := newPlanner(s, local)
	var plan reviewpage.Plan
	switch {
	case o.between.set:
		plan, err = p.between(ctx, o.to, o.between.environment, other)
	case cmd.Flags().Changed("environment"):
		plan, err = p.since(ctx, span.From, span.To, o.environment)
	default:
		return p.printAll(ctx, span.From, span.To, o.exitCode)
	}
	if err != nil {
		return err
	}
	return printPlan(ctx, s, local, plan, o.exitCode)
}

func printPlan(ctx context.Context, s *cli.Session, local *checkout.Checkout, plan reviewpage.Plan, exitCode bool) error {
	if s.Flags.Output != formatHTML {
		return s.PrintPlan(plan.Plan, exitCode)
	}
	err := writePlanPage(ctx, s.Out, local, []reviewpage.Plan{plan}, nil)
	if err == nil && exitCode && !plan.Empty() {
		return cli.ErrPending
	}
	return err
}

// between is the flag for two environments. The first one is the flag's value, and the second one is the argument that
// follows it.
type between struct {
	set         bool
	environment string
	// argumentIndex is the number of the second environment among the arguments, and count returns how many have been read.
	argumentIndex int
	count         func() int
}

func (b *between) String() string { return b.environment }

func (b *between) Type() string { return "string" }

func (b *between) Set(environment string) error {
	b.set = true
	b.environment = environment
	b.argumentIndex = b.count()
	return nil
}

// second returns how many arguments belong to the flag.
func (b *between) second() int {
	if b.set {
		return 1
	}
	return 0
}

// split returns the folder and the second environment of the arguments.
func (b *between) split(args []string) (dir, environment string) {
	if b.argumentIndex == 0 {
		return directoryOf(args[1:]), args[0]
	}
	return args[0], args[1]
}

// checkPlanFlags refuses flags that miss others or exclude each other.
func checkPlanFlags(cmd *cobra.Command) error {
	compares := cmd.Flags().Changed("between")
	for _, name := range []string{"from", "to"} { // a job whose variable is not set must not get the plan of something else
		if flag := cmd.Flags().Lookup(name); flag.Changed && flag.Value.String() == "" {
			return &cli.UsageError{Command: cmd, Err: fmt.Errorf("--%s names no revision", name)}
		}
	}
	for _, name := range []string{"environment", "from"} {
		if compares && cmd.Flags().Changed(name) {
			return &cli.UsageError{Command: cmd, Err: fmt.Errorf("--between names both environments, and compares them at one revision (--to): leave out --%s", name)}
		}
	}
	if !compares && cmd.Flags().Changed("to") && !cmd.Flags().Changed("from") {
		return cli.MissingFlagsError(cmd, []string{"from"})
	}
	return nil
}

// workingTree is the revision that stands for the files on disk.
const workingTree = ""

// uncommitted reports whether the files of an environment on disk are known to differ from those of HEAD.
func uncommitted(ctx context.Context, local *checkout.Checkout, environment string) bool {
	disk, err := local.Read(ctx, workingTree, environment)
	if err != nil || disk.Git.NoEnvironment { // as in a bare repository
		return false
	}
	head, err := local.Read(ctx, "HEAD", environment)
	sameFile := func(a, b parser.File) bool { return a.Path == b.Path && bytes.Equal(a.Content, b.Content) }
	return err == nil &&
		!(slices.EqualFunc(disk.Files, head.Files, sameFile) && slices.Equal(disk.Data, head.Data) && bytes.Equal(disk.Git.Policy, head.Git.Policy))
}

// since compares two revisions of an environment.
func (p planner) since(ctx context.Context, from, to, environment string) (reviewpage.Plan, error) {
	if to == "HEAD" && uncommitted(ctx, p.local, environment) {
		fmt.Fprintf(p.session.Err, "%s has uncommitted changes, which this plan leaves out. To see them, leave out --from.\n", terminal.Sanitize(environment))
	}
	before, err := p.readRevision(ctx, from, environment)
	if err != nil {
		return reviewpage.Plan{}, err
	}
	after, err := p.readRevision(ctx, to, environment)
	deleted := errors.Is(err, gitsync.ErrNoEnvironment) && before.Model != nil && p.local.HasWorkingTree()
	if err != nil && !deleted {
		return reviewpage.Plan{}, err
	}
	plan, problems := planning.Make(planning.Request{
		Environment: environment, Before: before, After: after, Compare: p.features(ctx), PrivateByDefault: !envname.IsProduction(environment),
	})
	return reviewpage.Plan{Plan: plan, Before: before.Model, After: after.Model}, refuseRevision(p.session, environment, to, problems)
}

// between compares two environments at one revision.
func (p planner) between(ctx context.Context, at, source, target string) (reviewpage.Plan, error) {
	var found [2]planning.Version
	for i, environment := range []string{source, target} {
		var err error
		found[i], err = p.readRevision(ctx, at, environment)
		if err != nil {
			return reviewpage.Plan{}, err
		}
		if found[i].Model == nil {
			return reviewpage.Plan{}, fmt.Errorf("there is no environment %q at %s: it has no folder environments/%s", environment, at, environment)
		}
	}
	plan, problems := planning.Promotion(planning.Request{Environment: target, Before: found[1], After: found[0], Compare: p.features(ctx)})
	return reviewpage.Plan{Plan: plan, Before: found[1].Model, After: found[0].Model}, refuseRevision(p.session, source, at, problems)
}

// planner makes the plans of one command. Its environments share the comparisons of their data files.
type planner struct {
	session  *cli.Session
	local    *checkout.Checkout
	comparer *compare.Comparer
}

func newPlanner(s *cli.Session, local *checkout.Checkout) planner {
	return planner{session: s, local: local, comparer: &compare.Comparer{Indexes: local.Indexes(), CheckAll: true}}
}

// features returns a function that checks and compares the data files that were read.
func (p planner) features(ctx context.Context) func(before, after *model.Model) []plans.LayerData {
	return func(before, after *model.Model) []plans.LayerData {
		return p.comparer.Models(ctx, before, after, contentsOf(p.local.Locate))
	}
}

// contentsOf returns data files by their hashes, as a compare.Comparer takes them.
func contentsOf(locate func(model.DataFile) string) func(sha256 string) io.WriterTo {
	return func(sha256 string) io.WriterTo { return compare.File(locate(model.DataFile{SHA256: sha256})) }
}

// refuseRevision prints the errors among some problems, and returns cli.ErrReported if there are any.
func refuseRevision(s *cli.Session, environment, name string, problems []model.Problem) error {
	if !model.HasErrors(problems) {
		return nil
	}
	where := "at " + name
	if name == workingTree {
		where = "in the working tree"
	}
	fmt.Fprintf(s.Err, "Error: %s is not valid %s:\n", environment, where)
	for _, problem := range problems {
		if problem.Severity == model.Error {
			fmt.Fprintf(s.Err, "  %s\n", terminal.Sanitize(problem.Error()))
		}
	}
	return cli.ErrReported
}

// readRevision reads and parses an environment. If it has errors, it prints them and returns cli.ErrReported.
func (p planner) readRevision(ctx context.Context, name, environment string) (planning.Version, error) {
	version, err := p.local.Read(ctx, name, environment)
	if err != nil {
		return planning.Version{}, err
	}
	result := version.Git
	found := planning.Version{Commit: result.Commit.SHA, Time: result.Commit.Time}
	if result.NoEnvironment {
		return found, nil
	}
	parsed := version.Parse()
	model := parsed.Model
	problems := parsed.Problems
	rules, more := normalisedPolicy(environment, result.Policy)
	problems = append(problems, more...)
	if err := refuseRevision(p.session, environment, name, problems); err != nil {
		return planning.Version{}, err
	}
	found.Model = model
	found.Policy = rules
	found.Exposures = p.local.Exposures(ctx, name, version, model)
	if result.Policy != nil {
		found.PolicyFile, _ = policy.Parse(policy.File, result.Policy) // its problems were reported above
	}
	found.Warnings = problems // only warnings are left here
	return found, nil
}

// normalisedPolicy returns the entry of a policy file for an environment, or nil if there is none.
func normalisedPolicy(environment string, file []byte) ([]byte, []model.Problem) {
	if file == nil {
		return nil, nil
	}
	document, problems := policy.Parse(policy.File, file)
	if document == nil || document.For(environment) == nil {
		return nil, problems
	}
	at := model.Position{File: policy.File, Line: 1, Column: 1}
	resolved, err := policy.Resolve(environment, document.For(environment), nil)
	if err != nil {
		return nil, append(problems, model.Problem{Position: at, Message: err.Error(), Severity: model.Error})
	}
	normalised, err := resolved.Normalise()
	if err != nil {
		return nil, append(problems, model.Problem{Position: at, Message: err.Error(), Severity: model.Error})
	}
	return planning.WithStatedLossRule(normalised, document.For(environment)), problems
}

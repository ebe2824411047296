package main

import (
	"bytes"
	"context"
	"fmt"
	"io"
	"os"

	"github.com/spf13/cobra"

	"github.com/honua-io/honua-gitops/internal/checkout"
	"github.com/honua-io/honua-gitops/reconciler/catalog"
	"github.com/honua-io/honua-gitops/reconciler/policy"
	"github.com/honua-io/honua-gitops/reconciler/registry/compare"
)

func newPlanCommand(s *session) *cobra.Command {
	var environment, from, to string
	var exitCode bool
	var between between
	command := &cobra.Command{
		Use:   "plan DIR (--from REV [--to REV] -e ENVIRONMENT | --between ENVIRONMENT ENVIRONMENT [--to REV])",
		Short: "Show what a commit would change; needs no cluster",
		Long: `Show what changes between two revisions of a configuration repository: layers, services, data
sources and settings, what breaks clients, and the risk. For pull requests: -o markdown.
Revisions are what git understands: branches, tags, HEAD~2, commits.

With --between staging production, show what production would get if it had the configuration of
staging, at one revision. Policies are not compared.`,
		Example: `  honua plan . --from origin/main -e production
  honua plan . --from v1.2 --to v1.3 -e production -o markdown --exit-code
  honua plan . --between staging production`,
		Args: func(cmd *cobra.Command, args []string) error { return cobra.ExactArgs(1+between.second())(cmd, args) },
		RunE: func(cmd *cobra.Command, args []string) error {
			if err := checkPlanFlags(cmd); err != nil {
				return err
			}
			if err := s.checkFormat(formatMarkdown); err != nil {
				return err
			}
			dir, other := args[0], ""
			if between.set {
				dir, other = between.split(args)
			}
			local, err := s.openCheckout(dir)
			if err != nil {
				return err
			}
			defer local.Close()
			var plan catalog.Plan
			if between.set {
				plan, err = s.planBetween(cmd.Context(), local, to, between.environment, other)
			} else {
				plan, err = s.planSince(cmd.Context(), local, from, to, environment)
			}
			if err != nil {
				return err
			}
			return s.printPlan(plan, exitCode)
		},
	}
	between.count = command.Flags().NArg
	command.Flags().StringVarP(&environment, "environment", "e", "", "the environment (required without --between)")
	command.Flags().StringVar(&from, "from", "", "the revision to compare with (required without --between)")
	command.Flags().StringVar(&to, "to", "HEAD", "the revision to look at")
	command.Flags().Var(&between, "between", "compare two `ENVIRONMENTS` at one revision, such as: --between staging production")
	command.Flags().BoolVar(&exitCode, "exit-code", false, "exit with 2 if something changes")
	return command
}

// between is the flag for two environments. The first one is the flag's value, and the second one is the argument that
// follows it.
type between struct {
	set         bool
	environment string
	// place is the number of the second environment among the arguments, and count returns how many have been read.
	place int
	count func() int
}

func (b *between) String() string { return b.environment }
func (b *between) Type() string   { return "string" }

func (b *between) Set(environment string) error {
	b.set, b.environment, b.place = true, environment, b.count()
	return nil
}

// second returns how many arguments belong to the flag.
func (b *between) second() int {
	if b.set {
		return 1
	}
	return 0
}

// split returns the folder and the second environment of the two arguments.
func (b *between) split(args []string) (dir, environment string) {
	if b.place == 0 {
		return args[1], args[0]
	}
	return args[0], args[1]
}

// checkPlanFlags refuses flags that miss others or exclude each other.
func checkPlanFlags(cmd *cobra.Command) error {
	compares := cmd.Flags().Changed("between")
	var missing []string
	for _, name := range []string{"environment", "from"} {
		switch given := cmd.Flags().Changed(name); {
		case compares && given:
			return &usageError{cmd, fmt.Errorf("--between names both environments, and compares them at one revision (--to): leave out --%s", name)}
		case !compares && !given:
			missing = append(missing, name)
		}
	}
	if len(missing) > 0 {
		return missingError(cmd, missing)
	}
	return nil
}

// planSince compares two revisions of an environment.
func (s *session) planSince(ctx context.Context, local *checkout.Checkout, from, to, environment string) (catalog.Plan, error) {
	before, err := s.revision(ctx, local, from, environment)
	if err != nil {
		return catalog.Plan{}, err
	}
	after, err := s.revision(ctx, local, to, environment)
	if err != nil {
		return catalog.Plan{}, err
	}
	plan := catalog.Diff(before.model, after.model)
	plan.Environment, plan.FromCommit, plan.ToCommit = environment, before.commit, after.commit
	if !bytes.Equal(before.policy, after.policy) {
		plan.PolicyChanged(environment, policy.File)
	}
	plan.Warnings = after.warnings
	plan.AddData(features(ctx, local, before, after))
	return plan, nil
}

// planBetween compares two environments at one revision.
func (s *session) planBetween(ctx context.Context, local *checkout.Checkout, at, source, target string) (catalog.Plan, error) {
	var found [2]revision
	for i, environment := range []string{source, target} {
		var err error
		if found[i], err = s.revision(ctx, local, at, environment); err != nil {
			return catalog.Plan{}, err
		}
		if found[i].model == nil {
			return catalog.Plan{}, fmt.Errorf("there is no environment %q at %s: it has no folder environments/%s", environment, at, environment)
		}
	}
	plan := catalog.Promotion(found[0].model, found[1].model)
	plan.FromCommit, plan.ToCommit, plan.Warnings = found[1].commit, found[0].commit, found[0].warnings
	plan.AddData(features(ctx, local, found[1], found[0]))
	return plan, nil
}

// features compares the data files of two revisions. The policy before says what a loss of features means.
func features(ctx context.Context, local *checkout.Checkout, before, after revision) []catalog.LayerData {
	changes := new(compare.Comparer).Models(ctx, before.model, after.model, func(sha256 string) io.WriterTo {
		return dataOnDisk(local.Locate(catalog.DataFile{SHA256: sha256}))
	})
	policy.LossIn(before.policy).JudgeAll(changes)
	return changes
}

// revision is the configuration of an environment at a commit. Its model is nil if the environment has no files there.
type revision struct {
	commit string
	model  *catalog.Model
	// policy is the normalised policy of the environment. It is nil if the repository has none for it.
	policy   []byte
	warnings []string
}

// revision reads and parses an environment. If it has errors, it prints them and returns errSaid.
func (s *session) revision(ctx context.Context, local *checkout.Checkout, name, environment string) (revision, error) {
	version, err := local.Read(ctx, name, environment)
	if err != nil {
		return revision{}, err
	}
	reading := version.Reading
	found := revision{commit: reading.Commit.SHA}
	if reading.NoEnvironment {
		return found, nil
	}
	parsed := version.Parse()
	model, problems := parsed.Model, parsed.Problems
	rules, more := normalisedPolicy(environment, reading.Policy)
	problems = append(problems, more...)
	if catalog.HasErrors(problems) {
		fmt.Fprintf(s.err, "Error: %s is not valid at %s:\n", environment, name)
		for _, problem := range problems {
			if problem.Severity == catalog.Error {
				fmt.Fprintf(s.err, "  %s\n", safe(problem.Error()))
			}
		}
		return revision{}, errSaid
	}
	found.model, found.policy = model, rules
	for _, problem := range problems { // only warnings are left here
		found.warnings = append(found.warnings, problem.Error())
	}
	return found, nil
}

// normalisedPolicy returns the entry of a policy file for an environment, or nil if there is none.
func normalisedPolicy(environment string, file []byte) ([]byte, []catalog.Problem) {
	if file == nil {
		return nil, nil
	}
	document, problems := policy.Parse(policy.File, file)
	if document == nil || document.For(environment) == nil {
		return nil, problems
	}
	at := catalog.Position{File: policy.File, Line: 1, Column: 1}
	resolved, err := policy.Resolve(policy.LongName(environment), document.For(environment), nil)
	if err != nil {
		return nil, append(problems, catalog.Problem{Position: at, Message: err.Error(), Severity: catalog.Error})
	}
	normalised, err := resolved.Normalise()
	if err != nil {
		return nil, append(problems, catalog.Problem{Position: at, Message: err.Error(), Severity: catalog.Error})
	}
	return normalised, problems
}

// dataOnDisk is the path of a data file.
type dataOnDisk string

func (d dataOnDisk) Path() string { return string(d) }

func (d dataOnDisk) WriteTo(w io.Writer) (int64, error) {
	file, err := os.Open(d.Path())
	if err != nil {
		return 0, err
	}
	defer func() { _ = file.Close() }()
	return io.Copy(w, file)
}

package author

import (
	"context"
	"errors"
	"fmt"
	"io"
	"path/filepath"
	"slices"

	"github.com/dustin/go-humanize/english"
	"github.com/spf13/cobra"

	"github.com/honua-io/honua-gitops/cmd/honua/internal/cli"
	"github.com/honua-io/honua-gitops/cmd/honua/internal/terminal"
	"github.com/honua-io/honua-gitops/cmd/honua/internal/validation"
	"github.com/honua-io/honua-gitops/gitsync"
	"github.com/honua-io/honua-gitops/internal/model"
	"github.com/honua-io/honua-gitops/reconciler/checkout"
)

// allValidations is the output of `validate` without -e.
type allValidations struct {
	Valid        bool                `json:"valid"`
	Environments []validation.Result `json:"environments"`
}

// NewValidateCommand returns `honua validate`.
func NewValidateCommand(s *cli.Session) *cobra.Command {
	var environment, revision, data string
	command := &cobra.Command{
		Use:   "validate [DIR] [-e ENVIRONMENT]",
		Short: "Validate the configuration; needs no cluster",
		Long: `Validate the configuration. Each problem is reported on one line, as file:line:column: field: message. The exit code is
1 if there is an error, and 0 if there are only warnings. Without --revision, the command reads the files as they are on
disk, committed or not.

DIR defaults to the current directory. Without -e, every environment is validated; -o json then prints
{"valid": BOOLEAN, "environments": [RESULT...]}.

Layers are compared with their data, as each node does before a deployment, if the data are in the repository. With --data
FOLDER, all layers are.`,
		Example: "  honua validate\n  honua validate gis -e production --revision HEAD -o json\n  honua validate -e production --data /var/honua/data",
		Args:    cobra.MaximumNArgs(1),
		RunE: func(cmd *cobra.Command, args []string) error {
			dir := directoryOf(args)
			local, err := openCheckout(dir)
			if err != nil {
				return err
			}
			defer local.Close()
			defer context.AfterFunc(cmd.Context(), local.Indexes().Close)() // an import does not end with the check that asked for it
			job := validator{local: local, dir: dir, revision: revision, data: data}
			if cmd.Flags().Changed("environment") {
				return validateOne(cmd.Context(), s, job, environment)
			}
			return validateAll(cmd.Context(), s, job)
		},
	}
	command.Flags().StringVarP(&environment, "environment", "e", "", "the environment (default: all)")
	command.Flags().StringVar(&revision, "revision", "", "check this revision instead of the files on disk")
	command.Flags().StringVar(&data, "data", "", "compare all layers with their data: files in this folder, and databases")
	return command
}

// validator validates the environments of one configuration at one revision.
type validator struct {
	local               *checkout.Checkout
	dir, revision, data string
}

func validateOne(ctx context.Context, s *cli.Session, job validator, environment string) error {
	v, err := job.run(ctx, environment)
	rejected, isRejected := rejection(environment, err)
	switch {
	case isRejected && s.Structured():
		return errors.Join(err, s.Print(rejected, nil))
	case err != nil:
		return err
	}
	return printValidations(s, v, job, v)
}

func validateAll(ctx context.Context, s *cli.Session, job validator) error {
	environments, err := job.local.Environments(ctx, job.revision)
	if err != nil {
		return err
	}
	all := allValidations{Valid: true}
	for _, environment := range environments {
		v, err := job.run(ctx, environment)
		if rejected, ok := rejection(environment, err); ok {
			v = rejected
			err = nil
		}
		if err != nil {
			return fmt.Errorf("%s: %w", terminal.Sanitize(environment), err)
		}
		all.Valid = all.Valid && v.Valid
		all.Environments = append(all.Environments, v)
	}
	return printValidations(s, all, job, all.Environments...)
}

// rejection returns the result for an environment with a file that nodes refuse to read, such as a symbolic link. Other
// errors are not the configuration's fault.
func rejection(environment string, err error) (v validation.Result, ok bool) {
	rejected, ok := errors.AsType[*gitsync.RejectedTreeError](err)
	if !ok {
		return validation.Result{}, false
	}
	problem := validation.Problem{File: rejected.Path, Message: rejected.Reason, Severity: model.Error.String(), Code: gitsync.Code(err)}
	return validation.Result{Environment: environment, Problems: []validation.Problem{problem}}, true
}

// run validates the files of an environment and, if they are valid, compares its layers with their data.
func (job validator) run(ctx context.Context, environment string) (validation.Result, error) {
	version, err := job.local.Read(ctx, job.revision, environment)
	if err != nil {
		return validation.Result{}, err
	}
	v := validation.Check(version)
	if !v.Valid {
		return v, nil
	}
	found, unchecked, err := compareWithData(ctx, version.Parse().Model, job.data, job.local.Indexes(), job.local.Locate)
	if err != nil {
		return validation.Result{}, err
	}
	v.Valid = !model.HasErrors(found)
	v.Unchecked = unchecked
	found = append(found, job.local.Exposures(ctx, job.revision, version, version.Parse().Model)...)
	v.Problems = append(v.Problems, validation.Problems(found)...)
	return v, nil
}

// printValidations prints value for programs, or the results for people. It returns cli.ErrReported if one of them is invalid.
func printValidations(s *cli.Session, value any, job validator, results ...validation.Result) error {
	err := s.Print(value, func(w io.Writer) error {
		printed := map[validation.Problem]bool{} // environments share files, and so their problems
		for _, v := range results {
			for _, p := range v.Problems {
				if !printed[p] {
					fmt.Fprintln(w, terminal.Sanitize(job.describe(p)))
				}
				printed[p] = true
			}
			if v.Valid {
				printSummary(w, v)
			} else if len(results) > 1 {
				fmt.Fprintf(w, "%s is not valid\n", terminal.Sanitize(v.Environment))
			}
		}
		return nil
	})
	if err == nil && slices.ContainsFunc(results, func(v validation.Result) bool { return !v.Valid }) {
		return cli.ErrReported
	}
	return err
}

// describe formats a problem so that editors understand it. Paths are relative to the working directory, except for
// files in a revision.
func (job validator) describe(p validation.Problem) string {
	position := model.Position{File: p.File, Line: p.Line, Column: p.Column}
	if job.revision == workingTree && p.File != "" {
		position.File = filepath.Join(job.dir, filepath.FromSlash(p.File))
	}
	text := model.Problem{Position: position, Field: p.Field, Message: p.Message}.Error()
	if p.Severity != model.Error.String() {
		text += " (" + p.Severity + ")"
	}
	return text
}

func printSummary(w io.Writer, v validation.Result) {
	fmt.Fprintf(w, "%s is valid: %s, %s\n", v.Environment, english.Plural(v.Services, "service", ""), english.Plural(v.Layers, "layer", ""))
	if v.Unchecked > 0 {
		fmt.Fprintf(w, "The data of %s are not in the repository and were not checked: --data FOLDER compares tables and columns, and names layers that get slower from page to page.\n",
			english.Plural(v.Unchecked, "layer", ""))
	}
}

package main

import (
	"fmt"
	"io"
	"path/filepath"

	"github.com/spf13/cobra"

	"github.com/honua-io/honua-gitops/cmd/honua/internal/terminal"
	"github.com/honua-io/honua-gitops/internal/checkout"
	"github.com/honua-io/honua-gitops/reconciler/catalog"
	"github.com/honua-io/honua-gitops/reconciler/policy"
	"github.com/honua-io/honua-gitops/reconciler/registry"
)

// validation is the answer of `validate`.
type validation struct {
	Environment string        `json:"environment"`
	Valid       bool          `json:"valid"`
	Services    int           `json:"services"`
	Layers      int           `json:"layers"`
	Problems    []problemView `json:"problems"`
}

// problemView is one problem in a file.
type problemView struct {
	File     string `json:"file"`
	Line     int    `json:"line"`
	Column   int    `json:"column"`
	Field    string `json:"field"`
	Message  string `json:"message"`
	Severity string `json:"severity"`
	Code     string `json:"code"`
}

func newValidateCommand(s *session) *cobra.Command {
	var environment, revision, data string
	command := &cobra.Command{
		Use:   "validate DIR -e ENVIRONMENT",
		Short: "Show all mistakes in the files of an environment; needs no cluster",
		Long: `Show all mistakes in the files of an environment, one on each line, as file:line:column: field: message. The exit code is
1 if there is an error, and 0 if there are only warnings. Without --revision, the command reads the files as they are on
disk, committed or not.

Layers are compared with their data, as each node does before a deployment, if the data are in the repository. With --data
FOLDER, all layers are.`,
		Example: "  honua validate . -e production\n  honua validate . -e production --revision HEAD -o json\n  honua validate . -e production --data /var/honua/data",
		Args:    cobra.ExactArgs(1),
		RunE: func(cmd *cobra.Command, args []string) error {
			if err := s.checkFormat(); err != nil {
				return err
			}
			local, err := s.openCheckout(args[0])
			if err != nil {
				return err
			}
			defer local.Close()
			version, err := local.Read(cmd.Context(), revision, environment)
			if err != nil {
				return err
			}
			v := validate(version)
			unchecked := 0
			if v.Valid {
				found, others, err := compareWithData(cmd.Context(), version.Parse().Model, data, local.DataDirectory())
				if err != nil {
					return err
				}
				v.Valid, unchecked = !catalog.HasErrors(found), others
				v.Problems = append(v.Problems, problemViews(append(found, local.Exposures(cmd.Context(), revision, version)...))...)
			}
			return s.printValidation(v, args[0], revision, unchecked)
		},
	}
	command.Flags().StringVarP(&environment, "environment", "e", "", "the environment (required)")
	command.Flags().StringVar(&revision, "revision", "", "check this revision instead of the files on disk")
	command.Flags().StringVar(&data, "data", "", "compare all layers with their data: files in this folder, and databases")
	required(command, "environment")
	return command
}

// validate checks an environment's files, and the policy file of the repository.
func validate(version *checkout.Version) validation {
	reading, parsed := version.Reading, version.Parse()
	model, problems := parsed.Model, parsed.Problems
	if reading.Policy != nil {
		rules, more := policy.Parse(policy.File, reading.Policy)
		problems = append(problems, more...)
		if reading.Environments != nil {
			problems = append(problems, rules.Unknown(reading.Environments)...)
		}
	}
	if model != nil {
		problems = append(problems, registry.CheckFilters(model)...)
	}
	v := validation{Environment: version.Environment, Valid: !catalog.HasErrors(problems)}
	if model != nil {
		v.Services, v.Layers = len(model.Services), model.LayerCount()
	}
	v.Problems = problemViews(problems)
	return v
}

func problemViews(problems []catalog.Problem) []problemView {
	views := []problemView{}
	for _, p := range problems {
		views = append(views, problemView{
			File: p.File, Line: p.Line, Column: p.Column, Field: p.Field, Message: p.Message,
			Severity: p.Severity.String(), Code: p.Code,
		})
	}
	return views
}

// printValidation prints problems in a form that editors understand. Paths are relative to the working directory,
// except for files in a revision. unchecked is how many layers were not compared with their data.
func (s *session) printValidation(v validation, dir, revision string, unchecked int) error {
	err := s.print(v, func(w io.Writer) error {
		for _, p := range v.Problems {
			position := catalog.Position{File: p.File, Line: p.Line, Column: p.Column}
			if revision == "" && p.File != "" {
				position.File = filepath.Join(dir, filepath.FromSlash(p.File))
			}
			text := catalog.Problem{Position: position, Field: p.Field, Message: p.Message}.Error()
			if p.Severity != catalog.Error.String() {
				text += " (" + p.Severity + ")"
			}
			fmt.Fprintln(w, terminal.Sanitize(text))
		}
		if v.Valid {
			fmt.Fprintf(w, "%s is valid: %s, %s\n", v.Environment, count(v.Services, "service"), count(v.Layers, "layer"))
			if unchecked > 0 { // only a comparison with the data can find this
				fmt.Fprintf(w, "The data of %s are not in the repository and were not checked: --data FOLDER compares tables and columns, and names layers that get slower from page to page.\n",
					count(unchecked, "layer"))
			}
		}
		return nil
	})
	if err == nil && !v.Valid {
		return errSaid
	}
	return err
}

func count(n int, what string) string {
	if n == 1 {
		return "1 " + what
	}
	return fmt.Sprintf("%d %ss", n, what)
}

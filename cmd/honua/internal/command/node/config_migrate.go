package node

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/dustin/go-humanize/english"

	"github.com/honua-io/honua-gitops/cmd/honua/internal/cli"
	"github.com/honua-io/honua-gitops/cmd/honua/internal/terminal"
	"github.com/honua-io/honua-gitops/cmd/honua/internal/validation"
	"github.com/honua-io/honua-gitops/internal/change/policy"
	"github.com/honua-io/honua-gitops/internal/config"
	"github.com/honua-io/honua-gitops/internal/model"
	"github.com/honua-io/honua-gitops/internal/parser"
	"github.com/honua-io/honua-gitops/reconciler/checkout"
)

// migration is the answer of `config check --migrate`. It says whether a node could take over from an installation of
// Honua.Server.
type migration struct {
	Directory string `json:"directory"`
	// Ready is set if there are no errors.
	Ready    bool        `json:"ready"`
	Findings []migrating `json:"findings"`
}

// migrating says what a node would do with one file or folder.
type migrating struct {
	// Object is the file or folder. Severity is one of the constants below.
	Object   string `json:"object"`
	Severity string `json:"severity"`
	Message  string `json:"message"`
	// Next is the next step for the operator, or "" if there is none.
	Next string `json:"next"`
}

// The severities of a finding. An error means that a node would refuse the file.
const (
	isError       = "error"
	isWarning     = "warning"
	isInformation = "information"
)

func (m *migration) add(severity, object, next, format string, args ...any) {
	m.Findings = append(m.Findings, migrating{Object: object, Severity: severity, Message: fmt.Sprintf(format, args...), Next: next})
	m.Ready = m.Ready && severity != isError
}

// alone returns the settings that a single node needs in addition to those of Honua.Server.
func alone() []string {
	return []string{
		"Cluster__DataDirectory=/var/honua/cluster", "Cluster__RaftAddress=127.0.0.1:7701",
		"Cluster__GossipAddress=127.0.0.1:7702", "Api__GrpcAddress=127.0.0.1:7700",
	}
}

const aloneJSON = `add "Cluster": { "DataDirectory": "/var/honua/cluster", "RaftAddress": "127.0.0.1:7701", "GossipAddress": "127.0.0.1:7702" }, ` +
	`"Api": { "GrpcAddress": "127.0.0.1:7700" }`

// migrate examines an installation, and changes nothing.
func migrate(ctx context.Context, s *cli.Session, dir string) error {
	m := &migration{Directory: dir, Ready: true, Findings: []migrating{}}
	files, err := settingsFiles(dir)
	if err != nil {
		return err
	}
	if len(files) == 0 {
		return fmt.Errorf("there is no appsettings*.json with a section GitOps in %s: name the folder that has it, such as /etc/honua", dir)
	}
	for _, file := range files {
		if settings := m.settings(file); settings != nil {
			m.data(settings)
			m.history(dir, settings)
			m.repository(ctx, dir, settings)
		}
	}
	if len(files) > 1 {
		m.add(isWarning, dir, "put what the node needs into one file", "%d settings files have a section GitOps, and a node reads the one that it is started with", len(files))
	}
	err = s.Print(m, func(w io.Writer) error { return printMigration(w, m) })
	if err == nil && !m.Ready {
		return cli.ErrReported
	}
	return err
}

// settingsFiles returns the appsettings files with a section GitOps in a folder, or in etc/honua below it.
func settingsFiles(dir string) ([]string, error) {
	if info, err := os.Stat(dir); err != nil || !info.IsDir() {
		return nil, cmp.Or(err, fmt.Errorf("%s is no folder", dir))
	}
	var found []string
	for _, folder := range []string{dir, filepath.Join(dir, "etc", "honua")} {
		names, err := filepath.Glob(filepath.Join(folder, "appsettings*.json"))
		if err != nil {
			return nil, err
		}
		for _, name := range names {
			content, err := os.ReadFile(name)
			if err != nil {
				return nil, err
			}
			// The encoding does not matter here, because a file with a wrong encoding should be reported.
			if bytes.Contains(bytes.ReplaceAll(bytes.ToLower(content), []byte{0}, nil), []byte(`"gitops`)) {
				found = append(found, name)
			}
		}
	}
	return found, nil
}

// settings reports whether a node could start with a file, either unchanged or with the missing keys. It returns nil if
// neither is possible.
func (m *migration) settings(file string) *config.Config {
	loaded, err := config.Load(file, nil)
	if err == nil {
		m.add(isInformation, file, "", "a node can start with it without changes")
		return loaded
	}
	loaded, err = config.Load(file, alone())
	problems, isProblems := errors.AsType[config.Problems](err)
	switch {
	case isProblems:
		for _, p := range problems {
			m.add(isError, cmp.Or(p.Source, file), "", "%s: %s", p.Key, p.Message)
		}
		return nil
	case err != nil:
		m.add(isError, file, "", "%v", err)
		return nil
	}
	m.add(isWarning, file, aloneJSON, "a node also needs to know where its data and its ports are")
	for _, p := range loaded.Warnings {
		m.add(isWarning, cmp.Or(p.Source, file), "", "%s: %s", p.Key, p.Message)
	}
	return loaded
}

// data checks whether the folder for the files of layers exists.
func (m *migration) data(c *config.Config) {
	if _, err := os.Stat(c.Registry.DataDirectory); err != nil {
		m.add(isWarning, c.Registry.DataDirectory, "name the folder that has them in Registry.DataDirectory, if there are any",
			"GeoJSON and GeoPackage files are looked for here, and it is not there")
	}
}

// within finds a path from the settings. It looks below the examined folder first, because that may be a copy of the
// installation.
func within(dir, path string) (found string, ok bool) {
	for _, candidate := range []string{filepath.Join(dir, path), filepath.Join(dir, filepath.Base(path)), path} {
		if _, err := os.Stat(candidate); path != "" && err == nil {
			return candidate, true
		}
	}
	return path, false
}

// history reports what a node would do with the state files and the waiting approvals.
func (m *migration) history(dir string, c *config.Config) {
	folder, ok := within(dir, c.GitOps.StateDirectory)
	if !ok {
		m.add(isWarning, folder, "copy it here, if there is a history to keep", "there are no state files")
		return
	}
	files, err := filepath.Glob(filepath.Join(folder, "*.json"))
	if err != nil || len(files) == 0 {
		m.add(isInformation, folder, "", "there are no state files: the history begins anew")
	}
	for _, file := range files {
		content, err := os.ReadFile(file)
		if err != nil {
			m.add(isError, file, "run this as the user who may read it", "%v", err)
			continue
		}
		found, problems := parser.ParseStateFile(parser.File{Path: file, Content: content})
		if model.HasErrors(problems) {
			for _, p := range problems {
				m.add(p.Severity.String(), file, "correct a copy of it, then: honua environment import COPY", "cannot be imported: %v", p)
			}
			continue
		}
		m.add(isInformation, file, "honua environment import "+file+".kept-1",
			"%s of %s; the node keeps the file under another name and begins a view of its own", english.Plural(len(found.Deployments), "deployment", ""), found.Environment)
	}
	if approvals, ok := within(dir, c.GitOps.ApprovalDirectory); ok {
		if waiting, err := filepath.Glob(filepath.Join(approvals, "*.json")); err == nil && len(waiting) > 0 {
			m.add(isInformation, approvals, "", "%s stay where they are and have no effect: deployments that wait need new approvals", english.Plural(len(waiting), "approval", ""))
		}
	}
}

// repository reports whether a node could deploy the commit in the old server's clone, and what the deployment would
// wait for.
func (m *migration) repository(ctx context.Context, dir string, c *config.Config) {
	clone, ok := within(dir, c.GitOps.RepositoryPath)
	if !ok {
		m.add(isWarning, clone, "honua validate DIR -e ENVIRONMENT, in a clone", "there is no clone whose files could be checked")
		for _, e := range c.GitOps.EnvironmentList() {
			m.access(c, e.Name, nil)
		}
		return
	}
	clone = filepath.Join(clone, c.GitOps.Directory)
	local, err := checkout.Open(clone, validation.ReadLimits(c.GitOps.Limits))
	if err != nil {
		m.add(isError, clone, "", "the files cannot be checked: %v", err)
		return
	}
	defer local.Close()
	for _, e := range c.GitOps.EnvironmentList() {
		version, err := local.Read(ctx, "", e.Name)
		if err != nil {
			m.add(isError, clone, "", "environment %s cannot be read: %v", e.Name, err)
			continue
		}
		found := validation.Check(version)
		for _, p := range found.Problems {
			position := model.Position{File: filepath.Join(clone, filepath.FromSlash(p.File)), Line: p.Line, Column: p.Column}
			m.add(p.Severity, position.File, "", "%v", model.Problem{Position: position, Field: p.Field, Message: p.Message})
		}
		if found.Valid {
			m.access(c, e.Name, version.Parse().Model)
			m.add(isInformation, clone, firstStep(e.Name, version.Git.Policy, c.GitOps.PolicyFor(e.Name)),
				"environment %s is valid: %s, %s", e.Name, english.Plural(found.Services, "service", ""), english.Plural(found.Layers, "layer", ""))
		}
	}
}

// access says what the move does to the authentication of readers. model is nil if the files of the environment are not at hand.
func (m *migration) access(c *config.Config, environment string, model *model.Model) {
	enforced := c.EnforcedAt != "" && (model == nil || !model.Settings.HasAccess())
	if enforced {
		m.add(isInformation, c.EnforcedAt, "", "the layers of %s are private, because honua.authentication.enforce is true", environment)
	}
	hasPrivate := model != nil && model.FirstPrivateLayer() != nil
	if (enforced || hasPrivate) && !c.IdentifiesReaders() {
		m.add(isWarning, "Auth", "configure it, then: honua token create --role reader@"+environment, "nobody can read the private layers of %s without it", environment)
	}
}

// firstStep returns what the first deployment of an environment will wait for, or "". The policy in Git overrides the
// one in the settings.
func firstStep(environment string, rules []byte, settings config.DeploymentPolicy) string {
	document, _ := policy.Parse(policy.File, rules)
	own := document.For(environment)
	if required, given := settings["requiresApproval"].(bool); own == nil && given {
		own = &policy.Override{RequiresApproval: &required}
	}
	if effective, err := policy.Resolve(environment, own, nil); err != nil || !effective.RequiresApproval {
		return ""
	}
	return "its first deployment waits for: honua deployment approve ID"
}

func printMigration(w io.Writer, m *migration) error {
	order := []string{isError, isWarning, isInformation}
	findings := slices.Clone(m.Findings)
	slices.SortStableFunc(findings, func(a, b migrating) int { return slices.Index(order, a.Severity) - slices.Index(order, b.Severity) })
	for _, f := range findings {
		text := f.Message
		if !strings.HasPrefix(text, f.Object) {
			text = f.Object + ": " + text
		}
		if f.Severity != isInformation {
			text += " (" + f.Severity + ")"
		}
		fmt.Fprintln(w, terminal.Sanitize(text))
		if f.Next != "" {
			fmt.Fprintln(w, terminal.Sanitize("  next: "+f.Next))
		}
	}
	if m.Ready {
		fmt.Fprintf(w, "%s: nothing would be refused; nothing was changed\n", terminal.Sanitize(m.Directory))
		return nil
	}
	fmt.Fprintf(w, "%s: what is an error would be refused; nothing was changed\n", terminal.Sanitize(m.Directory))
	return nil
}

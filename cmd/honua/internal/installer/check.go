package installer

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"

	"github.com/honua-io/honua-gitops/internal/config"
	"github.com/honua-io/honua-gitops/internal/support/doctor"
	"github.com/honua-io/honua-gitops/internal/syntax/shell"
)

const checkRemedy = "Fix the problem above, and run this command again\n" +
	"If the repository URL, the branch or another setting is wrong, correct settings.json in the cluster directory. " +
	"Then run honua cluster apply, or rebuild the archives with honua tls renew --dir DIR, and copy the new one here"

// check has the guards that an installation and an update share. It replaces no file.
func (in *installer) check(ctx context.Context) error {
	// A renewal has its own guards, and also serves nodes that have neither our user nor our binary.
	onlyRenews := in.archive != nil && in.archive.CertificatesOnly()
	if onlyRenews {
		return nil
	}
	if err := in.createAccount(ctx); err != nil {
		return err
	}
	if in.installed == nil || !hasState(in.installed.Cluster.DataDirectory) { // a new disk has no directories yet
		if err := in.createDirectories(); err != nil {
			return err
		}
	}
	if len(in.change) == 0 && !in.restart {
		return nil
	}
	next, err := in.nextSettings()
	if err != nil {
		return err
	}
	if err := in.checkPorts(ctx, next); err != nil {
		return err
	}
	if err := in.checkBackupDirectory(ctx, next.Backup.Directory); err != nil {
		return err
	}
	// Staging also tests the free space: it needs as much as the change, and frees it again.
	defer os.RemoveAll(in.layout.Etc(stagingFolder)) //nolint:errcheck // the next check replaces it
	staged, err := in.stage()
	if err != nil {
		return fmt.Errorf("the new files cannot be staged: %w", err)
	}
	if err := in.checkSettings(ctx, staged, next); err != nil {
		return fmt.Errorf("no file of %s was replaced, because honua config check failed:\n%w\n%s", next.Cluster.NodeID, err, checkRemedy)
	}
	in.hasBucket = next.Backup.S3.Bucket != "" || (in.installed != nil && in.installed.Backup.S3.Bucket != "")
	if in.installed != nil {
		return in.checkRepository(ctx, staged, next)
	}
	return in.checkFirstFetch(ctx, staged)
}

// checkSettings runs `honua config check`, and passes on its warnings.
func (in *installer) checkSettings(ctx context.Context, staged view, next *config.Config) error {
	report, err := in.configReport(ctx, staged)
	if err != nil {
		return err
	}
	onlyBucketFails := len(report.Problems) == 1 && bucketFails(report)
	if onlyBucketFails && in.mayDoWithoutBucket(ctx, next) {
		report = doctor.Report{Valid: true, Warnings: append(report.Warnings, report.Problems...)}
	}
	for _, warning := range report.Warnings {
		in.warn("%s", unstage(config.Problem(warning).String()))
	}
	if report.Valid {
		return nil
	}
	var problems []string
	for _, problem := range report.Problems {
		problems = append(problems, unstage(config.Problem(problem).String()))
	}
	return errors.New(strings.Join(problems, "\n"))
}

// configReport returns what `honua config check` finds in some files.
func (in *installer) configReport(ctx context.Context, files view) (report doctor.Report, err error) {
	output, messages, err := in.configCheck(ctx, files, "--output", "json")
	if json.NewDecoder(bytes.NewReader(output)).Decode(&report) != nil {
		return report, errors.Join(errors.New("it printed no report"), err, errors.New(messages))
	}
	if !report.Valid {
		return report, nil // the exit code says no more than the report
	}
	return report, err
}

func bucketFails(report doctor.Report) bool {
	return slices.ContainsFunc(report.Problems, func(f doctor.Finding) bool { return f.Key == doctor.BucketKey })
}

// mayDoWithoutBucket reports whether a bucket that fails its test is no reason to refuse the change. An outage of the store
// must not block the replacement of a machine, a restore, or an update that does not cause the failure.
func (in *installer) mayDoWithoutBucket(ctx context.Context, next *config.Config) bool {
	if in.installed == nil {
		return !in.createsServingCluster()
	}
	if in.installed.Backup.S3 != next.Backup.S3 {
		return false
	}
	// The settings are the same, but the files and variables with the keys may differ.
	before, err := in.configReport(ctx, view{settings: in.layout.Settings(), environ: in.installedEnviron})
	return err == nil && bucketFails(before)
}

// createsServingCluster reports whether a first installation creates a cluster that does not wait for a restore.
func (in *installer) createsServingCluster() bool {
	return (in.NewCluster || in.archive.Node.BootstrapExpect > 1) && !in.Paused
}

// configCheck runs `honua config check` with the next binary, and the unit's user and variables.
func (in *installer) configCheck(ctx context.Context, files view, flags ...string) (output []byte, messages string, err error) {
	binary := in.binary()
	if in.newBinary {
		binary = in.Root + UploadedBinary
	}
	check := in.commandOfNode(ctx, binary, slices.Concat([]string{"config", "check"}, flags, []string{files.settings})...)
	check.Env = append(check.Env, files.environ...)
	var stderr strings.Builder
	check.Stderr = &stderr
	output, err = check.Output()
	return output, unstage(strings.TrimSpace(stderr.String())), err
}

// commandOfNode returns a command that runs as the node's user.
func (in *installer) commandOfNode(ctx context.Context, name string, args ...string) *exec.Cmd {
	command := exec.CommandContext(ctx, name, args...)
	command.Dir = in.layout.Var("")
	command.Env = []string{"HOME=" + command.Dir, "PATH=" + os.Getenv("PATH")}
	if in.account != nil {
		command.SysProcAttr = in.account.processAttributes()
	}
	return command
}

// checkBackupDirectory refuses a new directory in which the node could save no backup. An unchanged one is not checked,
// so that an outage of its volume does not block other changes.
func (in *installer) checkBackupDirectory(ctx context.Context, directory string) error {
	unchanged := in.installed != nil && in.installed.Backup.Directory == directory
	if !filepath.IsAbs(directory) || unchanged { // a relative path is below the node's own directory
		return nil
	}
	existing := directory
	for !exists(existing) { // the node creates the rest
		existing = filepath.Dir(existing)
	}
	if err := in.commandOfNode(ctx, "test", "-d", existing, "-a", "-w", existing).Run(); err != nil {
		return fmt.Errorf("the node's user cannot write to Backup.Directory: on its host, run sudo install -d -o honua -m 700 %s",
			shell.QuoteIfNeeded(directory))
	}
	if in.service == nil {
		return nil
	}
	protection, protectionErr := in.service.property(ctx, "ProtectSystem")
	writable, writableErr := in.service.property(ctx, "ReadWritePaths")
	if err := errors.Join(protectionErr, writableErr); err != nil || protection != "strict" {
		return err
	}
	for path := range strings.FieldsSeq(writable) {
		if strings.HasPrefix(directory+"/", filepath.Clean(strings.TrimLeft(path, "-+"))+"/") {
			return nil
		}
	}
	return fmt.Errorf("the systemd unit does not let the node write to Backup.Directory: add ReadWritePaths=%s in a drop-in, "+
		"as docs/operations/maintenance.md describes", directory)
}

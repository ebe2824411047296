package cluster

import (
	"context"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"slices"
	"time"

	"github.com/spf13/cobra"
	"google.golang.org/protobuf/types/known/durationpb"

	"github.com/honua-io/honua-gitops/cmd/honua/internal/cli"
	"github.com/honua-io/honua-gitops/cmd/honua/internal/server"
	"github.com/honua-io/honua-gitops/cmd/honua/internal/terminal"
	"github.com/honua-io/honua-gitops/fsm"
	"github.com/honua-io/honua-gitops/gitsync"
	"github.com/honua-io/honua-gitops/internal/config"
	"github.com/honua-io/honua-gitops/internal/health"
	"github.com/honua-io/honua-gitops/internal/syntax/tagrange"
	"github.com/honua-io/honua-gitops/internal/view"
	pb "github.com/honua-io/honua-gitops/proto/honua/gitops/v1"
)

// settingsApplied is the answer of `settings apply`.
type settingsApplied struct {
	Applied bool                 `json:"applied"`
	Changes []view.SettingChange `json:"changes"`
	// AppliedIndex is 0 if nothing was applied.
	AppliedIndex uint64 `json:"appliedIndex"`
	// NotApplied has the keys of the file that are not shared settings.
	NotApplied []string `json:"notApplied"`

	confirmsRepository bool
}

type applyFlags struct{ dryRun, exitCode, yes bool }

func newSettingsApplyCommand(s *cli.Session) *cobra.Command {
	var write cli.WriteFlags
	var flags applyFlags
	command := &cobra.Command{
		Use:   "apply FILE",
		Short: "Apply the shared settings of an appsettings.json to all nodes at once",
		Long: `Apply the shared settings of an appsettings.json to all nodes at once: Notifications, and everything under GitOps
except paths and credentials. As on a node, this shell's environment variables override the file. The command shows
each key that changes. In a terminal, it asks before it weakens a control or retires an environment. A retired
environment gets no more deployments, and is served until you run honua environment remove.

Other keys of the file are named, and not applied: honua cluster apply handles all keys.

The change lasts without an update of the nodes' own files. Only a new cluster takes its repository URL from them.`,
		Example: "  honua settings apply prod/settings.json --dry-run --exit-code\n" +
			"  honua settings apply prod/settings.json --reason 'poll every minute'",
		Args: cobra.ExactArgs(1),
		RunE: func(cmd *cobra.Command, args []string) error {
			wanted, err := settingsFromFile(args[0])
			if err != nil {
				return err
			}
			keys, err := keysOfFile(args[0])
			if err != nil {
				return err
			}
			return applySettings(cmd.Context(), s, &pb.ApplySettingsRequest{
				RequestId: write.ID(), Settings: wanted, Reason: write.Reason, Actor: write.Approver,
			}, keys, flags)
		},
	}
	command.Flags().BoolVar(&flags.dryRun, "dry-run", false, "show what would change, and change nothing")
	command.Flags().StringVar(&write.Reason, "reason", "", "why, for the record")
	command.Flags().BoolVar(&flags.exitCode, "exit-code", false, "exit with 2 if something changes")
	command.Flags().BoolVar(&flags.yes, "yes", false, "do not ask")
	write.Register(command.Flags())
	return command
}

// settingsFromFile reads the shared settings from a cluster directory's file, or from a node's.
func settingsFromFile(path string) (*pb.Settings, error) {
	loaded, err := config.LoadShared(path, os.Environ())
	if err != nil {
		return nil, err
	}
	return sharedSettingsOf(loaded)
}

func keysOfFile(path string) (config.Keys, error) {
	content, err := os.ReadFile(path)
	if err != nil {
		return nil, err
	}
	return config.ReadKeys(path, content)
}

// warnOfOtherKeys names the keys of a file that `settings apply` does not apply, and says what does.
func warnOfOtherKeys(s *cli.Session, keys config.Keys) {
	var warnings []string
	if own := keys.Of(config.ClassRestart, config.ClassReload, config.ClassNode); len(own) > 0 {
		warnings = append(warnings, fmt.Sprintf("not shared, and so neither compared nor applied: %s. "+
			"Nodes read these keys from their own files, which honua cluster apply updates", own))
	}
	if unknown := keys.Of(config.ClassUnknown); len(unknown) > 0 {
		warnings = append(warnings, fmt.Sprintf("unknown, and so without effect: %s", unknown))
	}
	s.Warn(warnings)
}

func sharedSettingsOf(loaded *config.Config) (_ *pb.Settings, err error) {
	repository := loaded.GitOps.RepositoryURL
	if repository == "" {
		_, repository, err = gitsync.Place(loaded.GitOps.RepositoryPath, filepath.Join(loaded.Cluster.DataDirectory, "mirror"))
		if err != nil {
			return nil, err
		}
	}
	repository, _, _, err = gitsync.SplitLogin(repository)
	if err != nil { // each node has its own login
		return nil, fmt.Errorf("GitOps.RepositoryUrl: %w", err)
	}
	found, err := server.ClusterSettings(loaded, repository)
	if err != nil {
		return nil, err
	}
	return settingsMessage(found), nil
}

func settingsMessage(v *pb.SettingsValue) *pb.Settings {
	m := &pb.Settings{
		RepositoryUrl: v.GetRepositoryUrl(), PollInterval: fromMilliseconds(v.GetPollIntervalMs()), HistoryLimit: v.GetHistoryLimit(),
		DryRun: v.GetDryRun(), MaxFileBytes: v.GetMaxFileBytes(), MaxBundleBytes: v.GetMaxBundleBytes(), MaxFiles: v.GetMaxFiles(), MaxDataBytes: v.GetMaxDataBytes(),
		Directory: v.GetDirectory(), MaxDataFileBytes: v.GetMaxDataFileBytes(), MaxMirrorBytes: v.GetMaxMirrorBytes(), MaxHistoryBytes: v.GetMaxHistoryBytes(),
		FetchTimeout: fromMilliseconds(v.GetFetchTimeoutMs()), FetchMemoryBytes: v.GetFetchMemoryBytes(), Identities: v.GetIdentities(),
	}
	for _, e := range v.GetEnvironments() {
		branch, tag := tagrange.Split(e.GetBranch())
		own := &pb.EnvironmentSettings{
			Name: e.GetName(), Branch: branch, Tag: tag, PolicyJson: string(e.GetPolicy().GetCanonical()),
			VerificationMode: e.GetVerification().GetMode(), VerifyEveryCommit: e.GetVerification().GetEveryCommit(),
		}
		if own.VerificationMode == "" {
			own.VerificationMode = "none"
		}
		m.Environments = append(m.Environments, own)
	}
	for _, n := range v.GetNotifications() {
		m.Notifications = append(m.Notifications, &pb.NotificationSettings{
			Name: n.GetName(), Type: n.GetType(), Url: n.GetUrl(), Secret: n.GetSecret(), Token: n.GetToken(), Channel: n.GetChannel(),
			Provider: n.GetProvider(), Server: n.GetServer(), Username: n.GetUsername(), From: n.GetFrom(), To: n.GetTo(),
			Environments: n.GetEnvironments(), Events: n.GetEvents(), OnUnknown: n.GetOnUnknown(),
		})
	}
	return m
}

func applySettings(ctx context.Context, s *cli.Session, request *pb.ApplySettingsRequest, keys config.Keys, flags applyFlags) error {
	first, err := s.FirstAttempt(ctx, request.GetRequestId(), "settings.set")
	if err != nil {
		return err
	}
	inForce, err := settingsInForce(ctx, s, pb.Consistency_CONSISTENCY_LINEARIZABLE)
	if err != nil {
		return err
	}
	wanted := comparableTo(inForce, request.GetSettings())
	shown := settingsApplied{NotApplied: keys.Where(func(key config.Key) bool { return key.Class != config.ClassShared }).Names()}
	shown.Changes, err = inForce.Changes(wanted)
	if err != nil {
		return err
	}
	changes := len(shown.Changes) > 0
	if first != nil && !flags.dryRun { // a retry gets its first result, and leaves later changes alone
		changes = true
		shown.Changes = shown.Changes[:0]
	}
	shown.confirmsRepository = !changes && !flags.dryRun && repositoryUnconfirmed(ctx, s)
	if shown.confirmsRepository || (changes && !flags.dryRun) {
		if s.Interactive && !flags.yes && first == nil {
			if err := confirmSettings(s, shown.Changes, losses(inForce.GitOps, wanted.GitOps, time.Now())); err != nil {
				return err
			}
		}
		answer, err := pb.NewSettingsServiceClient(s).ApplySettings(ctx, request)
		if err != nil {
			return err
		}
		shown.Applied = true
		shown.AppliedIndex = answer.GetAppliedIndex()
	}
	if err := s.Print(shown, func(w io.Writer) error { return settingsText(w, shown) }); err != nil {
		return err
	}
	warnOfOtherKeys(s, keys)
	if flags.exitCode && changes {
		return cli.ErrPending
	}
	return nil
}

// comparableTo converts the settings of a file for a comparison with those in effect.
func comparableTo(inForce view.Settings, file *pb.Settings) view.Settings {
	settings := view.NewSettings(file)
	if limit := &settings.GitOps.Limits.MaxDataBytes; *limit == 0 && inForce.GitOps.Limits.MaxDataBytes == fsm.InitialMaxDataBytes {
		*limit = fsm.InitialMaxDataBytes // the cluster has stored the default
	}
	return settings
}

// repositoryUnconfirmed reports whether a restored cluster waits for the choice of a repository. Applying unchanged
// settings chooses the one in effect.
func repositoryUnconfirmed(ctx context.Context, s *cli.Session) bool {
	status, _ := cli.GetStatus(ctx, s, cli.ReadFlags{}) // after an error, the entry stays in the status
	return reportsOtherRepository(status)
}

func reportsOtherRepository(status *pb.GetStatusResponse) bool {
	return slices.ContainsFunc(status.GetAttention().GetEntries(), func(e *pb.AttentionEntry) bool {
		return e.GetCode() == health.RepositoryDiffers.Code
	})
}

func settingsText(w io.Writer, shown settingsApplied) error {
	if len(shown.Changes) == 0 {
		verdict := "nothing changes: the shared settings are in effect"
		if shown.confirmsRepository {
			verdict += ", and their repository is now confirmed"
		} else if shown.Applied {
			verdict = "an earlier attempt of this request has applied the settings"
		}
		_, err := fmt.Fprintln(w, verdict)
		return err
	}
	if err := changeTable(w, shown.Changes); err != nil {
		return err
	}
	verdict := "nothing was changed: --dry-run"
	if shown.Applied {
		verdict = fmt.Sprintf("the shared settings are in effect at index %d", shown.AppliedIndex)
	}
	_, err := fmt.Fprintln(w, verdict)
	return err
}

func changeTable(w io.Writer, changes []view.SettingChange) error {
	t := cli.NewTable(w, "KEY", "IN EFFECT", "IN THE FILE")
	for _, change := range changes {
		t.Row(terminal.Sanitize(change.Key), terminal.Sanitize(change.Before), terminal.Sanitize(change.After))
	}
	return t.Flush()
}

func fromMilliseconds(ms int64) *durationpb.Duration {
	return durationpb.New(time.Duration(ms) * time.Millisecond)
}

package recovery

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net/http"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/honua-io/honua-gitops/test/lib/harness"
	"github.com/honua-io/honua-gitops/test/lib/pages"
	"github.com/honua-io/honua-gitops/test/lib/s3server"
	"github.com/honua-io/honua-gitops/test/lib/wait"
)

// holdParts makes a store hang on each part, until the client is gone or release is called. The channel gets the path of the first.
func holdParts(store *s3server.Server) (first <-chan string, release func()) {
	held := make(chan string, 1)
	released := make(chan struct{})
	store.SetFault(func(_ http.ResponseWriter, r *http.Request) bool {
		if !s3server.IsPart(r) {
			return false
		}
		content, _ := io.ReadAll(r.Body) // only then does the server notice that the client is gone
		r.Body = io.NopCloser(bytes.NewReader(content))
		select {
		case held <- r.URL.Path:
		default:
		}
		select {
		case <-r.Context().Done():
			return true
		case <-released:
			return false
		}
	})
	return held, func() { close(released) }
}

type listedBackup struct{ File, ClusterID string }

func listBucket(t *testing.T, shell *pages.Shell) []listedBackup {
	t.Helper()
	var list struct{ Backups []listedBackup }
	if err := json.Unmarshal([]byte(expectShell(t, shell, "honua cluster snapshot list s3://gis-backups/prod -o json", 0)), &list); err != nil {
		t.Fatal(err)
	}
	return list.Backups
}

// The leader is killed during an upload, and later all machines are lost. The bucket alone brings back the data and the decisions.
func TestClusterIsRebuiltFromItsBucket(t *testing.T) {
	t.Parallel()
	store := s3server.New(t)
	upload := func(_ *harness.Node, settings harness.Section) {
		settings["Backup"] = harness.Section{"Interval": "1s", "Keep": 2, "S3": store.Settings("prod")}
	}
	c := harness.Start(t, harness.Options{Adjust: upload})
	shell := backupShell(t, c, store, nil)
	held, release := holdParts(store)
	cut := wait.Receive(t, held)
	for _, city := range []string{"Aosta", "Bari"} { // while the upload hangs
		commit, _ := commitCity(c.Repo, city)
		c.AwaitServed(development, commit)
	}
	c.CLI("deployment", "rollback", "-e", development, "--reason", "the wrong town").Expect(t, 0)
	uploader := c.Node(strings.Split(cut, "_")[3])
	uploader.Kill()
	awaitStatus(t, c, "scheduled backups do not reach s3://gis-backups/prod/: the backup that "+uploader.ID+" began at", "was interrupted")
	release()
	harness.Eventually(t, harness.StartWithin, func() error {
		backups := listBucket(t, shell)
		if len(backups) != 2 || strings.Contains(fmt.Sprint(backups, store.Unfinished(t, "prod")), "_"+uploader.ID+"_") {
			return fmt.Errorf("the bucket has %v, and %q are unfinished", backups, store.Unfinished(t, "prod"))
		}
		return nil
	})
	for _, n := range c.Others(uploader) {
		n.Kill()
	}

	lost := listBucket(t, shell)
	rebuilt := harness.Start(t, harness.Options{Nodes: 1, PollSeconds: 3600, Adjust: upload})
	rebuilt.Repo.Hide()
	shell = backupShell(t, rebuilt, store, nil)
	expectShell(t, shell, "honua cluster snapshot restore "+lost[0].File+" --reason lost --force --yes; honua environment resume --all", 0)
	harness.Eventually(t, harness.DeployWithin, func() error { return showsCity(t, rebuilt.Nodes[0], "Aosta") })
	expectShell(t, shell, "honua deployment list", 0, "RolledBack")
	harness.Eventually(t, harness.StartWithin, func() error {
		if backups := listBucket(t, shell); len(backups) != len(lost)+2 {
			return fmt.Errorf("the bucket has %v, and the lost cluster had %v", backups, lost)
		}
		return nil
	})
}

func TestFailingUploadIsShownWithoutItsKeys(t *testing.T) {
	t.Parallel()
	store := s3server.New(t)
	const wrongKey = "AKIACANARYREVOKED"
	keyFile := filepath.Join(t.TempDir(), "key")
	setKey := func(key string) {
		if err := os.WriteFile(keyFile, []byte(key+"\n"), 0o600); err != nil {
			t.Fatal(err)
		}
	}
	setKey(wrongKey)
	c := harness.Start(t, harness.Options{Nodes: 1, Adjust: func(n *harness.Node, settings harness.Section) {
		bucket := store.Settings("prod")
		bucket["AccessKey"] = "${file:" + keyFile + "}"
		settings["Backup"] = harness.Section{"Directory": filepath.Join(n.Dir, "backups"), "Interval": "1s", "S3": bucket}
	}})
	n := c.Nodes[0]
	shell := backupShell(t, c, store, nil)
	const noBackup = "honua_backup_last_success_timestamp_seconds 0\n"
	metrics := func() string {
		r, err := n.Get(t.Context(), "/metrics")
		if err != nil {
			t.Fatal(err)
		}
		return string(r.Body)
	}
	shown := awaitStatus(t, c, "scheduled backups do not reach s3://gis-backups/prod/", "InvalidAccessKeyId")
	awaitBackupAfter(t, filepath.Join(n.Dir, "backups"), time.Now())
	if !strings.Contains(metrics(), noBackup) {
		t.Error("the backup in the directory hides that the bucket has none")
	}
	shown += expectShell(t, shell, "honua config check "+n.SettingsFile(), 1, "cannot take backups", "InvalidAccessKeyId")
	shown += expectShell(t, shell, fmt.Sprintf("honua debug bundle - --config %s --log %s | tar -xzO", n.SettingsFile(), n.LogFile()), 0, "InvalidAccessKeyId")

	store.SetFault(func(w http.ResponseWriter, r *http.Request) bool {
		if s3server.IsPart(r) {
			s3server.Refuse(w, http.StatusInsufficientStorage, "XMinioStorageFull", "The store is full.")
		}
		return s3server.IsPart(r)
	})
	setKey(s3server.AccessKey)
	shown += awaitStatus(t, c, "The store is full", "there is none yet")
	c.AwaitServed(development, c.Repo.SetTitle(development, "Deployed all the same"))

	store.SetFault(nil)
	harness.Eventually(t, harness.StartWithin, func() error {
		if r := c.CLI("status", "--exit-code"); r.Code != 0 || strings.Contains(metrics(), noBackup) {
			return errors.New(r.Out)
		}
		return nil
	})
	held, _ := holdParts(store)
	wait.Receive(t, held)
	n.Stop() // it fails the test if the node has to be killed
	for _, key := range []string{wrongKey, s3server.AccessKey, s3server.SecretKey} {
		if strings.Contains(shown+n.Log(), key) {
			t.Errorf("%s was shown", key)
		}
	}
}

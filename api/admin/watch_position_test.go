package admin

import (
	"bytes"
	"slices"
	"strings"
	"testing"

	"google.golang.org/grpc/codes"

	"github.com/honua-io/honua-gitops/api/admin/admintest"
	"github.com/honua-io/honua-gitops/fsm"
	"github.com/honua-io/honua-gitops/fsm/versioncodec"
	"github.com/honua-io/honua-gitops/internal/config/sharedsettings"
	pb "github.com/honua-io/honua-gitops/proto/honua/gitops/v1"
)

func TestResumeTokenContinuesWithTheNextEvent(t *testing.T) {
	a := serve(t)
	a.node.Create("production", "rivers")
	a.node.Create("production", "lakes") // one entry with several events
	want, last := deploymentEvents(a.node.Store().State(), 1)
	messages := collect(t, a, &pb.WatchDeploymentsRequest{AfterIndex: 1}, last)
	for i, m := range messages[:len(want)-1] {
		rest := collect(t, a, &pb.WatchDeploymentsRequest{AfterIndex: m.GetIndex(), ResumeToken: m.GetResumeToken()}, last)
		if got := sequencesOf(rest); !slices.Equal(got, want[i+1:]) {
			t.Errorf("after event %d come %v, want %v", want[i], got, want[i+1:])
		}
	}
}

// Both clusters have the same id and the same first entries, as after a recovery that lost the latest ones.
func TestWatchRefusesTheTokenOfAnotherHistory(t *testing.T) {
	lost := serve(t)
	lost.node.Create("production", "rivers")
	seen := collect(t, lost, &pb.WatchDeploymentsRequest{}, 1)[0]
	recovered := serve(t)
	recovered.node.Deploy("roads")
	deployments, err := recovered.deployments.WatchDeployments(t.Context(),
		&pb.WatchDeploymentsRequest{AfterIndex: seen.GetIndex(), ResumeToken: seen.GetResumeToken()})
	if err == nil {
		_, err = deployments.Recv()
	}
	wantCode(t, err, codes.OutOfRange, "HISTORY_CHANGED")
	for token, want := range map[string]codes.Code{seen.GetResumeToken(): codes.OutOfRange, "17": codes.InvalidArgument} {
		environments, err := recovered.environments.WatchEnvironments(t.Context(), &pb.WatchEnvironmentsRequest{ResumeToken: token})
		if err == nil {
			_, err = environments.Recv()
		}
		if got := clientErrorOf(t, err).code; got != want {
			t.Errorf("token %q: %v", token, err)
		}
	}
}

// A restore into a new cluster replaces its audit log. The restored records have the old cluster's Raft indexes.
func TestWatchFailsAcrossARestoreIntoANewCluster(t *testing.T) {
	old := admintest.New(t)
	old.Deploy("roads")
	old.Deploy("hills")
	var backup bytes.Buffer
	if err := fsm.WriteSnapshot(&backup, old.Store().State()); err != nil {
		t.Fatal(err)
	}
	node := admintest.New(t)
	node.Create("production", "rivers")
	before := newestPosition(node.Store().State())
	digest := versioncodec.Digest(backup.Bytes())
	node.Call(&pb.Payload{Command: &pb.Payload_StoreBackup{StoreBackup: &pb.StoreBackup{UploadId: "u", Digest: digest, Total: 1, Data: backup.Bytes()}}})
	node.Call(&pb.Payload{Command: &pb.Payload_RestoreBackup{RestoreBackup: &pb.RestoreBackup{UploadId: "u", Digest: digest, Reason: "lost"}}})

	w := &deploymentWatch{at: before}
	wantCode(t, w.advance(node.Store().State()), codes.OutOfRange, "HISTORY_CHANGED")
	wantCode(t, w.begin(node.Store().State(), before.index), codes.OutOfRange, "TOKEN_TOO_OLD")
}

func TestWatchReplaysTheEventsOfDeletedDeployments(t *testing.T) {
	a := serve(t)
	settings := sharedsettings.ValueOf(a.node.Store().State().Settings())
	settings.HistoryLimit = 3
	a.node.Call(&pb.Payload{Command: &pb.Payload_SetSettings{SetSettings: &pb.SetSettings{Settings: settings}}})
	var want []uint64
	var last uint64
	for word := range strings.SplitSeq("abcdefghijklmn", "") {
		a.node.Deploy(word)
		var events []uint64
		events, last = deploymentEvents(a.node.Store().State(), last)
		want = append(want, events...)
	}
	messages := collect(t, a, &pb.WatchDeploymentsRequest{AfterIndex: 1}, last)
	if got := sequencesOf(messages); !slices.Equal(got, want) || messages[0].GetDeployment() != nil {
		t.Errorf("events %v, want %v; the first has the deployment %v", got, want, messages[0].GetDeployment())
	}
}

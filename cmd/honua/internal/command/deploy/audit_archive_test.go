package deploy

import (
	"context"
	"encoding/json"
	"fmt"
	"io"
	"net"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"testing"

	"google.golang.org/grpc"

	"github.com/honua-io/honua-gitops/api/admin"
	"github.com/honua-io/honua-gitops/api/admin/admintest"
	"github.com/honua-io/honua-gitops/cmd/honua/internal/auditlog"
	"github.com/honua-io/honua-gitops/cmd/honua/internal/cli"
	"github.com/honua-io/honua-gitops/internal/network/connection"
	"github.com/honua-io/honua-gitops/internal/view"
	pb "github.com/honua-io/honua-gitops/proto/honua/gitops/v1"
	"github.com/honua-io/honua-gitops/test/lib/wait"
)

// The audit log of these tests has the records up to newestRecord, and the state retains those from oldestRetained on.
const (
	oldestRetained = 10
	newestRecord   = 14
)

// auditNode is a node with a short audit log, which it lists two records at a time.
type auditNode struct {
	pb.UnimplementedAuditServiceServer
	pb.UnimplementedClusterServiceServer

	log []*pb.AuditRecord
	// archive has segments, such as "1-3 7-9".
	archive string
	status  *pb.GetStatusResponse
}

func (n *auditNode) hashBefore(sequence uint64) string {
	if sequence == 1 {
		return ""
	}
	return n.log[sequence-2].GetHash()
}

func (n *auditNode) GetStatus(context.Context, *pb.GetStatusRequest) (*pb.GetStatusResponse, error) {
	return n.status, nil
}

func (n *auditNode) VerifyAuditChain(context.Context, *pb.VerifyAuditChainRequest) (*pb.VerifyAuditChainResponse, error) {
	return &pb.VerifyAuditChainResponse{FirstSequence: oldestRetained, Records: newestRecord - oldestRetained + 1}, nil
}

func (n *auditNode) ListAuditRecords(_ context.Context, r *pb.ListAuditRecordsRequest) (*pb.ListAuditRecordsResponse, error) {
	if !r.GetAscending() {
		return &pb.ListAuditRecordsResponse{Records: n.log[newestRecord-1:]}, nil
	}
	token, _ := strconv.ParseUint(r.GetPageToken(), 10, 64) // 0 for the first page
	after := max(r.GetAfterSequence(), token, oldestRetained-1)
	last := min(after+2, newestRecord)
	page := &pb.ListAuditRecordsResponse{Records: n.log[after:last], PreviousHash: n.hashBefore(after + 1)}
	if last < newestRecord {
		page.NextPageToken = fmt.Sprint(last)
	}
	return page, nil
}

func (n *auditNode) ListArchivedAuditRecords(_ context.Context, r *pb.ListArchivedAuditRecordsRequest) (*auditSegment, error) {
	for segment := range strings.FieldsSeq(n.archive) {
		var first, last uint64
		if _, err := fmt.Sscanf(segment, "%d-%d", &first, &last); err != nil {
			return nil, err
		}
		if last > r.GetAfterSequence() {
			first = max(first, r.GetAfterSequence()+1)
			return &auditSegment{
				Records: n.log[first-1 : last], FirstSequence: first, LastSequence: last, PreviousHash: n.hashBefore(first),
			}, nil
		}
	}
	return &auditSegment{}, nil
}

func shortAuditLog(t *testing.T) []*pb.AuditRecord {
	cluster := admintest.New(t)
	cluster.FillAudit(newestRecord)
	return admin.AuditSegment(cluster.Store().State(), 0).GetRecords()[:newestRecord]
}

// serveAudit starts one node for each entry of archives, a list separated by "|". It returns a session with the first node.
func serveAudit(t *testing.T, log []*pb.AuditRecord, archives string) *cli.Session {
	t.Helper()
	status := &pb.GetStatusResponse{}
	for archive := range strings.SplitSeq(archives, "|") {
		listener, err := net.Listen("tcp", "127.0.0.1:0")
		if err != nil {
			t.Fatal(err)
		}
		address := listener.Addr().String()
		status.Servers = append(status.Servers, &pb.Server{Id: address, GrpcAddress: address})
		node := &auditNode{log: log, archive: archive, status: status}
		server := grpc.NewServer()
		pb.RegisterAuditServiceServer(server, node)
		pb.RegisterClusterServiceServer(server, node)
		served := make(chan error, 1)
		go func() { served <- server.Serve(listener) }()
		t.Cleanup(func() {
			server.Stop()
			_ = wait.Receive(t, served) // it may have stopped before it served
		})
	}
	s := cli.NewSession(strings.NewReader(""), io.Discard, io.Discard, func(string) string { return "" })
	s.UseTarget(connection.Target{Addresses: []string{status.GetServers()[0].GetGrpcAddress()}})
	t.Cleanup(s.Close)
	return s
}

// runsOf lists the runs of consecutive records in an export, such as "1-3 7-14". Each must be a chain of its own.
func runsOf(t *testing.T, export string) string {
	t.Helper()
	var runs []string
	var last uint64
	for line := range strings.Lines(export) {
		var record struct{ Sequence uint64 }
		if err := json.Unmarshal([]byte(line), &record); err != nil {
			t.Fatal(err)
		}
		if last == 0 || record.Sequence != last+1 {
			runs = append(runs, "")
		}
		runs[len(runs)-1] += line
		last = record.Sequence
	}
	for i, run := range runs {
		chain, err := auditlog.Verify(strings.NewReader(run))
		if err != nil || chain.Anchor == "" {
			t.Errorf("the records from %d on cannot be verified: %v", chain.First, err)
		}
		runs[i] = fmt.Sprintf("%d-%d", chain.First, chain.Last)
	}
	return strings.Join(runs, " ")
}

func exportAfter(t *testing.T, s *cli.Session, after uint64) (string, error) {
	var out strings.Builder
	s.Out = &out
	err := exportAudit(t.Context(), s, &pb.ListAuditRecordsRequest{AfterSequence: after})
	return out.String(), err
}

// I16
func TestExportAndVerificationMergeTheArchivesOfAllNodes(t *testing.T) {
	log := shortAuditLog(t)
	for _, test := range []struct {
		archives, runs, gaps string
		records              uint64
	}{
		{"1-3 4-9", "1-14", "[]", 14},
		{"1-5 6-12", "1-14", "[]", 14},
		{"1-3 7-9|2-8", "1-14", "[]", 14},
		{"|7-9|1-4|3-7", "1-14", "[]", 14},
		{"1-8", "1-8 10-14", "[{9 9}]", 13},
		{"2-9", "2-14", "[{1 1}]", 13},
		{"9-12", "9-14", "[{1 8}]", 6},
		{"10-12|11-12", "10-14", "[{1 9}]", 5},
		{"1-9 11-12", "1-14", "[]", 14},
		{"1-2 8-8|6-6|4-4", "1-2 4-4 6-6 8-8 10-14", "[{3 3} {5 5} {7 7} {9 9}]", 10},
	} {
		s := serveAudit(t, log, test.archives)
		export, err := exportAfter(t, s, 0)
		if got := runsOf(t, export); got != test.runs || err != nil {
			t.Errorf("%s: exported %s, %v; want %s", test.archives, got, err, test.runs)
		}
		chain, err := withArchivedRecords(t.Context(), s, view.AuditChain{
			Intact: true, FirstSequence: oldestRetained, Records: 5, AnchorHash: log[oldestRetained-2].GetHash(),
		})
		startsAlike := strings.HasPrefix(test.runs, fmt.Sprint(chain.FirstSequence, "-"))
		if err != nil || !chain.Intact || !startsAlike || fmt.Sprint(chain.Gaps) != test.gaps || chain.Records != test.records {
			t.Errorf("%s: verified %+v, %v; want %d records with the gaps %s", test.archives, chain, err, test.records, test.gaps)
		}
	}
}

// I16
func TestExportContinuesAfterEveryRecordUnlessAGapFollows(t *testing.T) {
	log := shortAuditLog(t)
	whole, err := exportAfter(t, serveAudit(t, log, "1-9"), 0)
	if err != nil {
		t.Fatal(err)
	}
	lines := slices.Collect(strings.Lines(whole))
	// The values are the newest record that no node has.
	for archives, missing := range map[string]int{"1-3 7-11|2-8": 0, "1-3|6-9": 5, "": 9} {
		s := serveAudit(t, log, archives)
		for known := 1; known <= newestRecord; known++ {
			continues := known >= missing
			want := ""
			if known < newestRecord {
				want = fmt.Sprintf("%d-%d", known+1, newestRecord)
			}
			export, err := exportAfter(t, s, uint64(known))
			if got := runsOf(t, export); (err == nil) != continues || (continues && got != want) {
				t.Errorf("%s, after %d: exported %q, %v", archives, known, got, err)
			}

			var appended strings.Builder
			last := auditlog.Record{Sequence: uint64(known), Hash: log[known-1].GetHash()}
			err = writeAuditAfter(t.Context(), s, &appended, last, pb.Consistency_CONSISTENCY_LINEARIZABLE)
			if (err == nil) != continues || (continues && appended.String() != strings.Join(lines[known:], "")) {
				t.Errorf("%s, after %d: appended %q, %v", archives, known, appended.String(), err)
			}
		}
		if _, err := exportAfter(t, s, newestRecord+1); err == nil {
			t.Errorf("%s: an export continues after a record that the log lacks", archives)
		}
	}
}

func TestNewFileStartsAfterTheLastGapAndSurvivesACutOffLine(t *testing.T) {
	log := shortAuditLog(t)
	for archives, want := range map[string]string{"1-12": "1-14", "1-2 4-5|7-9": "7-14", "1-8": "10-14"} {
		s := serveAudit(t, log, archives)
		path := filepath.Join(t.TempDir(), "audit.jsonl")
		for _, cut := range []int{0, 1, 20, 0} { // bytes that the file loses after each run
			if err := appendAudit(t.Context(), s, path, pb.Consistency_CONSISTENCY_LINEARIZABLE); err != nil {
				t.Fatal(err)
			}
			content, err := os.ReadFile(path)
			if got := runsOf(t, string(content)); got != want || err != nil {
				t.Fatalf("%s: the file has %s, %v; want %s", archives, got, err, want)
			}
			if err := os.Truncate(path, int64(len(content)-cut)); err != nil {
				t.Fatal(err)
			}
		}
	}
}

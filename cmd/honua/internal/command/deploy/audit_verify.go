package deploy

import (
	"context"
	"fmt"
	"io"

	"github.com/spf13/cobra"

	"github.com/honua-io/honua-gitops/cmd/honua/internal/auditlog"
	"github.com/honua-io/honua-gitops/cmd/honua/internal/cli"
	"github.com/honua-io/honua-gitops/internal/view"
	pb "github.com/honua-io/honua-gitops/proto/honua/gitops/v1"
)

func newAuditVerifyCommand(s *cli.Session) *cobra.Command {
	return &cobra.Command{
		Use:   "verify [FILE]",
		Short: "Verify that no audit record was changed, removed or inserted",
		Long: `Verify the hash chain of the cluster's audit log, including the records that the nodes have archived, and name the
records that no node has. With FILE, verify an export instead, which needs no cluster. Records that were removed from
the end of a file cannot be detected.`,
		Example: "  honua audit verify\n  honua audit verify audit.jsonl",
		Args:    cobra.MaximumNArgs(1),
		RunE: func(cmd *cobra.Command, args []string) error {
			if len(args) == 1 {
				return verifyAuditFile(s, args[0])
			}
			answer, err := pb.NewAuditServiceClient(s).VerifyAuditChain(cmd.Context(), &pb.VerifyAuditChainRequest{})
			if err != nil {
				return err
			}
			chain, err := withArchivedRecords(cmd.Context(), s, view.NewAuditChain(answer))
			if err != nil {
				return err
			}
			return printChain(s, chain)
		},
	}
}

// withArchivedRecords extends a node's verdict on the retained records to the archived ones before them.
func withArchivedRecords(ctx context.Context, s *cli.Session, retained view.AuditChain) (view.AuditChain, error) {
	archives := &auditArchives{session: s}
	defer archives.close()
	check := archiveCheck{result: retained, retained: retained.FirstSequence}
	for segment, err := range archives.segments(ctx, "", 0, check.retained) {
		if err != nil {
			return retained, err
		}
		if uint64(len(segment.GetRecords())) <= segment.GetLastSequence()-segment.GetFirstSequence() {
			s.Warn([]string{"the archived records were not verified, because that needs the role viewer in every environment"})
			return retained, nil
		}
		if !check.add(segment) {
			break
		}
	}
	return check.finish(retained.AnchorHash), nil
}

// archiveCheck verifies archived records, the oldest first.
type archiveCheck struct {
	result view.AuditChain
	// retained is the oldest record of the state, where the check ends.
	retained uint64
	// run has the records since the newest gap.
	run    auditlog.Chain
	broken bool
}

// add verifies a segment, and reports whether further ones are needed.
func (c *archiveCheck) add(segment *auditSegment) bool {
	first := segment.GetFirstSequence()
	if first < c.result.FirstSequence {
		c.result.FirstSequence = first
		c.result.AnchorHash = segment.GetPreviousHash()
	}
	if first > c.run.Last+1 {
		c.result.Gaps = append(c.result.Gaps, view.AuditGap{From: c.run.Last + 1, To: first - 1})
		c.run = auditlog.Chain{}
	}
	for record := range exportedRecords(segment.GetRecords(), segment.GetPreviousHash()) {
		if record.Sequence >= c.retained {
			return false
		}
		if c.run.Add(record.forChain()) != nil {
			c.breakAt(record.Sequence)
			return false
		}
		c.result.Records++
	}
	return c.run.Last+1 < c.retained
}

// finish checks that the archived records lead to the hash with which the retained ones start.
func (c *archiveCheck) finish(anchor string) view.AuditChain {
	switch {
	case c.broken:
	case c.run.Last+1 < c.retained:
		c.result.Gaps = append(c.result.Gaps, view.AuditGap{From: c.run.Last + 1, To: c.retained - 1})
	case c.run.Last > 0 && c.run.Head != anchor:
		c.breakAt(c.run.Last)
	}
	return c.result
}

func (c *archiveCheck) breakAt(sequence uint64) {
	c.broken = true
	c.result.Intact = false
	c.result.BrokenAt = sequence
}

func printChain(s *cli.Session, chain view.AuditChain) error {
	err := s.Print(chain, func(w io.Writer) error {
		for _, gap := range chain.Gaps {
			fmt.Fprintf(w, "The records %d to %d are missing: no node has them.\n", gap.From, gap.To)
		}
		if !chain.Intact {
			_, err := fmt.Fprintf(w, "The chain is broken at record %d of %d.\n", chain.BrokenAt, chain.Records)
			return err
		}
		_, err := fmt.Fprintf(w, "The chain is intact: %d records from %d on, head %s\n", chain.Records, chain.FirstSequence, chain.HeadHash)
		return err
	})
	if err == nil && !chain.Intact {
		return cli.ErrReported
	}
	return err
}

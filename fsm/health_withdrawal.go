package fsm

import "github.com/honua-io/honua-gitops/fsm/format"

// noteWithdrawal records that this entry takes something back from readers. A node that misses it loses its readers (I23).
func (c *change) noteWithdrawal() {
	if c.meta.Format >= format.WithdrawalIndex {
		c.meta.LastWithdrawal = c.entry.Index
	}
}

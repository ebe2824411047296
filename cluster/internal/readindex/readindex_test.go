package readindex

import (
	"errors"
	"testing"

	"github.com/hashicorp/raft"
)

// kinds is a log that only has the types of its entries, beginning with index 1.
type kinds []raft.LogType

const gap raft.LogType = 255

func (k kinds) GetLog(index uint64, log *raft.Log) error {
	if index == 0 || index > uint64(len(k)) || k[index-1] == gap {
		return raft.ErrLogNotFound
	}
	log.Type = k[index-1]
	return nil
}

func TestScanFindsTheNewestCommittedCommand(t *testing.T) {
	const (
		command = raft.LogCommand
		other   = raft.LogNoop
	)
	for _, test := range []struct {
		name            string
		log             kinds
		applied, commit uint64
		want            uint64
	}{
		{"a command is the last", kinds{other, command}, 0, 2, 2},
		{"raft's own follow", kinds{other, command, other, other}, 0, 4, 2},
		{"all are applied", kinds{other, command, command, other}, 3, 4, 3},
		{"no command at all", kinds{other, other}, 0, 2, 0},
		{"compacted before it was looked at", kinds{gap, gap, gap, other}, 3, 4, 3},
		{"not all is committed", kinds{command, command, command}, 0, 2, 2},
	} {
		var scan commandScan
		for pass := range 2 { // the second pass uses remembered results
			got, err := scan.last(test.log, test.applied, test.commit)
			if err != nil || got != test.want {
				t.Errorf("%s, pass %d: %d, %v; want %d", test.name, pass, got, err, test.want)
			}
		}
	}
}
func (kinds) FirstIndex() (uint64, error)      { return 1, nil }
func (k kinds) LastIndex() (uint64, error)     { return uint64(len(k)), nil }
func (kinds) StoreLog(*raft.Log) error         { return errors.ErrUnsupported }
func (kinds) StoreLogs([]*raft.Log) error      { return errors.ErrUnsupported }
func (kinds) DeleteRange(uint64, uint64) error { return errors.ErrUnsupported }

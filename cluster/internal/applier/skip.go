package applier

import (
	"crypto/sha256"
	"encoding/hex"
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"strconv"
	"strings"

	"github.com/hashicorp/raft"

	"github.com/honua-io/honua-gitops/cluster/internal/failure"
	"github.com/honua-io/honua-gitops/fsm"
	"github.com/honua-io/honua-gitops/internal/platform/durable"
)

const skipFile = "skip.json"

// errSkip says that an entry to skip is not given as INDEX:SHA256.
var errSkip = errors.New("the entry to skip is not INDEX:SHA256, as the node that halted names it")

// skips has the entries that operators decided to skip: the hexadecimal SHA-256
// of each, by index. All nodes have to skip the same entries.
type skips map[uint64]string

// entryDigest returns the hash by which an operator names an entry.
func entryDigest(data []byte) string {
	sum := sha256.Sum256(data)
	return hex.EncodeToString(sum[:])
}

// LoadSkips reads the entries to skip from a data directory. It must be called before Raft starts.
func (a *Applier) LoadSkips(directory string) (err error) {
	a.skips, err = readSkips(directory)
	return err
}

func readSkips(directory string) (skips, error) {
	path := filepath.Join(directory, skipFile)
	content, err := os.ReadFile(path)
	if errors.Is(err, fs.ErrNotExist) {
		return nil, nil
	}
	if err != nil {
		return nil, fmt.Errorf("%w: %w", failure.ErrDataDirectory, err)
	}
	s := skips{}
	if err := json.Unmarshal(content, &s); err != nil {
		return nil, fmt.Errorf("%w: %s is damaged: %w: delete it; a node that then halts at an entry names what to skip, as it did before", failure.ErrDataDirectory, path, err)
	}
	return s, nil
}

// Skip makes the node of a data directory skip one entry of its log, given as
// INDEX:SHA256. The node must not run. Do the same on every node.
func Skip(directory, entry string) error {
	index, digest, err := parseSkip(entry)
	if err != nil {
		return err
	}
	s, err := readSkips(directory)
	if err != nil {
		return err
	}
	if s == nil {
		s = skips{}
	}
	s[index] = digest
	content, err := json.MarshalIndent(s, "", "  ")
	if err != nil {
		return err
	}
	return durable.WriteFile(filepath.Join(directory, skipFile), append(content, '\n'))
}

func parseSkip(entry string) (uint64, string, error) {
	number, digest, found := strings.Cut(entry, ":")
	index, err := strconv.ParseUint(number, 10, 64)
	raw, hexErr := hex.DecodeString(digest)
	if !found || err != nil || index == 0 || hexErr != nil || len(raw) != sha256.Size {
		return 0, "", fmt.Errorf("%w: %q", errSkip, entry)
	}
	return index, strings.ToLower(digest), nil
}

// skipped returns the result of an entry that an operator had skipped; ok is false for others.
func (s skips) skipped(log *raft.Log) (result fsm.Result, ok bool) {
	if digest := s[log.Index]; digest == "" || digest != entryDigest(log.Data) {
		return fsm.Result{}, false
	}
	return fsm.Result{Index: log.Index, Refusal: &fsm.Refusal{
		Class: fsm.ClassPrecondition, Reason: fsm.CodeSkipped, Message: "an operator had this entry skipped",
	}}, true
}

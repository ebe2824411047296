package fsm

import (
	"github.com/honua-io/honua-gitops/fsm/format"
	pb "github.com/honua-io/honua-gitops/proto/honua/gitops/v1"
)

// HeadKey identifies the head on record: by its version, or by its commit if it has none.
func (s *State) HeadKey(env *Environment) string {
	if s.Version(env.LatestDigest) == nil {
		return holdDigest(env.LatestCommit, "", "")
	}
	return env.LatestDigest
}

// NewestRead returns the newest head whose files the cluster has read, and the digest of its version. The state lacks that
// version if the head is invalid.
func (e *Environment) NewestRead() (commit, digest string) {
	returned := e.Head == e.LatestCommit && e.Head != e.ReadCommit // a poll that finds what is on record has no finding
	if e.ReadCommit == "" || returned {
		return e.LatestCommit, e.LatestDigest
	}
	return e.ReadCommit, e.ReadDigest
}

// noteHeadRead records that a head was read. Its deployment is recorded before its poll, so the poll of an earlier head may still
// follow. That does not replace the branch's head.
func (c *change) noteHeadRead(env *Environment, commit, digest string) {
	overtaken := env.ReadCommit == env.Head && commit != env.Head && env.Head != ""
	if c.meta.Format >= format.Reviews && !overtaken {
		env.ReadCommit = commit
		env.ReadDigest = digest
	}
}

// compareHead records which layers stay private for the head (I40).
func (c *change) compareHead(command *pb.CompareHead) (Result, error) {
	env, err := c.fenced(command.GetEnvironment(), command.GetExpectedSequence())
	if err != nil {
		return Result{}, err
	}
	if !command.GetInvalid() {
		c.setHiddenLayers(env, union(command.GetHiddenLayers()))
	}
	if c.holdsLayers() {
		if err := c.compareHoldsWithHead(env, command); err != nil {
			return Result{}, err
		}
	}
	env.ComparedHead = command.GetHead()
	c.touch(env)
	return result(env, ""), nil
}

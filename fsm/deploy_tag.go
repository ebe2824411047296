package fsm

import "github.com/honua-io/honua-gitops/fsm/format"

// observeTag notes which tag a poll found, and whether the tag has moved.
func (c *change) observeTag(env *Environment, tag, commit string) {
	switch {
	case c.meta.Format < format.Tags || tag == "":
		env.LatestTag = ""
		env.TaggedCommit = ""
	case tag != env.LatestTag:
		env.LatestTag = tag
		env.TaggedCommit = commit
	case commit != env.TaggedCommit:
		env.TaggedCommit = ""
	}
}

// recordTag gives a deployment its tag. People expect a tag to stay, so one that has moved counts as a rewritten branch,
// even if it has moved forwards (I13).
func (c *change) recordTag(env *Environment, d *Deployment, tag string) {
	if c.meta.Format < format.Tags {
		return
	}
	d.Tag = tag
	if tag == "" || env.Active == nil {
		return
	}
	active := c.deployments.get(env.Active.DeploymentID)
	latestTagMoved := tag == env.LatestTag && d.Commit != env.TaggedCommit
	activeTagMoved := active != nil && tag == active.Tag && d.Commit != active.Commit
	d.Rewritten = d.Rewritten || latestTagMoved || activeTagMoved
}

func taggedOrigin(d *Deployment) string {
	if d.Rewritten {
		return "tag " + d.Tag + " was moved, or its commit " + d.Commit + " does not follow the deployed " + d.PreviousCommit
	}
	return "commit " + short(d.Commit) + " with tag " + d.Tag
}

package clusterapply

import (
	"bytes"
	"slices"

	"github.com/honua-io/honua-gitops/cmd/honua/internal/nodearchive"
)

// caPhase is the kind of a step of RotateCA. The phases are in the order in which they run. Before switchCA and
// trustNew, the run verifies that every node has reached the state that makes the next phase safe.
type caPhase int

const (
	// trustBoth adds the new CA to a node's trusted ones.
	trustBoth caPhase = iota + 1
	// switchCA reissues the directory's certificates, once every node accepts the new CA.
	switchCA
	// reissue installs a node's new key and certificate.
	reissue
	// awaitReissued waits until every node presents its new certificate.
	awaitReissued
	// trustNew removes the old CA from a node.
	trustNew
	// retireCA removes the old CA from the directory.
	retireCA
)

// planCARotation appends the phases that remain of a move to a new CA. A node that missed one would be cut off by the
// next, so they need every member.
func (p *planner) planCARotation() {
	next := p.Directory.NextCA
	if next == nil {
		return
	}
	if obstacle := p.rotationObstacle(); obstacle != "" {
		p.block("ca_rotation", "", "the move to the new CA waits, because %s", obstacle)
		return
	}
	add := func(phase caPhase, node, description string, trust []byte) {
		p.Steps = append(p.Steps, Step{Action: RotateCA, Node: node, Description: description, phase: phase, trust: trust})
	}
	// After the switch, the ordinary steps install the certificates that are still missing.
	if !p.Directory.SwitchedCA {
		for _, node := range p.Nodes {
			if both := node.Archive.Files[nodearchive.CA]; !bytes.Equal(node.Host.CA, both) {
				add(trustBoth, node.name(), "trust the new CA too", both)
			}
		}
		add(switchCA, "", "issue new keys and certificates from the new CA", nil)
		for _, node := range p.Nodes {
			add(reissue, node.name(), "update "+nodearchive.Certificate+", "+nodearchive.Key, nil)
		}
	}
	add(awaitReissued, "", "wait until all nodes use their new certificates", nil)
	for _, node := range p.Nodes {
		if !bytes.Equal(node.Host.CA, next) {
			add(trustNew, node.name(), "stop trusting the old CA", next)
		}
	}
	add(retireCA, "", "remove the old CA from the directory", nil)
	p.Warnings = append(p.Warnings, "after the move to the new CA, every client needs the new ca.pem, and each user a new certificate and key")
}

// rotationObstacle says why the nodes cannot move to a new CA in this run, or returns "".
func (p *planner) rotationObstacle() string {
	switch {
	case len(p.Request.Named) > 0:
		return "it changes every node: name none"
	case !p.Caller.FromDirectory && p.Caller.Certificate != nil:
		return "it would lock out your certificate: use the directory's admin certificate, or a token"
	case len(p.Blocked) > 0:
		return "it needs every node to match the directory first"
	case p.Cluster != nil && !p.membersMatch():
		return "the directory and the cluster have different nodes"
	}
	if unlisted := p.unlistedMembers(); len(unlisted) > 0 {
		return "the directory lacks the member " + unlisted[0].ID
	}
	for _, node := range p.Nodes {
		starts := slices.ContainsFunc(p.Steps, func(step Step) bool { return slices.Contains(step.awaits, node.name()) })
		if node.Host.Service != Running && !starts {
			return node.name() + " is not running"
		}
	}
	return ""
}

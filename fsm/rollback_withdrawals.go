package fsm

import (
	"encoding/binary"
	"iter"
	"slices"

	"github.com/honua-io/honua-gitops/fsm/format"
	pb "github.com/honua-io/honua-gitops/proto/honua/gitops/v1"
)

const (
	// formSize is the number of bytes with which a record stores the form of a layer.
	formSize = 8
	// maxWithdrawals limits the rollbacks whose withdrawals an environment remembers.
	maxWithdrawals = 100
)

// Withdrawals yields the forms of layers that rollbacks took from readers, and that no deployment or rollback has served
// since. Each comes with the id of the deployment that was rolled back. They outlive that deployment and its bundle.
func (e *Environment) Withdrawals() iter.Seq2[uint64, string] {
	return func(yield func(uint64, string) bool) {
		for _, w := range e.withdrawals {
			for _, form := range w.forms() {
				if !yield(form, w.DeploymentID) {
					return
				}
			}
		}
	}
}

// noteWithdrawnLayers records what the leader found when it compared an activation's version with the one before.
func (c *change) noteWithdrawnLayers(env *Environment, op *Operation, command *pb.Activate) {
	if c.meta.Format < format.WithdrawnLayers {
		return
	}
	env.forgetWithdrawn(command.GetServedAgain())
	if op.Kind == Rollback && !c.rolledForward(env) {
		env.withdraw(op.DeploymentID, command.GetWithdrawn())
	}
}

// withdraw records forms as withdrawn with a deployment, and with no earlier one.
func (e *Environment) withdraw(deploymentID string, forms []uint64) {
	if len(forms) == 0 {
		return
	}
	e.forgetWithdrawn(forms)
	all := append(slices.Clip(e.withdrawals), newWithdrawal(deploymentID, forms))
	e.withdrawals = all[max(0, len(all)-maxWithdrawals):]
}

func (e *Environment) forgetWithdrawn(forms []uint64) {
	if len(forms) == 0 {
		return
	}
	forgotten := make(map[uint64]bool, len(forms))
	for _, form := range forms {
		forgotten[form] = true
	}
	var remaining []withdrawal
	for _, w := range e.withdrawals {
		if rest := slices.DeleteFunc(w.forms(), func(form uint64) bool { return forgotten[form] }); len(rest) > 0 {
			remaining = append(remaining, newWithdrawal(w.DeploymentID, rest))
		}
	}
	e.withdrawals = remaining
}

func newWithdrawal(deploymentID string, forms []uint64) withdrawal {
	w := withdrawal{DeploymentID: deploymentID}
	for _, form := range forms {
		w.Forms = binary.BigEndian.AppendUint64(w.Forms, form)
	}
	return w
}

func (w withdrawal) forms() (forms []uint64) {
	for rest := w.Forms; len(rest) >= formSize; rest = rest[formSize:] {
		forms = append(forms, binary.BigEndian.Uint64(rest))
	}
	return forms
}

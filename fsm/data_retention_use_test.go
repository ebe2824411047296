package fsm

import (
	"strings"
	"testing"
)

func TestWhichDeploymentsAreInUse(t *testing.T) {
	env := &Environment{Active: &Active{DeploymentID: "a"}, Operation: &Operation{DeploymentID: "b", TargetID: "c"}, LastCompletedID: "d", CurrentID: "e", Waiting: []string{"f"}}
	for id := range strings.FieldsSeq("a b c d e f g") {
		if inUse(env, id) != (id != "g") || inUse(&Environment{}, id) {
			t.Error(id)
		}
	}
}

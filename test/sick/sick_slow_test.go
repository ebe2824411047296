//go:build system && slow

package sick

import (
	"slices"
	"testing"
)

// I34.
func TestOtherFaultsStopNoRollbackOrCommit(t *testing.T) {
	isCommon := func(c Case) bool { return slices.Contains(commonCases, c) }
	runCases(t, "emergency", slices.DeleteFunc(append(Cases(), Variants()...), isCommon)...)
}

// I14.
func TestStopThatWasAllowedStopsNoRollback(t *testing.T) {
	runCases(t, "maintenance", MaintenanceCases()...)
}

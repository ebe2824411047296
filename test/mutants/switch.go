package main

import "fmt"

// The test program gets these variables.
const (
	removeVariable = "MUTANTS_REMOVE" // the number of the check to remove
	recordVariable = "MUTANTS_RECORD" // the file to which the numbers of reached checks are appended
)

// switches is the file that a package gets for the build. A check counts as reached when it would decide otherwise if it
// were removed.
func switches(name string, checks int) []byte {
	return fmt.Appendf(nil, `package %s

import (
	"os"
	"strconv"
	"sync/atomic"
)

var (
	mutantRemoved, _ = strconv.Atoi(os.Getenv(%q))
	mutantRecord     = os.Getenv(%q)
	mutantReached    [%d]atomic.Bool
)

func mutantReach(n int) {
	if mutantRecord == "" || mutantReached[n].Swap(true) {
		return
	}
	file, err := os.OpenFile(mutantRecord, os.O_APPEND|os.O_CREATE|os.O_WRONLY, 0o600)
	if err != nil {
		panic(err)
	}
	defer file.Close()
	if _, err := file.WriteString(strconv.Itoa(n) + "\n"); err != nil {
		panic(err)
	}
}

func mutantNever(n int, condition bool) bool {
	if condition {
		mutantReach(n)
	}
	return condition && mutantRemoved != n
}

func mutantHolds(n int, condition bool) bool {
	if !condition {
		mutantReach(n)
	}
	return condition || mutantRemoved == n
}

func mutantFirst(n int, second bool) bool {
	if second {
		mutantReach(n)
	}
	return second && mutantRemoved == n
}

func mutantUnset[T any](n int, value T) (zero T) {
	if mutantNever(n, true) {
		return value
	}
	return zero
}

var _, _, _ = mutantNever, mutantHolds, mutantFirst
`, name, removeVariable, recordVariable, checks+1)
}

package lib

import "github.com/honua-io/honua-gitops/internal/old"

// These stay compatible.

const Ratio = 0.25

type Box struct{ Width int }

func (Box) Area() int { return 0 }

func Grow(b Box, by ...int) Box { return b }

func Open(name string) *old.Handle { return nil }

type List[T any] struct{ Items []T }

// These do not.

const (
	ChangedValue = 1
	NowTyped     = 1
)

var ChangedVariable int

type embedded struct{ Promoted int }

type Changed struct {
	embedded
	Field int
}

func (Changed) Method() {}

type ChangedUnderlying int32

type Extended interface{ One() }

func ChangedFunction(int) {}

func ChangedGeneric[T any](T) {}

func ChangedBesideInternal(*old.Handle, int) {}

func Removed() {}

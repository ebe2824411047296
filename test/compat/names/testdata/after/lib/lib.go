package lib

import "github.com/honua-io/honua-gitops/internal/moved"

// These stay compatible.

const Ratio = 0.25

type Box = moved.Box

func Grow(b moved.Box, by ...int) moved.Box { return b }

func Open(name string) *moved.Handle { return nil }

type List[T any] struct {
	Items []T
	Added int
}

// These do not.

const (
	ChangedValue     = 2
	NowTyped     int = 1
)

var ChangedVariable int64

type Changed struct {
	Field []int
}

func (*Changed) Method() {}

type ChangedUnderlying int64

type Extended interface {
	One()
	Two()
}

func ChangedFunction(int, ...int) {}

func ChangedGeneric[T comparable](T) {}

func ChangedBesideInternal(*moved.Handle, string) {}

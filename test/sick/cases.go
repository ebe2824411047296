//go:build linux

package sick

import "slices"

// Role is that of the sick node when its fault begins.
type Role string

// The roles.
const (
	Leader   Role = "leader"
	Follower Role = "follower"
)

// Case is a fault and its circumstances.
type Case struct {
	// Fault is the name of a row of the table.
	Fault string
	Role  Role
	// Second, if set, is the fault of a further follower. The cluster then has five voters instead of three.
	Second string
	// DuringStaging begins the fault while the followers stage a version.
	DuringStaging bool
}

// Cases returns each fault in both roles.
func Cases() (cases []Case) {
	for _, f := range faults() {
		cases = append(cases, Case{Fault: f.name, Role: Leader}, Case{Fault: f.name, Role: Follower})
	}
	return cases
}

// Variants returns the cases with five voters, and those that begin during staging.
func Variants() []Case {
	return []Case{
		{Fault: "grpc-in", Role: Leader, Second: "grpc-in"},
		{Fault: "grpc-out", Role: Leader, Second: "killed"},
		{Fault: "all-out", Role: Follower, Second: "raft-in"},
		{Fault: "grpc-in", Role: Follower, Second: "no-descriptors"},
		{Fault: "grpc-out", Role: Leader, DuringStaging: true},
		{Fault: "large-packets", Role: Leader, DuringStaging: true},
		{Fault: "grpc-in", Role: Follower, DuringStaging: true},
		{Fault: "frozen", Role: Follower, DuringStaging: true},
	}
}

func (c Case) String() string {
	name := c.Fault + "-on-" + string(c.Role)
	if c.Second != "" {
		name += "-and-" + c.Second
	}
	if c.DuringStaging {
		name += "-during-staging"
	}
	return name
}

// Has reports whether one of the case's faults has a trait.
func (c Case) Has(trait Trait) bool {
	return slices.ContainsFunc(c.faults(), func(f fault) bool { return f.has(trait) })
}

func (f fault) has(trait Trait) bool { return f.traits&trait != 0 }

// faults returns the fault of each sick node.
func (c Case) faults() []fault {
	if c.Second == "" {
		return []fault{faultNamed(c.Fault)}
	}
	return []fault{faultNamed(c.Fault), faultNamed(c.Second)}
}

func faultNamed(name string) fault {
	for _, f := range faults() {
		if f.name == name {
			return f
		}
	}
	panic("unknown fault " + name)
}

// voters returns the size of the smallest cluster that tolerates the case.
func (c Case) voters() int { return 2*len(c.faults()) + 1 }

package fsm

import (
	"iter"
	"slices"

	pb "github.com/honua-io/honua-gitops/proto/honua/gitops/v1"
)

// The kinds of a ServingFault.
const (
	// FaultDatabase and FaultFile are layers whose source is a database server, or a file.
	FaultDatabase = "database"
	FaultFile     = "file"
	// FaultCopy is a file in the data directory that differs between nodes.
	FaultCopy = "copy"
	// FaultNode is a node's own copy of a version, or its catalog.
	FaultNode = "node"
)

// ServingFault is one cause for which a node does not serve an environment as it should. From format 6 on.
type ServingFault struct {
	Environment string
	Kind        string
	// Source is the id of the data source of the Layers. Both are empty unless Kind is FaultDatabase or FaultFile.
	Source string
	Layers []string
	// Message is the cause, as it follows the layer's name in a health message.
	Message string
	// Partial means that the layers respond, but with some damaged features.
	Partial bool
}

var servingFaultCodec = codec[ServingFault]{
	textField(1, func(f *ServingFault) *string { return &f.Environment }),
	textField(2, func(f *ServingFault) *string { return &f.Kind }),
	textField(3, func(f *ServingFault) *string { return &f.Source }),
	textsField(4, func(f *ServingFault) *[]string { return &f.Layers }),
	textField(5, func(f *ServingFault) *string { return &f.Message }),
	flagField(6, func(f *ServingFault) *bool { return &f.Partial }),
}

func (f ServingFault) equal(o ServingFault) bool {
	return f.Kind == o.Kind && f.Source == o.Source && f.Message == o.Message && f.Partial == o.Partial &&
		slices.Equal(f.Layers, o.Layers)
}

func faultsOf(report *pb.ServedValue) (faults []ServingFault) {
	for _, f := range report.GetFaults() {
		faults = append(faults, ServingFault{
			Environment: report.GetEnvironment(), Kind: f.GetKind(), Source: f.GetSource(), Layers: f.GetLayers(),
			Message: f.GetMessage(), Partial: f.GetPartial(),
		})
	}
	return faults
}

// FaultsIn returns the faults that the node reported last for an environment. n may be nil.
func (n *Node) FaultsIn(environment string) (faults []ServingFault) {
	if n == nil {
		return nil
	}
	for _, f := range n.Faults {
		if f.Environment == environment {
			faults = append(faults, f)
		}
	}
	return faults
}

// KnowsFaults reports whether the faults in a report are on record, or belong to an earlier activation.
func (n *Node) KnowsFaults(report *pb.ServedValue) bool {
	known := n.serves(report.GetEnvironment())
	outdated := known != nil && known.after(Served{Epoch: report.GetEpoch(), Index: report.GetActivationIndex()})
	return outdated || slices.EqualFunc(n.FaultsIn(report.GetEnvironment()), faultsOf(report), ServingFault.equal)
}

func (n *Node) setFaults(environment string, faults []ServingFault) {
	for _, f := range n.Faults {
		if f.Environment != environment {
			faults = append(faults, f)
		}
	}
	n.Faults = faults
}

// blamesOnlyLayers reports whether the node has faults in an environment, and can attribute each of them to layers.
func (n *Node) blamesOnlyLayers(environment string) bool {
	faults := n.FaultsIn(environment)
	return len(faults) > 0 && !slices.ContainsFunc(faults, func(f ServingFault) bool { return len(f.Layers) == 0 })
}

// availableVoters yields the nodes whose reports decide about health.
func (c *change) availableVoters() iter.Seq[*Node] {
	return func(yield func(*Node) bool) {
		for n := range c.nodes.all("") {
			if n.Available && n.Voter && !yield(n) {
				return
			}
		}
	}
}

// onlyLayersFail reports whether an environment is Degraded for no other reason than faults of single layers.
func (c *change) onlyLayersFail(env *Environment) bool {
	if env.Health != Degraded || !env.hasFailingLayers() {
		return false
	}
	for n := range c.availableVoters() {
		served := n.serves(env.Name)
		behind := served == nil || served.Epoch < env.Active.Epoch || served.Index < env.Active.Index
		if behind {
			return false
		}
	}
	return !c.hasServingProblems(env.Name)
}

package attention

import (
	"fmt"
	"regexp"
	"strings"

	"github.com/honua-io/honua-gitops/internal/health"
	pb "github.com/honua-io/honua-gitops/proto/honua/gitops/v1"
)

// FaultKind says what is at fault, and selects the remedy.
type FaultKind int

// The kinds of faults.
const (
	// FaultNode is the node's own copy of a version, or its catalog.
	FaultNode FaultKind = iota
	// FaultFile is a layer that reads a file.
	FaultFile
	// FaultDatabase is a layer that reads a database server.
	FaultDatabase
	// FaultCopy is a file in the data directory that differs between nodes.
	FaultCopy
)

func (k FaultKind) remedy() string {
	switch k {
	case FaultFile:
		return "correct the data source, or commit a layer that fits it"
	case FaultDatabase:
		return "start the database, or check its host, password and tables: the nodes reconnect automatically"
	case FaultCopy:
		return "put the same file on all nodes"
	default:
		return "look at the log messages there"
	}
}

// Fault is one thing that is wrong with what a node serves of an environment.
type Fault struct {
	Kind        FaultKind
	Environment string
	// Layer is empty unless Kind is FaultFile or FaultDatabase.
	Layer string
	// Source is the id of its data source, and Partial means that only some features are affected.
	Source  string
	Partial bool
	Cause   string
	// Truncated means that the node reported only some of its faults.
	Truncated bool
}

// Before format 6, the state has a node's faults only as a string: "layer ID: CAUSE; data: CAUSE; and N more".
var (
	faultSeparator = regexp.MustCompile(`; (layer |data: )`)
	layerFault     = regexp.MustCompile(`(?s)^layer (.+?): (?:data source "[^"]*": )?(.*)$`)
	omittedFaults  = regexp.MustCompile(`; and \d+ more$`)
)

// DecodeFaults decodes the faults that a node recorded for an environment. readsDatabase reports whether the data source
// of a layer is a database server.
func DecodeFaults(environment, encoded string, readsDatabase func(layer string) bool) []Fault {
	listed := omittedFaults.ReplaceAllString(encoded, "")
	var faults []Fault
	for item := range strings.SplitSeq(faultSeparator.ReplaceAllString(listed, "\x00$1"), "\x00") {
		f := Fault{Environment: environment, Cause: item, Truncated: listed != encoded}
		if cause, ok := strings.CutPrefix(item, "data: "); ok {
			f.Kind = FaultCopy
			f.Cause = cause
		}
		if parts := layerFault.FindStringSubmatch(item); parts != nil {
			f.Kind = FaultFile
			f.Layer = parts[1]
			f.Cause = parts[2]
			if readsDatabase(f.Layer) {
				f.Kind = FaultDatabase
			}
		}
		faults = append(faults, f)
	}
	return faults
}

// outage is one cause with everything that it affects.
type outage struct {
	kind                        FaultKind
	cause                       string
	nodes, environments, layers []string
	truncated, partial          bool
}

// faultEntries returns one entry for each cause, however many nodes, environments and layers it affects.
func faultEntries(c Cluster) []*pb.AttentionEntry {
	var order []*outage
	byCause := map[string]*outage{}
	for _, n := range c.Nodes {
		for _, f := range n.Faults {
			o := byCause[f.Cause]
			if o == nil {
				o = &outage{kind: f.Kind, cause: f.Cause, partial: f.Partial}
				byCause[f.Cause] = o
				order = append(order, o)
			}
			o.nodes = appendUnique(o.nodes, n.GetId())
			o.environments = appendUnique(o.environments, f.Environment)
			o.layers = appendUnique(o.layers, f.Layer)
			o.truncated = o.truncated || f.Truncated
		}
	}
	entries := make([]*pb.AttentionEntry, len(order))
	for i, o := range order {
		entries[i] = o.entry()
	}
	return entries
}

func (o *outage) entry() *pb.AttentionEntry {
	where := strings.Join(o.nodes, ", ")
	if len(o.layers) > 0 {
		where += ", in " + enumerate(o.layers, "layers")
		if o.truncated {
			where += " among others"
		}
	}
	remedy := o.kind.remedy()
	if o.partial {
		remedy = "correct or delete these features"
	}
	entry := environmentEntry(health.Finding{
		Code: health.Degraded.Code, Message: fmt.Sprintf("Degraded on %s: %s", where, o.cause),
		Remedy: remedy + "; details: honua environment drift " + o.environments[0],
	}, o.environments)
	entry.Nodes = o.nodes
	return entry
}

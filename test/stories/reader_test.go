package stories

import (
	"context"
	"fmt"
	"slices"

	pb "github.com/honua-io/honua-gitops/proto/honua/gitops/v1"
	"github.com/honua-io/honua-gitops/test/lib/harness"
)

// view is all that a client reads of an environment, by layer.
type view map[string]collection

type collection struct {
	title    string
	columns  map[string]bool
	features map[string]feature
}

type feature struct {
	ID         any
	Geometry   any
	Properties map[string]any
}

// read reads a version of an environment over HTTP. It fails if the node serves another one.
func read(ctx context.Context, n *harness.Node, environment, digest string) (view, error) {
	get := func(path string, into any) error {
		r, err := n.Get(ctx, "/environments/"+environment+"/ogc/collections"+path)
		if err != nil || r.Code != 200 || r.Digest() != digest {
			return fmt.Errorf("%s of %s: status %d, digest %.7s instead of %.7s, %v", path, environment, r.Code, r.Digest(), digest, err)
		}
		return r.Decode(into)
	}
	var list struct{ Collections []struct{ ID, Title string } }
	if err := get("", &list); err != nil {
		return nil, err
	}
	v := view{}
	for _, listed := range list.Collections {
		var page struct{ Features []feature }
		if err := get("/"+listed.ID+"/items?limit=10000", &page); err != nil {
			return nil, err
		}
		c := collection{title: listed.Title, columns: map[string]bool{}, features: map[string]feature{}}
		for _, f := range page.Features {
			c.features[fmt.Sprint(f.ID)] = f
			for name := range f.Properties {
				c.columns[name] = true
			}
		}
		v[listed.ID] = c
	}
	return v, nil
}

// changes are differences in words, each with whether the manual gives it a risk of Medium or more.
type changes map[string]bool

func (c changes) count(layer, what string, n int, risky bool) {
	if n > 0 {
		c[fmt.Sprintf("%s: %d features %s", layer, n, what)] = risky
	}
}

// differences compares what clients have read. It shares no code with the product.
func differences(before, after view) changes {
	found := changes{}
	for id := range before {
		if _, stays := after[id]; !stays {
			found[id+": removed"] = true
		}
	}
	for id, is := range after {
		if was, existed := before[id]; existed {
			found.ofLayer(id, was, is)
		} else {
			found[id+": added"] = false
		}
	}
	return found
}

func (c changes) ofLayer(id string, was, is collection) {
	if was.title != is.title {
		c[id+": title"] = false
	}
	var common []string
	for name := range was.columns {
		if is.columns[name] {
			common = append(common, name)
		} else {
			c[id+": loses "+name] = true
		}
	}
	for name := range is.columns {
		if !was.columns[name] {
			c[id+": publishes "+name] = true
		}
	}
	var added, moved, changed int
	for key, now := range is.features {
		then, existed := was.features[key]
		switch {
		case !existed:
			added++
		case encode(then.Geometry) != encode(now.Geometry):
			moved++
		case slices.ContainsFunc(common, func(name string) bool { return then.Properties[name] != now.Properties[name] }):
			changed++
		}
	}
	removed := len(was.features) + added - len(is.features)
	c.count(id, "added", added, false)
	c.count(id, "moved", moved, false)
	c.count(id, "changed", changed, false)
	c.count(id, "removed", removed, 2*removed > len(was.features))
}

// promised returns what a plan says of readers and of the policy, in the words of differences.
func promised(plan *pb.Plan) changes {
	found := changes{}
	for what, lines := range map[string][]*pb.PlanChange{"added": plan.GetAdded(), "removed": plan.GetRemoved()} {
		for _, line := range lines {
			if line.GetKind() == "Layer" {
				found[line.GetId()+": "+what] = true
			}
		}
	}
	for _, line := range plan.GetModified() {
		id := line.GetId()
		data := line.GetData()
		if line.GetKind() == "Policy" {
			found["policy"] = true
		}
		if slices.Contains(line.GetFields(), "title") {
			found[id+": title"] = true
		}
		for _, name := range data.GetColumns().GetAdded() {
			found[id+": publishes "+name] = true
		}
		for _, name := range data.GetColumns().GetRemoved() {
			found[id+": loses "+name] = true
		}
		for what, n := range map[string]uint64{
			"added": data.GetAdded(), "removed": data.GetRemoved(), "moved": data.GetMoved(), "changed": data.GetChanged(), "renumbered": data.GetRenumbered(),
		} {
			found.count(id, what, int(n), true)
		}
	}
	return found
}

package policy

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"github.com/honua-io/honua-gitops/internal/model"
)

// AllFeeds returns the layers in feeds and after.feeds, sorted.
func (p Policy) AllFeeds() []string {
	return slices.Compact(slices.Sorted(strings.FieldsSeq(p.Feeds + " " + p.After.Feeds)))
}

// Feeds returns the feeds of an environment, and of those that wait for it. d may be nil.
func (d *Document) Feeds(environment string) (feeds []string) {
	if d == nil {
		return nil
	}
	for name, entry := range d.Environments {
		gate := cmp.Or(entry.After, &Gate{})
		if name == environment || gate.Environment == environment {
			feeds = append(feeds, entry.allFeeds()...)
		}
	}
	return feeds
}

// UnknownFeeds returns a problem for each feed in an environment's entry that is no layer of its model. d may be nil.
func (d *Document) UnknownFeeds(environment string, m *model.Model) (problems []model.Problem) {
	entry := d.For(environment)
	if entry == nil {
		return nil
	}
	var layers []string
	for layer := range m.Layers() {
		layers = append(layers, layer.ID)
	}
	for _, feed := range entry.allFeeds() {
		if _, found := m.Layer(feed); !found {
			problems = append(problems, model.Problem{
				Position: d.positions[environment], Field: "environments." + environment + ".feeds", Code: model.CodeDangling,
				Message: fmt.Sprintf("%s has no layer %q%s", environment, feed, nearest(feed, layers)),
			})
		}
	}
	return problems
}

func (o *Override) allFeeds() []string {
	return Policy{Feeds: *cmp.Or(o.Feeds, new("")), After: *cmp.Or(o.After, &Gate{})}.AllFeeds()
}

func feedList(f field) (string, bool) {
	return strings.Join(layerIDs(f), " "), true
}

// layerIDs reads a list of layers, and returns each once, sorted.
func layerIDs(f field) (ids []string) {
	for _, item := range f.list() {
		if id, ok := item.text(); ok && model.ValidID(id) {
			ids = append(ids, id)
		} else if ok {
			item.fail(model.CodeInvalid, "must be the id of a layer")
		}
	}
	slices.Sort(ids)
	return slices.Compact(ids)
}

func addsFeeds(current, next string) bool {
	return !subset(strings.Fields(next), strings.Fields(current))
}

func commonFeeds(current, target string) string {
	listed := strings.Fields(target)
	return strings.Join(slices.DeleteFunc(strings.Fields(current), func(feed string) bool { return !slices.Contains(listed, feed) }), " ")
}

func canonicalFeeds(feeds string) any {
	if feeds == "" {
		return nil
	}
	return strings.Fields(feeds)
}

// Package reviewpage collects the data of the HTML page that `honua diff` and `honua plan` write, within a size limit.
package reviewpage

import (
	"context"
	"encoding/json"
	"fmt"
	"io"

	"github.com/dustin/go-humanize/english"
	"google.golang.org/protobuf/encoding/protojson"

	"github.com/honua-io/honua-gitops/api/console"
	"github.com/honua-io/honua-gitops/internal/change/compare"
	"github.com/honua-io/honua-gitops/internal/change/planning"
	"github.com/honua-io/honua-gitops/internal/change/plans"
	"github.com/honua-io/honua-gitops/internal/syntax/quantity"
)

const (
	// featureBytes limits the features of a page. With its scripts and plans, it then stays below 5 MB.
	featureBytes = 3_500_000
	// maxLayers limits the layers with a map, so that each gets a useful share of the page.
	maxLayers = 200
	// maxLines limits each list of a plan.
	maxLines = 200
)

// Page is the data of one page. The console's standalone.js reads its JSON.
type Page struct {
	Title    string `json:"title"`
	Subtitle string `json:"subtitle"`
	// Noun is what the page calls a layer.
	Noun   string   `json:"noun"`
	Errors []string `json:"errors,omitempty"`
	// Notices name what was not compared, although that is no error.
	Notices  []string  `json:"notices,omitempty"`
	Sections []section `json:"sections,omitempty"`

	// open is the section that gets the next layer.
	open              section
	usedBytes, mapped int
}

// section is one environment, or all files of a diff.
type section struct {
	Name   string          `json:"name"`
	Plan   json.RawMessage `json:"plan"`
	Layers []layer         `json:"layers,omitempty"`
	Notes  []string        `json:"notes,omitempty"`

	unmapped int
}

// AddLayer adds a map to the current section. remaining counts this layer and those that may follow it on the page. They
// get equal shares of the room that is left.
func (p *Page) AddLayer(ctx context.Context, id string, review *compare.Review, remaining int) {
	if p.mapped == maxLayers {
		p.open.unmapped++
		return
	}
	share := (featureBytes - p.usedBytes) / min(remaining, maxLayers-p.mapped)
	added, size := newLayer(ctx, id, review, share)
	p.open.Layers = append(p.open.Layers, added)
	p.usedBytes += size
	p.mapped++
}

// EndSection completes the current section with the plan that its layers belong to.
func (p *Page) EndSection(name string, plan plans.Plan) (err error) {
	s := p.open
	p.open = section{}
	s.Name = name
	if s.unmapped > 0 {
		s.Notes = append(s.Notes, fmt.Sprintf("A page is limited to %d maps, which leaves out %d.", maxLayers, s.unmapped))
	}
	message := planning.Message(plan)
	// The page does not display these lists.
	message.Migrations = nil
	message.Breaking = nil
	if omitted := truncate(&message.Added) + truncate(&message.Modified) + truncate(&message.Removed); omitted > 0 {
		s.Notes = append(s.Notes, "The list leaves out "+english.Plural(omitted, "change", "changes")+"; -o json has all.")
	}
	for _, list := range []*[]string{&message.Warnings, &message.ExistingWarnings} {
		*list = quantity.Truncate(*list, maxLines)
	}
	s.Plan, err = protojson.Marshal(message)
	p.Sections = append(p.Sections, s)
	return err
}

func truncate[T any](list *[]T) (omitted int) {
	omitted = max(0, len(*list)-maxLines)
	*list = (*list)[:len(*list)-omitted]
	return omitted
}

// Write writes the page as one HTML file.
func (p *Page) Write(w io.Writer) error {
	p.Errors = quantity.Truncate(p.Errors, maxLines)
	p.Notices = quantity.Truncate(p.Notices, maxLines)
	return console.WriteStandalone(w, p)
}

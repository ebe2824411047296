//go:build system && slow

package browser

import (
	"encoding/json"
	"fmt"
	"net/http"
	"net/http/httptest"
	"os"
	"os/exec"
	"regexp"
	"strings"
	"testing"
	"time"

	"github.com/chromedp/chromedp"

	"github.com/honua-io/honua-gitops/test/lib/harness"
)

const (
	trees   = 20_000
	columns = 50
)

// treesFile has trees with an id each, from the south to the north. Some grow by a year, and the last ones are left out.
func treesFile(grown, felled int) string {
	var text strings.Builder
	text.WriteString(`{"type":"FeatureCollection","features":[`)
	for id := range trees - felled {
		if id > 0 {
			text.WriteString(",\n")
		}
		age := id % 90
		if id < grown {
			age++
		}
		fmt.Fprintf(&text, `{"type":"Feature","id":%d,"geometry":{"type":"Point","coordinates":[%.4f,%.4f]},"properties":{"kind":"Tilia","age":%d`,
			id, 7+float64(id%200)/1000, 47+float64(id/200)/1000, age)
		for i := 2; i < columns; i++ {
			fmt.Fprintf(&text, `,"c%02d":%d`, i, i)
		}
		text.WriteString("}}")
	}
	text.WriteString("]}")
	return text.String()
}

// treesEverywhere reports whether each part of the map between the outermost trees has some: the map is divided into 20 by 10.
const treesEverywhere = `(() => {
	const canvas = document.querySelector('#map canvas');
	const { data, width, height } = canvas.getContext('2d').getImageData(0, 0, canvas.width, canvas.height);
	const found = [];
	for (let i = 0; i < data.length; i += 4) if (Math.hypot(data[i] - 49, data[i + 1] - 132, data[i + 2] - 132) < 12) found.push([i / 4 % width, Math.floor(i / 4 / width)]);
	const [left, right, top, bottom] = [0, 1].flatMap((axis) => found.reduce(([a, b], at) => [Math.min(a, at[axis]), Math.max(b, at[axis])], [Infinity, 0]));
	return new Set(found.map(([x, y]) => Math.floor((x - left) / (right - left + 1) * 20) + ' ' + Math.floor((y - top) / (bottom - top + 1) * 10))).size === 200;
})()`

// chat stands for a chat, and keeps the links in its messages.
type chat chan string

var linkInChat = regexp.MustCompile(`<(http[^|>]*)\|Open the console>`)

func (c chat) ServeHTTP(_ http.ResponseWriter, r *http.Request) {
	var message struct {
		Blocks []struct{ Text struct{ Text string } }
	}
	if json.NewDecoder(r.Body).Decode(&message) != nil {
		return // then the test waits for a link in vain
	}
	for _, block := range message.Blocks {
		if found := linkInChat.FindStringSubmatch(block.Text.Text); found != nil {
			c <- found[1]
		}
	}
}

// Three people do their work with the same layer. An approver follows the link in a chat on a telephone, and decides with one
// button on the first screen. A GIS administrator looks after 20,000 features with 50 columns. An operator finds out why the map is
// old.
func TestThreePeopleDoTheirWork(t *testing.T) {
	told := make(chat, 100)
	web := httptest.NewServer(told)
	t.Cleanup(web.Close)
	c := harness.Start(t, harness.Options{
		Nodes: 1, Environments: []string{"production"}, Policies: approved, Unready: true,
		Adjust: func(_ *harness.Node, settings harness.Section) {
			settings["Notifications"] = harness.Section{"chat": harness.Section{"Type": "slack", "Url": "${CHAT}", "Events": []string{"approval"}}}
		},
		Launch: func(_ *harness.Node, command *exec.Cmd) *exec.Cmd {
			command.Env = append(os.Environ(), "CHAT="+web.URL)
			return command
		},
	})
	c.CLI("deployment", "approve", waiting(t, c)).Expect(t, 0)
	c.AwaitReady()
	p := openBrowser(t)

	// publish commits the trees, and opens the link that the chat gets about it.
	publish := func(message string, grown, felled int) {
		c.Repo.Write("environments/production/data/trees.geojson", treesFile(grown, felled))
		c.Repo.Commit(message)
		id := waiting(t, c)
		for tooLate := time.After(patience); ; {
			select {
			case link := <-told:
				if strings.HasSuffix(link, "/ui/deployments/"+id) {
					p.open(link)
					return
				}
			case <-tooLate:
				t.Fatalf("the chat has no link to %s", id)
			}
		}
	}
	c.Repo.Write("environments/production/datasources.json", `{"datasources":[{"id":"files","type":"GeoJSON","connectionString":"cities.geojson"},
		{"id":"trees","type":"GeoJSON","path":"data/trees.geojson"}]}`)
	c.Repo.Write("environments/production/metadata.json", `{"services":[{"id":"gis","title":"GIS","layers":[
		{"id":"trees","title":"Trees of the city","datasource":"trees","geometryType":"Point","srid":4326},{"id":"cities","title":"World Cities","datasource":"files","geometryType":"Point","srid":4326}]}]}`)

	p.do(chromedp.EmulateViewport(360, 780))
	publish("Publish the trees", 0, 0)
	p.shows("Features: 20,000 added")
	p.shows("The public gains 1 column") // the cities no longer list theirs, which is the greater risk
	p.press("Trees of the city new Medium risk")
	p.await("the map on the first screen, and nothing beside it", `document.querySelector('#map-after')?.getBoundingClientRect().bottom < innerHeight
		&& scrollY === 0 && document.documentElement.scrollWidth <= 360`)
	p.press("Approve")
	p.press("Approve anyway")
	p.shows("This is what production serves.")

	p.do(chromedp.EmulateViewport(1400, 900))
	p.open(address(c.Nodes[0]) + "/ui/layers/production/trees")
	p.shows("20,000")
	p.shows("Show all 50 columns")
	p.await("trees on the map, and how many they are", "/^[1-9],\\d{3} of 20,000 features\\./.test(document.querySelector('#map .map-note')?.textContent)")
	p.await("trees everywhere", treesEverywhere)
	if bytes := evaluate[int](p, `Math.max(...performance.getEntriesByType('resource').filter((r) => /limit=2000|WebMercatorQuad/.test(r.name)).map((r) => r.decodedBodySize))`); bytes > 400_000 {
		t.Errorf("the map loads %d bytes, and not only what it draws", bytes)
	}
	p.choose("Colour by", "age")
	p.await("the legend", "document.querySelector('.legend').innerText.includes(' to below ')")
	p.await("all values of the feature in the middle", `(() => {
		const canvas = document.querySelector('#map canvas');
		if (document.querySelector('.map-card').hidden) canvas.dispatchEvent(new KeyboardEvent('keydown', { key: 'Enter' }));
		return document.querySelectorAll('.map-card dt').length === 50;
	})()`)
	publish("Three trees grew, and one was felled", 3, 1)
	p.shows("Features: 1 removed, 3 changed")
	p.await("exactly these trees on the map", "document.querySelector('#map-changes')?.dataset.features === '4' && document.querySelectorAll('table.changed tbody tr').length === 4")
	p.press("Approve")
	p.shows("This is what production serves.")
	publish("All trees are a year older, and two more were felled", trees, 3)
	p.shows("Left out of the map, because nearly all values change: age.")
	p.await("the felled trees", `document.querySelector('.legend').innerText.includes('2 removed') && document.querySelectorAll('table.changed tbody tr').length === 2`)
	p.choose("Column", "age")
	p.await("the number of the older trees, and that the map leaves out some", `document.querySelector('.legend').innerText.includes('19,994 changed')
		&& document.querySelector('#map-changes .map-note').textContent.includes(' of 19,994 differences. Zoom in for more.')`)
	p.press("Approve")
	p.shows("This is what production serves.")

	c.Repo.Write("environments/production/metadata.json", `{"services":[{"id":"gis"`)
	broken := c.Repo.Commit("Rename the trees")
	p.open(address(c.Nodes[0]) + "/ui/")
	p.press("production")
	p.press("Trees of the city")
	p.shows("The newer commit " + broken[:7] + " was refused")
	p.shows(", and needs a new commit: ")
	p.shows("environments/production/metadata.json")
}

package captures_test

import (
	"encoding/json"
	"fmt"
	"math/rand/v2"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/honua-io/honua-gitops/internal/capture"
	"github.com/honua-io/honua-gitops/internal/change/planning"
	"github.com/honua-io/honua-gitops/internal/change/plans"
	pb "github.com/honua-io/honua-gitops/proto/honua/gitops/v1"
	"github.com/honua-io/honua-gitops/test/lib/seed"
)

// paster simulates a user who approves each good load of table "a", and pastes every setting that Honua suggests, such as
// a higher change limit, into the configuration.
type paster struct {
	*cluster

	random  *rand.Rand
	version version
	rows    []row
	lastID  int
	// largest is the highest row count of any published load. wasEmpty is true if any published load had no rows.
	largest  int
	wasEmpty bool
}

// unsafeAdvice matches the settings that the manual promises Honua will never suggest.
var unsafeAdvice = regexp.MustCompile(`"removed": "any"|"(10[1-9]|1[1-9]\d|[2-9]\d\d|\d{4,})%"|removedFeaturesRisk|hidden-rows|definition-changed|contact-details`)

func (p *paster) paste(suggestions []plans.Suggestion) {
	p.t.Helper()
	for _, s := range suggestions {
		text := strings.TrimSuffix(strings.Join(s.Lines, " "), ",")
		if !strings.HasPrefix(s.Place, "layer a in ") || unsafeAdvice.MatchString(text) || len(s.Notes) == 0 {
			p.t.Fatalf("the suggestion is %+v", s)
		}
		var keys struct {
			Limits   json.RawMessage `json:"changeLimits"`
			Expected []string        `json:"expectedChanges"`
		}
		p.must(json.Unmarshal([]byte("{"+text+"}"), &keys))
		p.version.serial++
		p.version.ownLimits = string(keys.Limits)
		if keys.Expected != nil {
			p.version.expected = strings.Join(keys.Expected, `", "`)
		}
		p.deploy(p.version)
	}
}

// review returns the settings that are suggested in the plan of table "a"'s waiting capture.
func (c *cluster) review() []plans.Suggestion {
	plan, err := plans.Decode(c.waiting("a").Comparison.Plan)
	c.must(err)
	return plan.Suggestions
}

// listed returns the suggestions that `honua capture list` prints for layer "a".
func (c *cluster) listed() []plans.Suggestion {
	state := c.store.State()
	tables, err := capture.Active(c.versions, state, c.environment())
	c.must(err)
	table, layer := capture.TableOf(tables, "a")
	header := capture.ScopeOf(state.Capture(c.table("a").Published())).Header
	return planning.Advice(state, c.env, layer, capture.History(slices.Collect(state.Captures(c.env, table.Name)), layer, &header))
}

// next returns a copy of the current rows with the given numbers of rows removed, added, and changed by `edit`.
func (p *paster) next(removed, added, changed int, edit func(*row)) []row {
	rows := slices.Clone(p.rows)
	p.random.Shuffle(len(rows), func(i, j int) { rows[i], rows[j] = rows[j], rows[i] })
	rows = rows[min(removed, len(rows)):]
	for i := range min(changed, len(rows)) {
		edit(&rows[i])
	}
	for range added {
		p.lastID++
		rows = append(rows, row{id: p.lastID})
	}
	slices.SortFunc(rows, func(a, b row) int { return a.id - b.id })
	return rows
}

func (p *paster) publish(rows []row) {
	p.loadAndTake("a", rows)
	if p.waiting("a") != nil {
		p.paste(p.review())
	}
	if p.waiting("a") != nil {
		p.approve("a", "ann", "bob")
		p.paste(p.listed())
	}
	p.rows = rows
	p.largest = max(p.largest, len(rows))
	p.wasEmpty = p.wasEmpty || len(rows) == 0
}

// wantHeld loads damaged rows, and pastes the settings that the plan of their capture suggests into the configuration. It
// checks that the capture still waits for approval afterwards.
func (p *paster) wantHeld(name string, rows []row) {
	p.t.Helper()
	p.loadAndTake("a", rows)
	if p.waiting("a") != nil {
		p.paste(p.review())
	}
	if p.waiting("a") == nil {
		p.t.Fatalf("%s is published after %d rows, with the limits %s and the expected signs %q", name, len(p.rows), p.version.ownLimits, p.version.expected)
	}
}

// I29.
func TestPastedAdviceStillHoldsDamage(t *testing.T) {
	sizes := []int{1, 2, 3, 7, 30, 400, 10_000}
	for _, kind := range []string{"register", "feed", "vehicles"} {
		for _, size := range sizes {
			if size > 1000 && (testing.Short() || kind == "vehicles") {
				continue
			}
			t.Run(fmt.Sprint(kind, size), func(t *testing.T) {
				random := rand.New(rand.NewPCG(seed.Get(t), uint64(size)))
				inCluster(t, func(c *cluster) {
					p := &paster{cluster: c, random: random, version: version{serial: 1, capture: `{}`}, rows: places(size), lastID: size, largest: size}
					p.play(kind, size)
				})
			})
		}
	}
}

func (p *paster) play(kind string, size int) {
	p.db.load("a", p.rows)
	p.deploy(p.version)
	upTo := func(percent int) int { return p.random.IntN(max(2, size*percent/100+1)) }
	for range 8 {
		switch kind {
		case "register":
			p.publish(p.next(upTo(8), upTo(8), upTo(40), func(r *row) { r.edits++ }))
		case "feed":
			p.publish(p.next(p.random.IntN(len(p.rows)+1), upTo(150), upTo(100), func(r *row) { r.edits++ }))
		default:
			p.publish(p.next(0, 0, size, func(r *row) { r.moves += 1 + p.random.IntN(100) }))
		}
	}
	if !p.wasEmpty {
		p.wantHeld("an emptied table", nil)
	}
	p.wantHeld("ten times the largest load", p.next(0, 10*p.largest-len(p.rows), 0, nil))
	if len(p.rows) > 0 {
		p.wantHeld("a move to another continent", p.next(0, 0, len(p.rows), func(r *row) { r.moves += 1_200_000 }))
	}
	p.loadAndTake("b", places(90))
	p.want("b", 100, 90)
}

func TestRolledBackLoadsWidenNoBounds(t *testing.T) {
	inCluster(t, func(c *cluster) {
		c.deploy(version{serial: 1, capture: `{}`, limits: boundedBy(`"min": 50, "max": 200`)})
		c.loadAndTake("a", places(110))
		good := c.table("a").Published()
		for _, count := range []int{1000, 1001} {
			c.loadAndTake("a", places(count))
			c.approve("a", "ann", "bob")
		}
		if got := c.listed(); len(got) != 1 || !strings.Contains(got[0].Lines[0], `"min": 50, "max": 2002`) {
			t.Errorf("after the approvals, the suggestions are %+v", got)
		}
		c.must(c.ask("ann", &pb.RollbackCaptureCommand{Environment: production, Table: "db:a", ToId: good, Reason: "wrong"}).Err())
		c.settle()
		c.want("a", 110, -1)
		if got := c.listed(); len(got) > 0 {
			t.Errorf("after the rollback, the suggestions are %+v", got)
		}
	})
}

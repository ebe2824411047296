package policy

import (
	"bytes"
	"fmt"
	"strings"
	"testing"
	"time"

	"pgregory.net/rapid"

	"github.com/honua-io/honua-gitops/internal/model"
	"github.com/honua-io/honua-gitops/test/lib/seed"
)

// zones change their clocks by an hour, by half an hour or not at all, in both hemispheres. Each of their days begins
// at midnight. In a zone whose clock skips a midnight, a blackout in days can begin or end an hour off.
var zones = []string{"UTC", "Europe/Berlin", "America/New_York", "Australia/Lord_Howe", "Pacific/Auckland", "Asia/Kolkata"}

func load(t *rapid.T, zone string) *time.Location {
	location, err := time.LoadLocation(zone)
	if err != nil {
		t.Fatal(err)
	}
	return location
}

// moment draws a time. Half of the times are within a day of a clock change.
func moment(t *rapid.T, zone *time.Location, label string) time.Time {
	at := time.Unix(rapid.Int64Range(1_200_000_000, 2_000_000_000).Draw(t, label), 0).In(zone)
	if _, change := at.ZoneBounds(); !change.IsZero() && rapid.Bool().Draw(t, label+" near a clock change") {
		return change.Add(time.Duration(rapid.IntRange(-26*60, 26*60).Draw(t, label+" minutes from the change")) * time.Minute)
	}
	return at
}

// drawn is a policy that has a value for every key, with its text in a file.
type drawn struct {
	yaml string
	zone *time.Location
	days []time.Weekday // none: every day
	// start and end are minutes since midnight.
	start, end int
	// first and last are the days of the blackout, as 2006-01-02.
	first, last string
}

func drawPolicy(t *rapid.T) drawn {
	zone := rapid.SampledFrom(zones).Draw(t, "zone")
	d := drawn{zone: load(t, zone), days: rapid.SliceOfNDistinct(rapid.Map(rapid.IntRange(0, 6), func(i int) time.Weekday { return time.Weekday(i) }), 0, 7, rapid.ID[time.Weekday]).Draw(t, "days")}
	d.start = rapid.IntRange(0, minutesPerDay-1).Draw(t, "start")
	d.end = rapid.IntRange(1, minutesPerDay).Draw(t, "end")
	if d.start == d.end {
		d.start = 0
		d.end = minutesPerDay
	}
	first := moment(t, d.zone, "blackout")
	d.first = first.Format(time.DateOnly)
	d.last = time.Date(first.Year(), first.Month(), first.Day()+rapid.SampledFrom([]int{0, 1, 2, 20}).Draw(t, "more days"), 12, 0, 0, 0, d.zone).Format(time.DateOnly)
	var text strings.Builder
	fmt.Fprintf(&text, "timeZone: %s\nallowedHours: {start: %q, end: %q}\nblackouts: [{from: %s, to: %s, reason: holidays}]\n",
		zone, clock(d.start), clock(d.end), d.first, d.last)
	if len(d.days) > 0 {
		fmt.Fprintf(&text, "allowedDays: %v\n", strings.ReplaceAll(fmt.Sprint(d.days), " ", ", "))
	}
	fmt.Fprintf(&text, "requiresApproval: %v\nforbidAuthorApproval: %v\nautoRollback: %v\nrollbackRequiresApproval: %v\n",
		rapid.Bool().Draw(t, "approval"), rapid.Bool().Draw(t, "author"), rapid.Bool().Draw(t, "rollback"), rapid.Bool().Draw(t, "gated"))
	fmt.Fprintf(&text, "minimumApprovers: %d\nafterRollback: %s\nforcePush: %s\nminimumRiskLevelForApproval: %s\n",
		rapid.IntRange(1, maxApprovers).Draw(t, "approvers"), rapid.SampledFrom([]string{Approve, Auto}).Draw(t, "after"),
		rapid.SampledFrom([]string{Approve, Allow}).Draw(t, "push"), rapid.SampledFrom(model.RiskLevels()).Draw(t, "risk"))
	fmt.Fprintf(&text, "approvalTimeout: %ds\nhealthCheckTimeout: %ds\nstagingTimeout: %ds\n", rapid.IntRange(1, 365*86400).Draw(t, "wait"),
		rapid.IntRange(1, 86400).Draw(t, "verify"), rapid.IntRange(1, 86400).Draw(t, "stage"))
	d.yaml = text.String()
	return d
}

// open reports whether a deployment may begin, according to the local date and time in the zone of the file.
func (d drawn) open(at time.Time) bool {
	local := at.In(d.zone)
	if day := local.Format(time.DateOnly); d.first <= day && day <= d.last {
		return false
	}
	allowed := func(day time.Weekday) bool {
		return len(d.days) == 0 || strings.Contains(fmt.Sprint(d.days), day.String())
	}
	minute := local.Hour()*60 + local.Minute()
	if d.start < d.end {
		return allowed(local.Weekday()) && minute >= d.start && minute < d.end
	}
	yesterday := (local.Weekday() + 6) % 7
	return (minute >= d.start && allowed(local.Weekday())) || (minute < d.end && allowed(yesterday))
}

func (d drawn) policy(t *rapid.T) Policy {
	override, problems := ParseEnvironment("policy", "production", []byte(d.yaml))
	if len(problems) > 0 {
		t.Fatalf("%v\n%s", problems, d.yaml)
	}
	p, err := Resolve("production", &override, nil)
	if err != nil {
		t.Fatalf("%v\n%s", err, d.yaml)
	}
	return p
}

// A window is open exactly when the file says so, also near clock changes.
func TestWindowOpensAsTheFileSays(t *testing.T) {
	seed.LogCommand(t)
	rapid.Check(t, func(t *rapid.T) {
		d := drawPolicy(t)
		window := d.policy(t).Window
		at := moment(t, d.zone, "at")
		times := []time.Time{at}
		for _, edge := range []string{d.first, d.last} { // a blackout day is exactly as long as the day in this zone
			day, err := time.ParseInLocation(time.DateOnly, edge, d.zone)
			if err != nil {
				t.Fatal(err)
			}
			for half := range 60 {
				times = append(times, day.Add(time.Duration(half-5)*30*time.Minute))
			}
		}
		for _, at := range times {
			if got := window.Open(at); got != d.open(at) {
				t.Fatalf("at %s it is open: %v\n%s", at, got, d.yaml)
			}
		}
		if next, opens := window.NextOpen(at); !opens || next.Before(at) || !d.open(next) {
			t.Fatalf("after %s it opens at %s, %v\n%s", at, next.In(d.zone), opens, d.yaml)
		}
	})
}

// The replicated form of a policy has all its values, is open at the same times, and always has the same bytes.
func TestNormalFormMeansTheSame(t *testing.T) {
	seed.LogCommand(t)
	rapid.Check(t, func(t *rapid.T) {
		d := drawPolicy(t)
		p := d.policy(t)
		normal, err := p.Normalise()
		if err != nil {
			t.Fatal(err)
		}
		again, err := FromNormalised(normal)
		if err != nil {
			t.Fatalf("%v\n%s", err, normal)
		}
		for range 4 {
			at := moment(t, d.zone, "at")
			next, _ := p.Window.NextOpen(at)
			if then, _ := again.Window.NextOpen(at); again.Window.Open(at) != p.Window.Open(at) || !then.Equal(next) {
				t.Fatalf("at %s the policy opens at %s, its normal form at %s\n%s\n%s", at, next, then, d.yaml, normal)
			}
		}
		if second, err := again.Normalise(); err != nil || !bytes.Equal(normal, second) {
			t.Fatalf("%s\nbecame\n%s\n%v", normal, second, err)
		}
		value, err := p.Value()
		if err != nil || !bytes.Equal(value.GetCanonical(), normal) || value.GetRequiresApproval() != p.RequiresApproval ||
			int(value.GetMinimumApprovers()) != p.MinimumApprovers || value.GetForbidAuthorApproval() != p.ForbidAuthorApproval ||
			value.GetApprovalTimeoutMs() != p.ApprovalTimeout.Milliseconds() || value.GetAutoRollback() != p.AutoRollback ||
			value.GetRollbackRequiresApproval() != p.RollbackRequiresApproval || value.GetApproveAfterRollback() != (p.AfterRollback == Approve) ||
			value.GetApproveRewrite() != (p.ForcePush == Approve) || int(value.GetMinimumRisk()) != int(p.MinimumRiskLevelForApproval) ||
			value.GetHealthCheckTimeoutMs() != p.HealthCheckTimeout.Milliseconds() || value.GetStagingTimeoutMs() != p.StagingTimeout.Milliseconds() {
			t.Fatalf("the state machine gets %v\nof %+v\n%v", value, p, err)
		}
		p.Window = Window{}
		again.Window = Window{}
		if fmt.Sprintf("%+v", p) != fmt.Sprintf("%+v", again) {
			t.Fatalf("%+v\nbecame\n%+v", p, again)
		}
	})
}

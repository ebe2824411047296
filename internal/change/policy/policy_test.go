package policy

import (
	"bytes"
	"errors"
	"testing"
	"time"

	"github.com/honua-io/honua-gitops/internal/model"
)

func TestDefaults(t *testing.T) {
	staging := Policy{
		ApprovalTimeout: 4 * time.Hour, AutoRollback: true,
		AfterRollback: Approve, ForcePush: Approve, MinimumRiskLevelForApproval: model.RiskHigh,
	}
	cases := map[string]Policy{
		"production": {
			RequiresApproval: true, ApprovalTimeout: 24 * time.Hour, AutoRollback: true,
			AfterRollback: Approve, ForcePush: Approve, MinimumRiskLevelForApproval: model.RiskMedium,
		},
		"staging":     staging,
		"development": {ApprovalTimeout: time.Hour, AfterRollback: Auto, ForcePush: Allow, MinimumRiskLevelForApproval: model.RiskCritical},
	}
	cases["qa-1"] = cases["production"]
	for environment, want := range cases {
		want.MinimumApprovers = 1
		want.HealthCheckTimeout = time.Minute
		want.StagingTimeout = time.Minute
		want.RemovedFeaturesRisk = RemovedFeatures{Share: 0.5, Risk: model.RiskHigh}
		got := Default(environment)
		a, errA := got.Normalise()
		b, errB := want.Normalise()
		if errA != nil || errB != nil || !bytes.Equal(a, b) {
			t.Errorf("%s: %s, want %s (%v, %v)", environment, a, b, errA, errB)
		}
		if err := got.check(); err != nil {
			t.Errorf("%s: %v", environment, err)
		}
	}
}

func TestResolvePrecedence(t *testing.T) {
	yes := true
	one := 1
	two := 2
	file := &Override{MinimumApprovers: &two}
	settings := &Override{RequiresApproval: &yes, MinimumApprovers: &one}
	got, err := Resolve("staging", file, settings)
	if err != nil || got.MinimumApprovers != 2 || got.RequiresApproval {
		t.Errorf("%+v, %v: the file and the settings are mixed", got, err)
	}
	if got, err := Resolve("staging", nil, settings); err != nil || !got.RequiresApproval || got.ApprovalTimeout != 4*time.Hour {
		t.Errorf("%+v, %v: the settings are not laid over the defaults", got, err)
	}
	if got, err := Resolve("production", nil, nil); err != nil || !got.RequiresApproval {
		t.Errorf("%+v, %v", got, err)
	}
}

func TestResolveRefuses(t *testing.T) {
	zero := 0
	none := time.Duration(0)
	word := "never"
	risk := model.Risk(9)
	zone := "Mars/Olympus"
	cases := map[string]struct {
		override Override
		want     error
	}{
		"approvers":        {Override{MinimumApprovers: &zero}, errRange},
		"approval timeout": {Override{ApprovalTimeout: &none}, errRange},
		"health timeout":   {Override{HealthCheckTimeout: &none}, errRange},
		"staging timeout":  {Override{StagingTimeout: &none}, errRange},
		"after rollback":   {Override{AfterRollback: &word}, errRange},
		"force push":       {Override{ForcePush: &word}, errRange},
		"risk":             {Override{MinimumRiskLevelForApproval: &risk}, errRange},
		"zone":             {Override{TimeZone: &zone}, errWindow},
		"empty hours":      {Override{AllowedHours: &Hours{60, 60}}, errWindow},
		"hours":            {Override{AllowedHours: &Hours{60, 6000}}, errWindow},
		"begins too late":  {Override{AllowedHours: &Hours{minutesPerDay, 60}}, errWindow},
		"blackout":         {Override{Blackouts: []Blackout{{}}}, errWindow},
		"blackouts":        {Override{Blackouts: make([]Blackout, maxBlackouts+1)}, errWindow},
		"no such day":      {Override{AllowedDays: []time.Weekday{9}}, errWindow},
	}
	for name, c := range cases {
		if _, err := Resolve("production", &c.override, nil); !errors.Is(err, c.want) {
			t.Errorf("%s: %v, want %v", name, err, c.want)
		}
	}
}

func TestNormaliseIsCanonical(t *testing.T) {
	texts := []string{
		"allowedDays: [Tue, Mon, Monday]\nallowedHours: {start: 9:00, end: 17:00}\napprovalTimeout: 1.00:00:00\nblackouts:\n" +
			"- {from: 2026-02-01, to: 2026-02-01, reason: b}\n- {from: 2026-01-01, to: 2026-01-01, reason: a}\n",
		"{\"TimeZone\": \"UTC\", \"ApprovalTimeout\": \"24h\", \"AllowedHours\": {\"Start\": \"09:00:00\", \"End\": \"17:00\"}," +
			"\"AllowedDays\": [\"Monday\", \"tuesday\"], \"Blackouts\": [{\"From\": \"2026-01-01T00:00:00Z\", \"To\": \"2026-01-02T01:00:00+01:00\"," +
			"\"Reason\": \"a\"}, {\"From\": \"2026-02-01\", \"To\": \"2026-02-02T00:00\", \"Reason\": \"b\"}]}",
	}
	var first []byte
	for _, text := range texts {
		override, problems := ParseEnvironment("x", "production", []byte(text))
		if len(problems) > 0 {
			t.Fatal(problems)
		}
		content, err := resolve(t, "production", &override).Normalise()
		if err != nil {
			t.Fatal(err)
		}
		if first == nil {
			first = content
		}
		if !bytes.Equal(first, content) {
			t.Errorf("%s\n%s", first, content)
		}
	}
	want := `{"requiresApproval":true,"minimumApprovers":1,"forbidAuthorApproval":false,"approvalTimeout":"24:00:00",` +
		`"allowedDays":["Monday","Tuesday"],"allowedHours":{"start":"09:00","end":"17:00"},"timeZone":"UTC","autoRollback":true,` +
		`"rollbackRequiresApproval":false,"afterRollback":"approve","forcePush":"approve","minimumRiskLevelForApproval":"Medium",` +
		`"healthCheckTimeout":"00:01:00","stagingTimeout":"00:01:00","blackouts":[` +
		`{"from":"2026-01-01T00:00:00Z","to":"2026-01-02T00:00:00Z","reason":"a"},` +
		`{"from":"2026-02-01T00:00:00Z","to":"2026-02-02T00:00:00Z","reason":"b"}]}`
	if string(first) != want {
		t.Errorf("%s\nwant %s", first, want)
	}
	again, err := FromNormalised(first)
	if err != nil {
		t.Fatal(err)
	}
	if second, err := again.Normalise(); err != nil || !bytes.Equal(first, second) {
		t.Errorf("%s, %v", second, err)
	}
}

// Days are sorted from Monday on, whatever their order in the file.
func TestDaysHaveOneOrder(t *testing.T) {
	override, problems := ParseEnvironment("x", "staging", []byte("allowedDays: [Sun, Wed, Mon, Sat]"))
	if len(problems) > 0 {
		t.Fatal(problems)
	}
	content, err := resolve(t, "staging", &override).Normalise()
	if err != nil || !bytes.Contains(content, []byte(`["Monday","Wednesday","Saturday","Sunday"]`)) {
		t.Errorf("%s, %v", content, err)
	}
}

// A list of all seven days has the same canonical form as no list.
func TestEveryDayHasOneSpelling(t *testing.T) {
	var spelled [][]byte
	for _, text := range []string{"{}", "allowedDays: [Sun, Mon, Tue, Wed, Thu, Fri, Sat]"} {
		override, problems := ParseEnvironment("x", "staging", []byte(text))
		if len(problems) > 0 {
			t.Fatal(problems)
		}
		content, err := resolve(t, "staging", &override).Normalise()
		if err != nil {
			t.Fatal(err)
		}
		spelled = append(spelled, content)
	}
	if !bytes.Equal(spelled[0], spelled[1]) {
		t.Errorf("%s\n%s", spelled[0], spelled[1])
	}
}

func TestFromNormalisedRefusesOther(t *testing.T) {
	_, err := FromNormalised([]byte(`{"requiresApproval":1}`))
	if _, ok := errors.AsType[model.Problem](err); !ok {
		t.Error(err)
	}
	if _, err := (Policy{}).Normalise(); !errors.Is(err, model.ErrUnknownRisk) {
		t.Error(err)
	}
}

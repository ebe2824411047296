package policy

import (
	"strings"
	"time"
	"unicode"

	"go.yaml.in/yaml/v3"

	"github.com/honua-io/honua-gitops/internal/model"
)

// environment reads the entry of one environment, and checks the policy that results from it and the defaults.
func (r *reader) environment(name string, f field) Override {
	before := len(r.problems)
	var o Override
	var blackouts field
	known := map[string]func(field){}
	for _, k := range keys() {
		known[k.name] = k.read(&o)
	}
	known[blackoutsKey] = func(f field) { blackouts = f } // until the time zone is known
	f.mapping(known)
	if blackouts.node != nil {
		o.Blackouts = readBlackouts(blackouts, o.zone())
	}
	if len(r.problems) == before {
		if _, err := o.over(Default(name)); err != nil {
			f.fail(model.CodeInvalid, "%v", err)
		}
	}
	return o
}

// into returns a reader that stores one value at target.
func into[T any](target **T, read func(field) (T, bool)) func(field) {
	return func(f field) {
		if value, ok := read(f); ok {
			*target = &value
		}
	}
}

// zone returns the time zone of the entry's local times.
func (o Override) zone() *time.Location {
	if o.TimeZone == nil {
		return time.UTC
	}
	location, err := loadZone(*o.TimeZone)
	if err != nil {
		return time.UTC
	}
	return location
}

func approvers(f field) (int, bool) { return f.integer(1, maxApprovers) }

func approvalTimeout(f field) (time.Duration, bool) { return f.span(maxApprovalTimeout, "365 days") }

func stepTimeout(f field) (time.Duration, bool) { return f.span(maxStepTimeout, "24 hours") }

func riskLevel(f field) (model.Risk, bool) {
	word, _ := f.word(model.RiskLevels()...)
	risk, err := model.ParseRisk(word) // no level has an empty name
	return risk, err == nil
}

func timeZone(f field) (string, bool) {
	name, ok := f.text()
	if !ok {
		return "", false
	}
	if _, err := loadZone(name); err != nil {
		f.fail(model.CodeInvalid, "%v", err)
		return "", false
	}
	return name, true
}

// days reads names of days, in full or as their first three letters.
func days(f field) []time.Weekday {
	list := []time.Weekday{}
	for _, element := range f.list() {
		text, ok := element.text()
		if !ok {
			continue
		}
		day, found := weekday(text)
		if !found {
			element.fail(model.CodeUnknownValue, "must be a day, like Monday or Mon")
			continue
		}
		list = append(list, day)
	}
	if f.node.Kind == yaml.SequenceNode && len(f.node.Content) == 0 {
		f.fail(model.CodeInvalid, "the window never opens without a day; leave the key out for every day")
	}
	return list
}

func weekday(text string) (time.Weekday, bool) {
	for day := time.Sunday; day <= time.Saturday; day++ {
		if strings.EqualFold(text, day.String()) || strings.EqualFold(text, day.String()[:3]) {
			return day, true
		}
	}
	return 0, false
}

func hours(f field) (Hours, bool) {
	var start, end *int
	f.mapping(map[string]func(field){
		"start": into(&start, func(f field) (int, bool) { return minuteOfDay(f, minutesPerDay-1) }),
		"end":   into(&end, func(f field) (int, bool) { return minuteOfDay(f, minutesPerDay) }),
	}, "start", "end")
	if start == nil || end == nil {
		return Hours{}, false
	}
	if *start == *end {
		f.fail(model.CodeInvalid, "the window never opens, because it ends when it begins (all day is 00:00 to 24:00)")
		return Hours{}, false
	}
	return Hours{Start: *start, End: *end}, true
}

// minuteOfDay reads HH:MM or HH:MM:00.
func minuteOfDay(f field, limit int) (int, bool) {
	text, ok := f.text()
	if !ok {
		return 0, false
	}
	if strings.Count(text, ":") == 2 {
		text = strings.TrimSuffix(text, ":00")
	}
	minute := minutesPerDay
	if text != "24:00" {
		clock, err := time.Parse("15:04", text)
		if err != nil {
			f.fail(model.CodeInvalid, `must be a time of the day, like "09:00"`)
			return 0, false
		}
		minute = clock.Hour()*60 + clock.Minute()
	}
	if minute > limit {
		f.fail(model.CodeOutOfRange, "must be before 24:00")
		return 0, false
	}
	return minute, true
}

// reason reads a short text for people.
func reason(f field) (string, bool) {
	text, ok := f.text()
	if !ok {
		return "", false
	}
	for _, r := range text {
		if !unicode.IsPrint(r) {
			f.fail(model.CodeInvalid, "must say why, in one line of up to 200 bytes; replace the character %U with a plain space", r)
			return "", false
		}
	}
	if strings.TrimSpace(text) == "" || len(text) > 200 {
		f.fail(model.CodeInvalid, "must say why, in one line of up to 200 bytes")
		return "", false
	}
	return text, true
}

package dataset

import (
	"fmt"
	"strings"
	"testing"

	"github.com/honua-io/honua-gitops/internal/geo"
	"github.com/honua-io/honua-gitops/internal/geo/rawjson"
	"github.com/honua-io/honua-gitops/internal/model"
	"github.com/honua-io/honua-gitops/internal/model/fileformat"
)

func errorsOf(findings []geo.Finding) (messages string) {
	for _, f := range findings {
		if !f.Warning {
			messages += f.Message
		}
	}
	return messages
}

func TestEpochIsObeyedAndNeverGuessed(t *testing.T) {
	for _, test := range []struct {
		value, kind, epoch string
		want, refusal      string
	}{
		{value: "1767225600000", kind: "date", epoch: model.EpochMilliseconds, want: `"2026-01-01"`},
		{value: "-3029443200000", kind: "date", epoch: model.EpochMilliseconds, want: `"1874-01-01"`},
		{value: "1767229261500", kind: "datetime", epoch: model.EpochMilliseconds, want: `"2026-01-01T01:01:01.5Z"`},
		{value: `"1767229261"`, kind: "datetime", epoch: model.EpochSeconds, want: `"2026-01-01T01:01:01Z"`},
		{value: `"2026-01-01"`, kind: "date", epoch: model.EpochSeconds, want: `"2026-01-01"`},
		{value: "null", kind: "date", epoch: model.EpochSeconds, want: "null"},
		{value: "1767225600000", kind: "date", epoch: model.EpochSeconds, refusal: "expected date"},
		{value: "1767225600", kind: "date", epoch: model.EpochMilliseconds, refusal: "January 1970"},
		{value: `"spring"`, kind: "date", epoch: model.EpochSeconds, refusal: "expected date"},
		{value: "1767225600000", kind: "date", refusal: "epoch"},
	} {
		for sourceType, content := range map[string]string{
			fileformat.GeoJSON: `{"type":"Feature","id":1,"properties":{"at":` + test.value + `},"geometry":null}`,
			fileformat.JSON:    `[{"lon":4.1,"lat":52.1,"at":` + test.value + `}]`,
			fileformat.CSV:     "lon,lat,at\n4.1,52.1," + test.value + "\n",
		} {
			l := newLab(t)
			layer := &model.Layer{Properties: []model.Property{{Name: "at", Type: test.kind, Epoch: test.epoch}}}
			source := model.DataSource{Type: sourceType, Dialect: model.NewestDialect, Files: l.commit(content).Files}
			source.Files[0].Path = "data/0." + strings.ToLower(sourceType)
			x, err := l.start(Config{}).Open(t.Context(), SpecOf(source, layer))
			var got, refusal string
			if err != nil {
				refusal = err.Error()
			} else {
				got = string(rawjson.Member(x.Properties(0), "at"))
				refusal = errorsOf(x.Check(layer))
				x.Close()
			}
			if (refusal == "") != (test.refusal == "") || !strings.Contains(refusal, test.refusal) || (refusal == "" && got != test.want) {
				t.Errorf("%s, %+v: got %s, and the refusal %q", sourceType, test, got, refusal)
			}
		}
	}
}

func TestDeclaredDatesOfGeoJSONAreServedAsRFC3339(t *testing.T) {
	for _, test := range []struct{ kind, value, want string }{
		{"datetime", `"2024\/01\/02 03:04:05+00"`, `"2024-01-02T03:04:05Z"`},
		{"datetime", `"2024-01-02 03:04:05.5+0530"`, `"2024-01-02T03:04:05.5+05:30"`},
		{"datetime", `"2024-01-02T03:04:05.000+00:00"`, `"2024-01-02T03:04:05.000+00:00"`},
		{"datetime", `"2024-01-02"`, `"2024-01-02"`},
		{"date", `"2024/01/02"`, `"2024-01-02"`},
		{"date", "20240102", "20240102"},
		{"string", `"2024/01/02"`, `"2024/01/02"`},
	} {
		for dialect, want := range map[model.Dialect]string{9: test.value, 10: test.want} {
			l := newLab(t)
			files := l.commit(`{"type":"Feature","properties":{"at":` + test.value + `},"geometry":null}`).Files
			source := model.DataSource{Type: fileformat.GeoJSON, Dialect: dialect, Files: files}
			layer := &model.Layer{Properties: []model.Property{{Name: "at", Type: test.kind}}}
			x := l.open(l.start(Config{}), SpecOf(source, layer))
			if got := string(rawjson.Member(x.Properties(0), "at")); got != want {
				t.Errorf("dialect %d, %+v: got %s", dialect, test, got)
			}
		}
	}
}

func TestLikelyEpochSkipsOnlyMissingValuesOpenEndsAndWrittenDates(t *testing.T) {
	for other, want := range map[string]bool{
		"null": true, `"2026-01-02"`: true, `"spring"`: false,
		"253402214400000": true, "95617584000000": false, // 9999-12-31 and 5000-01-01
	} {
		l := newLab(t)
		const feature = `{"type":"Feature","geometry":null,"properties":{"at":`
		spec := l.commit(`{"type":"FeatureCollection","features":[` + feature + "1767225600000}}," + feature + other + "}}]}")
		epoch, found := l.open(l.start(Config{}), spec).LikelyEpochs("at")["at"]
		if found != want || (found && epoch.Unit != model.EpochMilliseconds) {
			t.Errorf("beside %s: got %+v, %t", other, epoch, found)
		}
	}
}

// 20260102 looks like a date, but is imported as a Unix timestamp. It is not at midnight, so the column is a datetime.
func TestLikelyEpochCountsNumbersThatSpellADate(t *testing.T) {
	l := newLab(t)
	const feature = `{"type":"Feature","geometry":null,"properties":{"at":`
	spec := l.commit(`{"type":"FeatureCollection","features":[` + feature + "1767225600}}," + feature + "20260102}}]}")
	if epoch := l.open(l.start(Config{}), spec).LikelyEpochs("at")["at"]; epoch.Type != "datetime" {
		t.Errorf("got %+v", epoch)
	}
}

func TestDoubtfulEpochIsServedWithAWarning(t *testing.T) {
	for _, test := range []struct{ name, value, want string }{
		{"created_at", "1767229261", ""},
		{"created_at", "null", ""},
		{"created_by", "1767229261", "its name does not suggest a date"},
		{"MESS_DATUM", "2024010101", "do not look like seconds"},
	} {
		l := newLab(t)
		files := l.commit(`{"type":"Feature","id":1,"properties":{"` + test.name + `":` + test.value + `},"geometry":{"type":"Point","coordinates":[8,50]}}`).Files
		source := model.DataSource{Type: fileformat.GeoJSON, Dialect: model.NewestDialect, Files: files}
		layer := &model.Layer{Properties: []model.Property{{Name: test.name, Type: "datetime", Epoch: model.EpochSeconds}}}
		findings := l.open(l.start(Config{}), SpecOf(source, layer)).Check(layer)
		if errorsOf(findings) != "" || (len(findings) == 0) != (test.want == "") || !strings.Contains(fmt.Sprint(findings), test.want) {
			t.Errorf("%+v: got %+v", test, findings)
		}
	}
}

func TestLocalTimesOfJSONGetNoZone(t *testing.T) {
	const (
		local = `"2030-06-01T19:00:00"`
		utc   = `"2030-06-01T19:00:00Z"`
	)
	for _, test := range []struct{ value, epoch, want string }{
		{local, "", local},
		{`"2030\/06\/01 19:00"`, "", local},
		{local, model.EpochSeconds, local},
		{`"2030/06/01 19:00:00+00"`, "", utc},
		{"1906570800000", model.EpochMilliseconds, utc},
	} {
		for kind, content := range map[string]string{
			fileformat.GeoJSON: `{"type":"Feature","properties":{"at":` + test.value + `},"geometry":null}`,
			fileformat.JSON:    `[{"lon":4.1,"lat":52.1,"at":` + test.value + `}]`,
		} {
			for dialect, want := range map[model.Dialect]string{10: utc, 11: test.want} {
				l := newLab(t)
				source := model.DataSource{Type: kind, Dialect: dialect, Files: l.commit(content).Files}
				layer := &model.Layer{Properties: []model.Property{{Name: "at", Type: "datetime", Epoch: test.epoch}}}
				x := l.open(l.start(Config{}), SpecOf(source, layer))
				if got := string(rawjson.Member(x.Properties(0), "at")); got != want {
					t.Errorf("%s in dialect %d, %+v: got %s", kind, dialect, test, got)
				}
			}
		}
	}
}

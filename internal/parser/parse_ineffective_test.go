package parser

import (
	"strings"
	"testing"

	"github.com/honua-io/honua-gitops/internal/model"
)

// hidingFiles has a common layer homes, which the environment overrides unless own is "-".
type hidingFiles struct{ common, commonService, own, top, otherPath, other string }

func (h hidingFiles) model(t *testing.T) *model.Model {
	t.Helper()
	layer := func(more string) string { return `{"id":"homes","title":"T","datasource":"d",` + more + `}` }
	own := layer(h.own)
	if h.own == "-" {
		own = ""
	}
	files := []File{
		{Path: MetadataPath("prod"), Content: []byte(`{"include":["layers/*.json"],"services":[{"id":"own","layers":[` + own + `]}],` + h.top + `}`)},
		{Path: model.CommonFolder + "layers/homes.json", Content: []byte(`{"datasources":[{"id":"d","type":"GeoJSON","path":"data/a.json"}],
			"services":[{"id":"city","layers":[` + layer(h.common) + `],` + h.commonService + `}]}`)},
		{Path: model.CommonFolder + "data/a.json", Content: []byte(`{"Ogc":{"Access":"private"}}`)},
	}
	if h.otherPath != "" {
		files = append(files, File{Path: "environments/" + h.otherPath, Content: []byte(h.other)})
	}
	m, problems := Parse("prod", files)
	if m == nil {
		t.Fatalf("%+v: %v", h, problems)
	}
	if len(m.Ineffective) > 0 && len(model.NewProblems(m.Ineffective, problems)) > 0 {
		t.Errorf("%+v: validate does not warn: %v", h, problems)
	}
	return m
}

// A key that would hide something, and does not, is an error in the commit that introduces it, and a warning afterwards.
func TestIneffectiveKeys(t *testing.T) {
	const (
		filter  = `"filter":"a = 1"`
		private = `{"Ogc":{"Access":"private"}}`
	)
	const unread = "services:\n  - id: city\n    layers:\n      - {id: homes, access: private}\n"
	clean := hidingFiles{}.model(t)
	for files, want := range map[hidingFiles]string{
		{common: isPrivate}:                                                `repeat "access"`,
		{commonService: isPrivate}:                                         `repeat "access"`,
		{common: filter}:                                                   "repeat the filter",
		{common: `"query":{"autoFilter":{"cql":"a = 1"}}`}:                 "repeat the filter",
		{own: `"properties":[]`}:                                           "publishes every column",
		{own: `"fields":[]`}:                                               "publishes every column",
		{own: `"Fields":null`}:                                             "publishes every column",
		{own: `"Properties":null`}:                                         "publishes every column",
		{own: "-", common: `"properties":[]`}:                              "publishes every column",
		{top: `"catalog":{"access":"private"}`}:                            "catalog.access hides nothing",
		{otherPath: "common/appsettings.json", other: private}:             "is not read",
		{otherPath: "prod/appsettings.Production.json", other: private}:    "is not read",
		{otherPath: "prod/settings.yaml", other: "Ogc: {Access: Private}"}: "is not read",
		{otherPath: "common/metadata.yaml", other: unread}:                 "does not read",

		{common: isPrivate, own: isPublic}:                                "",
		{common: isPrivate, own: isPrivate}:                               "",
		{common: isPrivate, own: "-"}:                                     "",
		{common: filter, own: `"filter":"TRUE"`}:                          "",
		{common: `"properties":[]`}:                                       "",
		{top: `"catalog":{"title":"Town","access":"public"}`}:             "",
		{otherPath: "prod/appsettings.json", other: private}:              "",
		{otherPath: "prod/notes.json", other: `{"private": [`}:            "",
		{otherPath: "common/metadata.yaml", other: unread, own: isPublic}: "",
	} {
		m := files.model(t)
		errs := IntroducedErrors(clean, m)
		if want == "" && len(errs) == 0 {
			continue
		}
		if len(errs) != 1 || want == "" || !strings.Contains(errs[0].Message, want) || !model.HasErrors(errs) || errs[0].Line == 0 {
			t.Errorf("%+v: %v", files, errs)
		}
		if len(IntroducedErrors(nil, m)) != 1 || len(IntroducedErrors(m, m)) != 0 {
			t.Errorf("%+v: it must be an error in a first deployment, and not once it is active", files)
		}
	}
}

// A commit that makes a common layer private does so in every environment that includes it.
func TestSharedAccessIsNoExposure(t *testing.T) {
	public := hidingFiles{own: "-"}.model(t)
	private := hidingFiles{own: "-", common: isPrivate}.model(t)
	for _, pair := range [][2]*model.Model{{public, private}, {private, public}} {
		next := pair[0]
		other := pair[1]
		if len(next.Exposures(other)) != 1 || len(next.Exposures(other.WithSharedAccess(next))) != 0 {
			t.Errorf("%v", next.Exposures(other.WithSharedAccess(next)))
		}
	}
	if overriding := (hidingFiles{own: isPublic}).model(t); len(private.Exposures(overriding.WithSharedAccess(private))) != 1 {
		t.Error("an environment that overrides the layer stays public")
	}
}

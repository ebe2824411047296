package filediff

import (
	"bufio"
	"context"
	"encoding/json"
	"fmt"
	"io"
	"strings"

	"github.com/honua-io/honua-gitops/internal/change/compare"
	"github.com/honua-io/honua-gitops/internal/geo/rawjson"
)

// WriteGeoJSON compares the files, and streams every changed feature into one FeatureCollection. Additional top-level
// keys (GeoJSON "foreign members") say what else changed, and what was not compared.
func (s *Selection) WriteGeoJSON(ctx context.Context, w io.Writer, options Options) (*Report, error) {
	out := bufio.NewWriter(w) // Flush returns the first error
	fmt.Fprint(out, `{"type":"FeatureCollection","features":[`)
	separator := "\n"
	report, err := s.Compare(ctx, options, func(file *File, review *compare.Review, _ int) error {
		for d := range review.Features(ctx, compare.Options{}) {
			d.Feature = labelled(d, file)
			if _, err := fmt.Fprintf(out, "%s%s", separator, d.GeoJSON()); err != nil {
				return err
			}
			separator = ",\n"
		}
		return nil
	})
	if err != nil {
		return nil, err
	}
	alsoChanged := map[string][]OtherChange{}
	for _, f := range report.Files {
		if len(f.AlsoChanged) > 0 {
			alsoChanged[f.Path] = append(alsoChanged[f.Path], f.AlsoChanged...)
		}
	}
	members, err := json.Marshal(struct {
		Errors      []string                 `json:"errors,omitempty"`
		Skipped     []Skipped                `json:"skipped"`
		OtherFiles  int                      `json:"otherFiles"`
		NotExamined []string                 `json:"notExamined,omitempty"`
		AlsoChanged map[string][]OtherChange `json:"alsoChanged,omitempty"`
	}{report.Errors(), report.Skipped, report.OtherFiles, report.NotExamined, alsoChanged})
	if err != nil {
		return nil, err
	}
	fmt.Fprintf(out, "\n],%s\n", members[len("{"):])
	return report, out.Flush()
}

// labelled repeats the change among the properties, because GIS programs ignore other members. The id moves there too:
// a removed and an added feature may have the same one, which GDAL cannot convert.
func labelled(d compare.Difference, file *File) []byte {
	out := fmt.Appendf(nil, `{"type":"Feature","geometry":%s,"properties":{"diff_change":%q,"diff_file":%s,"diff_id":%s,"diff_columns":%s`,
		rawjson.Member(d.Feature, "geometry"), d.Change, rawjson.Quote(file.Path),
		rawjson.Quote(string(rawjson.Plain(rawjson.Member(d.Feature, "id")))), rawjson.Quote(strings.Join(d.Columns, ", ")))
	if file.Table != "" {
		out = fmt.Appendf(out, `,"diff_table":%s`, rawjson.Quote(file.Table))
	}
	for name, value := range rawjson.Members(rawjson.Member(d.Feature, "properties")) {
		column := string(name)
		switch strings.TrimRight(column, "_") {
		case "diff_change", "diff_file", "diff_table", "diff_id", "diff_columns":
			column += "_"
		}
		out = fmt.Appendf(out, ",%s:%s", rawjson.Quote(column), value)
	}
	return append(out, "}}"...)
}

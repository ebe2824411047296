package dataset

import (
	"fmt"
	"strings"
	"testing"

	"github.com/honua-io/honua-gitops/internal/model"
	"github.com/honua-io/honua-gitops/internal/model/fileformat"
)

func TestOptionsChooseTheOrderOfACSVPair(t *testing.T) {
	const pair = "name,geo\nVidin,\"22.5,43.5\"\n"
	for _, test := range []struct {
		dialect             model.Dialect
		content, x, y, want string
	}{
		{11, pair, "geo.0", "geo.1", "[22.5 43.5]"},
		{11, pair, "GEO.1", "geo.0", "[43.5 22.5]"},
		{11, "Towns\n" + pair, "geo.0", "geo.1", "[22.5 43.5]"},
		{11, pair, "", "", "--x geo.0 --y geo.1"},
		{11, "name,geo\nNara,\"34.5,135.5\"\n", "geo.0", "geo.1", "--x geo.1 --y geo.0"},
		{11, "geo,geo.0,geo.1\na,1.5,2.5\n", "geo.0", "geo.1", "[1.5 2.5]"},
		{11, pair, "geo.0", "geo.0", "no column"},
		{11, pair, "geo.0", "name.1", "no column"},
		{10, pair, "geo.0", "geo.1", "no column"},
	} {
		l := newLab(t)
		source := model.DataSource{Type: fileformat.CSV, Dialect: test.dialect, Files: l.commit(test.content).Files}
		source.Files[0].Path = "data/towns.csv"
		source.Options.X = test.x
		source.Options.Y = test.y
		x, err := l.start(Config{}).Open(t.Context(), SpecOf(source, &model.Layer{}))
		got := fmt.Sprint(err)
		if err == nil {
			got = fmt.Sprint(x.Bound(0).Min, x.Warnings())
			x.Close()
		}
		if !strings.Contains(got, test.want) {
			t.Errorf("%+v: got %s", test, got)
		}
	}
}

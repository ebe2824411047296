package shapefile

import (
	"archive/zip"
	"bytes"
	"errors"
	"maps"
	"math"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/honua-io/honua-gitops/internal/dataset/reader"
	"github.com/honua-io/honua-gitops/internal/model"
	"github.com/honua-io/honua-gitops/internal/model/dialects"
)

func clockwise(a, b float64) []float64 { return []float64{a, a, a, b, b, b, b, a, a, a} }
func reversed(a, b float64) []float64  { return []float64{a, a, b, a, b, b, a, b, a, a} }

// shapeCases have a shape and its geometry, in which each ring is only its first position.
func shapeCases() map[string][]byte {
	line := []float64{1, 2, 3, 4}
	corner := []float64{0, 0, 0, 9, 1, 1, 9, 0, 0, 0} // its box has more than it has
	return map[string][]byte{
		"null: ":                                        little(0),
		"no data: ":                                     little(1, -1e39, -1e39),
		"damaged count: ":                               little(8, [4]float64{}, 1<<31-1),
		"damaged parts: ":                               little(3, [4]float64{}, 2, 2, 0, 7, line),
		"Z: Point [1,2,3]":                              little(11, line),
		"M: Point [1,2]":                                little(21, line[:3]),
		"Z without data: Point [1,2]":                   little(11, 1.0, 2.0, math.NaN()),
		"several: MultiPoint [[1,2],[3,4]]":             little(8, [4]float64{}, 2, line),
		"Z: LineString [[1,2,5],[3,4,6]]":               little(shape(13, line), 0.0, 9.0, 5.0, 6.0),
		"empty part: LineString [[1,2],[3,4]]":          shape(3, line, nil),
		"hole first: Polygon [0,1]":                     shape(5, reversed(1, 2), clockwise(0, 9)),
		"all reversed: Polygon [0,1]":                   shape(5, reversed(0, 9), clockwise(1, 2)),
		"island as hole: MultiPolygon [[0],[5]]":        shape(5, corner, reversed(5, 6)),
		"pond on an island: MultiPolygon [[0,1],[2,3]]": shape(5, clockwise(0, 9), clockwise(2, 7), reversed(3, 6), reversed(1, 8)),
	}
}

func TestShapes(t *testing.T) {
	ring := regexp.MustCompile(`\[\[(\d),\d\](,\[\d,\d\]){4}\]`)
	for name, content := range shapeCases() {
		_, want, _ := strings.Cut(name, ": ")
		got := shapefile(dbf('C', "a", "b"), content, little(1, 3.0, 4.0)).read(t, reader.Options{})
		if ring.ReplaceAllString(strings.Join(got.Geometries, ";"), "$1") != want+";Point [3,4]" || (got.Warnings != "") != strings.HasPrefix(name, "damaged") {
			t.Errorf("%s: got %q, %q, %v", name, got.Geometries, got.Warnings, got.Err)
		}
	}
}

func TestNestingRingsIsBounded(t *testing.T) {
	corner := []float64{0, 0, 0, 9, 1, 1, 9, 0, 0, 0}
	rings := slices.Repeat([][]float64{corner, {5, 5}}, 4000) // each hole is in the box of each ring, and in none of the rings
	if _, err := new(converter).appendWKB(nil, shape(5, rings...)); !errors.Is(err, errRings) {
		t.Errorf("got %v", err)
	}
}

func TestFilesLooseAndPacked(t *testing.T) {
	type o = reader.Options
	const both = `"a" 1,2 "b" 3,4`
	values := func(letter byte, a, b string) func(files) { return func(f files) { f[".dbf"] = dbf(letter, a, b) } }
	metres := func(f files) { delete(f, ".prj"); copy(f[".shp"][36:], little(5e5, 5e6, 6e5, 6e6)) }
	bessel := func(f files) { f[".prj"] = []byte(strings.ReplaceAll(wgs84, "WGS_1984", "Bessel_1841")) }
	strict := o{Dialect: model.Dialect(5)}
	strictWith := func(encoding string) o { return o{Dialect: model.Dialect(5), Encoding: encoding} }
	newest := func(encoding string) o { return o{Dialect: dialects.Newest, Encoding: encoding} }
	declares := func(page, text string) func(files) {
		return func(f files) {
			f[".dbf"] = dbf('C', text, "b")
			f[".cpg"] = []byte(page)
		}
	}
	integer := map[string]string{"v": "integer"}
	korean := values('C', "\xbc\xad\xbf\xef", "b")
	for name, c := range map[string]struct {
		change     func(files)
		options    o
		want, says string
	}{
		"no index":         {func(f files) { delete(f, ".shx") }, o{}, both, ""},
		"no table":         {func(f files) { delete(f, ".dbf") }, o{}, " 1,2  3,4", "no .dbf"},
		"no system":        {func(f files) { delete(f, ".prj") }, o{}, both, "EPSG:4326"},
		"metres":           {metres, o{}, "", "error: not degrees; set srid"},
		"metres with srid": {metres, o{SRID: 25832}, both, ""},
		"unknown datum":    {bessel, o{}, "", "error: set srid"},
		"datum by srid":    {bessel, o{SRID: 4162}, both, ""},
		"same srid":        {func(files) {}, o{SRID: 4326}, both, ""},
		"other srid":       {func(files) {}, o{SRID: 3857}, "", "error: not srid 3857"},
		"deleted row":      {func(f files) { copy(f[".dbf"][65:], "*\x81") }, o{}, `"b" 3,4`, ""},
		"edited":           {func(f files) { x := f[".shx"]; f[".shx"] = slices.Concat(x[:100], x[108:], x[100:108]) }, o{}, `"a" 3,4 "b" 1,2`, ""},
		"repeated shape":   {func(f files) { f[".shx"] = append(f[".shx"], f[".shx"][100:]...) }, o{}, "", "error: shape 3 is not where"},
		"other index":      {func(f files) { f[".shx"][107] = 99 }, o{}, "", "error: shape 1 is not where"},
		"fewer rows":       {func(f files) { f[".dbf"] = dbf('C', "a") }, o{}, "", "error: the .dbf has 1 rows"},
		"more rows":        {func(f files) { f[".dbf"] = dbf('C', "a", "b", "c") }, o{}, "", "error: the .dbf has 3 rows"},
		"count of rows":    {func(f files) { f[".dbf"][7] = 0xff }, o{}, "", "error: .dbf is cut off"},
		"narrow rows":      {func(f files) { f[".dbf"][10] = 2 }, o{}, "", "error: do not fit"},
		"size of a shape":  {func(f files) { delete(f, ".shx"); copy(f[".shp"][104:], words(nil, 60<<20)) }, o{}, "", "error: .shp is cut off"},
		"huge shape":       {func(f files) { delete(f, ".shx"); f[".shp"][104] = 0xff }, o{}, "", "error: larger than 64 MiB"},
		"solids":           {func(f files) { f[".shp"][32] = 31 }, o{}, "", "error: ogr2ogr"},
		"unmarked":         {korean, newest(""), "", "error: row 1 of the .dbf is not UTF-8"},
		"language byte": {func(f files) {
			korean(f)
			f[".dbf"][29] = 78
			f[".cpg"] = []byte("System")
		}, o{}, `"서울" 1,2 "b" 3,4`, ""},
		"code page": {func(f files) {
			korean(f)
			f[".dbf"][29] = 3
			f[".cpg"] = []byte("ANSI 949\r\n")
		}, o{}, `"서울" 1,2 "b" 3,4`, ""},
		"option":        {func(f files) { korean(f); f[".cpg"] = []byte("UTF-8") }, o{Encoding: "euc-kr"}, `"서울" 1,2 "b" 3,4`, ""},
		"cut character": {values('C', "서울시", "b"), o{}, `"서울" 1,2 "b" 3,4`, ""},
		"western":       {values('C', "Old Caf\xe9", ""), o{}, `"Old Café" 1,2 null 3,4`, "windows-1252"},
		"numbers":       {values('N', "   -1.50", "********"), o{}, "-1.5 1,2 null 3,4", ""},
		"dates":         {values('D', "20300102", "00000000"), o{}, `"2030-01-02" 1,2 null 3,4`, ""},
		"bad date":      {values('D', "20301302", ""), o{}, "null 1,2 null 3,4", "is no date"},
		"booleans":      {values('L', "T", "?"), o{}, "true 1,2 null 3,4", ""},
		"listed":        {values('N', "7", ""), o{Types: map[string]string{"v": "string"}}, `"7" 1,2 null 3,4`, ""},

		"code as integer":        {values('C', "7", "01067"), o{Dialect: model.Dialect(5), Types: integer}, "", "error: row 2: the value of"},
		"code in 0.4.0":          {values('C', "7", "01067"), o{Dialect: model.Dialect(4), Types: integer}, "7 1,2 1067 3,4", ""},
		"text as integer":        {values('C', "7", ""), o{Dialect: model.Dialect(5), Types: integer}, "7 1,2 null 3,4", ""},
		"unknown page":           {declares("857", "\x98zmir"), strict, "", `error: the .cpg declares the code page "857"`},
		"unknown page, option":   {declares("857", "\x98zmir"), strictWith("windows-1252"), "", `error: "857"`},
		"unknown page, ASCII":    {declares("857", "a"), strict, both, ""},
		"unknown language":       {func(f files) { declares("", "\x98zmir")(f); f[".dbf"][29] = 107 }, strict, "", `error: the .dbf declares the code page "857"`},
		"number of a page":       {declares("28592", "Plze\xf2"), strict, `"Plzeň" 1,2 "b" 3,4`, ""},
		"language in the .cpg":   {declares("LDID/200", "Plze\xf2"), strict, `"Plzeň" 1,2 "b" 3,4`, ""},
		"page against a guess":   {declares("1250", "Plze\xf2"), strictWith("windows-1252"), "", "error: the .cpg declares windows-1250, but encoding is windows-1252"},
		"language against guess": {func(f files) { korean(f); f[".dbf"][29] = 3 }, strictWith("euc-kr"), `"서울" 1,2 "b" 3,4`, "declares windows-1252"},
		"wrong .cpg":             {func(f files) { korean(f); f[".cpg"] = []byte("UTF-8") }, strictWith("euc-kr"), `"서울" 1,2 "b" 3,4`, ""},
		"now UTF-8":              {declares("UTF-8", "北京"), strictWith("gbk"), `"北京" 1,2 "b" 3,4`, ""},
		"now UTF-8, cut off":     {declares("", "서울시"), strictWith("euc-kr"), `"서울" 1,2 "b" 3,4`, "read as UTF-8"},
		"UTF-8 in 0.4.0":         {declares("UTF-8", "北京"), o{Dialect: model.Dialect(4), Encoding: "gbk"}, `"鍖椾含" 1,2 "b" 3,4`, ""},

		"no guess":               {values('C', "Old Caf\xe9", ""), newest(""), "", "error: row 1 of the .dbf is not UTF-8"},
		"option before .cpg":     {declares("1252", "Plze\xf2"), newest("windows-1250"), `"Plzeň" 1,2 "b" 3,4`, ""},
		".cpg before header":     {func(f files) { declares("MS949", "\xbc\xad\xbf\xef")(f); f[".dbf"][29] = 3 }, newest(""), `"서울" 1,2 "b" 3,4`, ""},
		"header":                 {func(f files) { korean(f); f[".dbf"][29] = 78 }, newest(""), `"서울" 1,2 "b" 3,4`, ""},
		"UTF-8, cut off":         {values('C', "서울시", "b"), newest(""), `"서울" 1,2 "b" 3,4`, ""},
		"unsupported, ASCII":     {declares("857", "a"), newest(""), both, ""},
		"unsupported":            {declares("857", "\x98zmir"), newest(""), "", `error: declares the code page "857"`},
		"unsupported, overruled": {declares("857", "\xddzmir"), newest("windows-1254"), `"İzmir" 1,2 "b" 3,4`, ""},

		"misfit": {values('C', "7", "1,234"), o{Types: map[string]string{"v": "number"}}, "", "error: row 2: the value of"},
	} {
		t.Run(name, func(t *testing.T) {
			loose := twoPoints()
			c.change(loose)
			for _, f := range []files{loose, pack(t, zip.Deflate, map[string]files{"../my maps/a": loose, "__MACOSX/._a": {".shp": nil}})} {
				got := f.read(t, c.options)
				var rows []string
				for i := range got.Properties {
					rows = append(rows, got.Properties[i], got.Geometries[i])
				}
				text := strings.NewReplacer(`{"v":`, "", "}", "", "Point [", "", "]", "").Replace(strings.Join(rows, " "))
				got.Says(c.says)
				if got.Err == nil && text != c.want {
					t.Errorf("got %s, want %s", text, c.want)
				}
			}
		})
	}
}

func TestArchives(t *testing.T) {
	two := pack(t, zip.Store, map[string]files{"x/a": twoPoints(), `x\b`: shapefile(dbf('C', "marked"), little(0))})
	two.read(t, reader.Options{}).Says(`error: set table (--table) to one of "x/a", "x/b"`)
	two.read(t, reader.Options{Table: "c"}).Says(`error: no Shapefile "c"`)
	for table, want := range map[string]int{"A": 2, "x/b.shp": 1} {
		if got := two.read(t, reader.Options{Table: table}); len(got.Properties) != want {
			t.Errorf("%s: %q, %v", table, got.Properties, got.Err)
		}
	}
	files{".shp": bytes.Replace(two[".shp"], []byte("marked"), []byte("mocked"), 1)}.read(t, reader.Options{Table: "b"}).Says("error: checksum")
	pack(t, zip.Store, map[string]files{"a": twoPoints(), "A": {".dbf": nil}}).read(t, reader.Options{}).Says("error: twice")
	pack(t, zip.Deflate, map[string]files{"a": {".shp": make([]byte, minUnpacked+1)}}).read(t, reader.Options{}).Says("error: unpacks to more than")
}

func TestCompanionInLFS(t *testing.T) {
	f := twoPoints()
	f[".dbf"] = []byte("version https://git-lfs.github.com/spec/v1\n")
	f.read(t, reader.Options{}).Says("error: git add --renormalize a.dbf")
}

func TestWebMercatorIsKnownByItsName(t *testing.T) {
	for name, want := range map[string]int{"WGS_84_Pseudo_Mercator": 3857, "WGS_1984_World_Mercator": 0} {
		f := twoPoints()
		f[".prj"] = []byte(`PROJCS["` + name + `",` + wgs84 + `,PROJECTION["Mercator"],UNIT["Meter",1]]`)
		if got := f.read(t, reader.Options{}); got.Err != nil || got.System.EPSG != want {
			t.Errorf("%s: EPSG:%d, %v", name, got.System.EPSG, got.Err)
		}
	}
}

func FuzzRead(f *testing.F) {
	for name, content := range shapeCases() {
		seed := shapefile(dbf("CNDL"[len(name)%4], "20300102"), content)
		f.Add(seed[".shp"], seed[".shx"], seed[".dbf"], seed[".prj"])
	}
	f.Add(pack(f, zip.Store, map[string]files{"a": twoPoints()})[".shp"], []byte{}, []byte{}, []byte{})
	f.Fuzz(func(t *testing.T, shp, shx, dbf, prj []byte) {
		all := files{".shp": shp, ".shx": shx, ".dbf": dbf, ".prj": prj}
		maps.DeleteFunc(all, func(_ string, content []byte) bool { return len(content) == 0 })
		all.read(t, reader.Options{})
	})
}

func FuzzShape(f *testing.F) {
	for _, content := range shapeCases() {
		f.Add(content)
	}
	f.Fuzz(func(t *testing.T, content []byte) {
		if out, err := new(converter).appendWKB(nil, content); len(out) > 2*len(content) || (err != nil && len(out) > 0) {
			t.Errorf("%d bytes become %d, %v", len(content), len(out), err)
		}
	})
}

func TestTimeWithoutAZoneIsUTCOnlyInStoredVersions(t *testing.T) {
	const local = "2030-06-01 19:00"
	table := little(3, 1, uint16(65), uint16(17), [20]byte{}, [32]byte{0: 'v', 11: 'C', 16: 16}, byte('\r'))
	events := shapefile(append(table, " "+local...), little(1, 1.0, 2.0))
	for dialect, want := range map[model.Dialect]string{12: `{"v":"2030-06-01T19:00:00Z"}`, 13: `{"v":"2030-06-01T19:00:00"}`} {
		got := events.read(t, reader.Options{Dialect: dialect, Types: map[string]string{"v": "datetime"}})
		if got.Err != nil || got.Properties[0] != want {
			t.Errorf("dialect %d: %q, %v", dialect, got.Properties, got.Err)
		}
	}
}

func TestFileWithoutPRJNeedsSRID(t *testing.T) {
	f := twoPoints()
	delete(f, ".prj")
	f.read(t, reader.Options{Dialect: dialects.Newest}).Says("error: it has no .prj; set srid")
	f.read(t, reader.Options{Dialect: dialects.Newest, SRID: 4326}).Says("")
	f.read(t, reader.Options{Dialect: dialects.Newest, ForReview: true}).Says("is read as longitudes and latitudes")
	f.read(t, reader.Options{Dialect: dialects.StatedCRS - 1}).Says("is read as longitudes and latitudes")
}

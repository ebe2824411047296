package csvfile

import (
	"slices"
	"strings"
	"testing"

	"github.com/honua-io/honua-gitops/internal/dataset/reader"
	"github.com/honua-io/honua-gitops/internal/model/dialects"
)

func TestStatedHemisphereIsApplied(t *testing.T) {
	const west = "Point [-99.5,19.5]"
	const asWritten = "Point [99.5,19.5]"
	for _, test := range []struct{ text, x, y, want, says string }{
		{text: "Longitude (°W),Latitude (°N)\n99.5,19.5", want: west, says: `"Longitude (°W)" says west`},
		{text: "lon,lat\ndegrees_west,degrees_south\n99.5,19.5", want: "Point [-99.5,-19.5]", says: `"lat" says south`},
		{text: "n,lon,lat\n,W,N\na,99°30',19°30'", want: west, says: "says west"},
		{text: "Longitud O,Latitud N\n99.5,19.5", want: west, says: "says west"},
		{text: "lon_w,lat\n-99.5,19.5", want: west},
		{text: "lon_w,lat\n99.5 E,19.5", want: asWritten},
		{text: "\"lat_lon (N, W)\"\n\"19.5, 99.5\"", want: west, says: "says west"},
		{text: "A (W),B\n99.5,19.5", x: "A (W)", y: "B", want: west, says: "says west"},

		{text: "Längengrad O,Breitengrad N\n99.5,19.5", want: asWritten},
		{text: "lon_s,lat_s\n99.5,19.5", want: asWritten},
		{text: "LON_W84,LAT_W84\n99.5,19.5", want: asWritten},
		{text: "lon (E/W),lat (N/S)\n99.5,19.5", want: asWritten},
		{text: "lon (W negative),lat\n99.5,19.5", x: "lon (W negative)", y: "lat", want: asWritten},
		{text: "west,south,east,north\n99.5,19.5,100,20", x: "west", y: "south", want: asWritten},

		{text: "lon_w,lat\n99.5,19.5\n-3,4", says: "error: line 3: the heading of \"lon_w\" says west, but only some"},
		{text: "lon (O),lat\n99.5,19.5", says: "error: can mean east or west"},
	} {
		t.Run(test.text, func(t *testing.T) {
			got := read(t, test.text, reader.Options{Dialect: dialects.Newest, X: test.x, Y: test.y})
			got.Says(test.says)
			if got.Err == nil && !slices.Equal(got.Geometries, []string{test.want}) {
				t.Errorf("got %q, want %s", got.Geometries, test.want)
			}
		})
	}
	for name, o := range map[string]reader.Options{
		"a stored version": {Dialect: dialects.Workbooks},
		"a grid":           {Dialect: dialects.Newest, SRID: 2046},
	} {
		if got := read(t, "x,y\ndegrees_west,degrees_north\n99.5,19.5", o); !slices.Equal(got.Geometries, []string{asWritten}) {
			t.Errorf("%s: got %q, %v", name, got.Geometries, got.Err)
		}
	}
}

func TestColumnOfHemispheresIsApplied(t *testing.T) {
	const west = "Point [-99.5,19.5]"
	const both = "Point [-99.5,-19.5]"
	const asWritten = "Point [99.5,19.5]"
	for _, test := range []struct{ text, want, says string }{
		{"lat,N/S,lon,E/W\n19.5,S,99.5,W\n19.5,N,99.5,E\n19.5,,99.5,w", both + " " + asWritten + " " + west, `column "E/W" says west`},
		{"lat,dir,lon,dir2\n19.5,N,99.5,West", west, `"dir2" says`},
		{"lat,lon,EW\n19.5,99.5,W", west, "says west"},
		{"NS,EW,name,lat,lon\nS,W,a,19.5,99.5", both, "says west"},
		{"lon_dir,name,lat,lon\nW,a,19.5,99.5", west, "says west"},
		{"GPSLatitudeRef,GPSLongitudeRef,lat,lon\nS,W,19.5,99.5", both, "says west"},
		{"hemisphere,lat,lon\nSW,19.5,99.5\nWestern,19.5,99.5", both + " " + west, "says west"},
		{"latitud,longitud,hemisferio\n19.5,99.5,O", west, "says west"},
		{"hemisphere,lat_lon\nW,\"19.5, 99.5\"", west, "says west"},

		{"lat,lon,E/W\n19.5,-99.5,W\n19.5,99.5,E", west + " " + asWritten, ""},
		{"lat,lon,E/W\n19.5,99.5 E,W", asWritten, ""},
		{"lat,lon,direction\n19.5,99.5,W", asWritten, ""},
		{"E/W,lat,lon\nW,19.5,-99.5", west, ""},

		{"E/W,name,lat,lon\nW,a,19.5,99.5", "", "error: may have the hemispheres"},
		{"NS,EW,lat,lon\nS,W,19.5,-99.5", "", "error: only some coordinates have a minus sign"},
		{"lat,lon,E/O\n19.5,99.5,O", "", "error: can mean east or west"},
	} {
		t.Run(test.text, func(t *testing.T) {
			got := read(t, test.text, reader.Options{Dialect: dialects.Newest})
			got.Says(test.says)
			if got.Err == nil && strings.Join(got.Geometries, " ") != test.want {
				t.Errorf("got %q, want %s", got.Geometries, test.want)
			}
		})
	}
	if got := read(t, "lat,lon,EW\n19.5,99.5,W", reader.Options{Dialect: dialects.Workbooks}); !slices.Equal(got.Geometries, []string{asWritten}) {
		t.Errorf("a stored version: got %q, %v", got.Geometries, got.Err)
	}
}

func TestFurtherNamesOfCoordinates(t *testing.T) {
	for _, text := range []string{
		"Ylatitude,Xlongitude\n48.5,2.5", "coordonneesXY\n\"[2.5, 48.5]\"", "La\u0308ngengrad,Breitengrad\n2.5,48.5", "\u7d93\ufa01,\u7def\ufa01\n2.5,48.5",
	} {
		if got := read(t, text, reader.Options{Dialect: dialects.Newest}); !slices.Equal(got.Geometries, []string{"Point [2.5,48.5]"}) {
			t.Errorf("%q: got %q, %v", text, got.Geometries, got.Err)
		}
		if got := read(t, text, reader.Options{Dialect: dialects.Workbooks}); got.Err == nil {
			t.Errorf("%q is read in a stored version", text)
		}
	}
	read(t, "geom_x_y\n\"48.5, 2.5\"", reader.Options{Dialect: dialects.Newest}).Says("error: which coordinate comes first")
}

func TestNoteWithoutAHeadingIsLeftOutOnlyIfNoValueCanHaveShifted(t *testing.T) {
	const noted = "name,lon,lat,\nA,7.5,51.5,check this\n,,,and this\nB,7.6,51.6,\n"
	got := read(t, noted, reader.Options{Dialect: dialects.Newest})
	got.Says("line 2 and 1 more: values beside the table are left out")
	if want := []string{`{"name":"A","lon":7.5,"lat":51.5}`, `{"name":"B","lon":7.6,"lat":51.6}`}; !slices.Equal(got.Properties, want) {
		t.Errorf("got %q", got.Properties)
	}
	for _, text := range []string{strings.Replace(noted, "51.6,", "51.6", 1), strings.Replace(noted, "lat,", "lat", 1)} {
		read(t, text, reader.Options{Dialect: dialects.Newest}).Says("error: line 2 has 4 cells, but line 1 names 3 columns")
	}
}

func TestNewerErrorsOfExcelAreMissingValues(t *testing.T) {
	got := read(t, "n,lon,lat\n1,7,51\n#SPILL!,7,51", reader.Options{Dialect: dialects.Newest})
	if want := []string{`{"n":1,"lon":7,"lat":51}`, `{"n":null,"lon":7,"lat":51}`}; !slices.Equal(got.Properties, want) {
		t.Errorf("got %q, %v", got.Properties, got.Err)
	}
}

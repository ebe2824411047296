package shapefile

import (
	"archive/zip"
	"bytes"
	"encoding/binary"
	"maps"
	"slices"
	"strings"
	"testing"

	"github.com/honua-io/honua-gitops/internal/dataset/reader"
	"github.com/honua-io/honua-gitops/internal/dataset/reader/readertest"
)

// files are the parts of a Shapefile by their endings, or the members of an archive.
type files map[string][]byte

func little(values ...any) (out []byte) {
	for _, value := range values {
		if whole, ok := value.(int); ok {
			value = uint32(whole)
		}
		out, _ = binary.Append(out, binary.LittleEndian, value)
	}
	return out
}

func words(out []byte, size int) []byte { return binary.BigEndian.AppendUint32(out, uint32(size/2)) }

// shape returns lines or rings, each as x, y, x, y, ….
func shape(kind int, parts ...[]float64) []byte {
	var begins []uint32
	var xy []float64
	for _, part := range parts {
		begins = append(begins, uint32(len(xy)/2))
		xy = append(xy, part...)
	}
	return little(kind, [4]float64{}, len(parts), len(xy)/2, begins, xy)
}

const wgs84 = `GEOGCS["GCS_WGS_1984",DATUM["D_WGS_1984",SPHEROID["WGS_1984",6378137,298.257223563]],PRIMEM["Greenwich",0],UNIT["Degree",0.017453292519943295]]`

func shapefile(dbf []byte, shapes ...[]byte) files {
	var shp, shx []byte
	for i, s := range shapes {
		shx = words(words(shx, 100+len(shp)), len(s))
		shp = append(words(words(shp, 2*(i+1)), len(s)), s...)
	}
	whole := func(body []byte) []byte {
		return slices.Concat(words(append([]byte{0, 0, 0x27, 0x0a}, make([]byte, 20)...), 100+len(body)), little(1000, 1, [8]float64{1, 2, 3, 4}), body)
	}
	return files{".shp": whole(shp), ".shx": whole(shx), ".dbf": dbf, ".prj": []byte(wgs84)}
}

// dbf returns a table with the column v, which is 8 bytes wide. Its first row begins at byte 65.
func dbf(letter byte, values ...string) []byte {
	out := little(3, len(values), uint16(65), uint16(9), [20]byte{}, [32]byte{0: 'v', 11: letter, 16: 8}, byte('\r'))
	for _, value := range values {
		out = append(out, (" " + value + "        ")[:9]...)
	}
	return out
}

func twoPoints() files {
	return shapefile(dbf('C', "a", "b"), little(1, 1.0, 2.0), little(1, 3.0, 4.0))
}

func (f files) read(t testing.TB, options reader.Options) *readertest.Result {
	in := reader.Input{File: readertest.File("a.shp", f[".shp"]), Options: options, Sidecars: map[string]reader.File{}}
	for ending, content := range f {
		in.Sidecars[ending] = readertest.File("a"+ending, content)
	}
	return readertest.Read(t, Read, in)
}

// pack returns an archive with Shapefiles by their names. The endings are in capitals.
func pack(t testing.TB, method uint16, all map[string]files) files {
	var out bytes.Buffer
	archive := zip.NewWriter(&out)
	for _, name := range slices.Sorted(maps.Keys(all)) {
		for _, ending := range slices.Sorted(maps.Keys(all[name])) {
			member, err := archive.CreateHeader(&zip.FileHeader{Name: name + strings.ToUpper(ending), Method: method})
			if err == nil {
				_, err = member.Write(all[name][ending])
			}
			if err != nil {
				t.Fatal(err)
			}
		}
	}
	if err := archive.Close(); err != nil {
		t.Fatal(err)
	}
	return files{".shp": out.Bytes()}
}

package export

import (
	"bytes"
	"crypto/sha256"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"testing"
	"time"

	"github.com/honua-io/honua-gitops/internal/model"
)

// checksumOfFiles writes the same features in both formats, and returns one checksum of the two files.
func checksumOfFiles(t *testing.T, l Layer) string {
	t.Helper()
	l.Name = "parcels"
	l.Title = "Parcels"
	l.GeometryType = "Point"
	l.Key = "number"
	l.Updated = time.Unix(1e9, 0)
	l.Properties = []model.Property{{Name: "number", Type: "integer"}, {Name: "street", Type: "string", Description: "Its name"}}
	path := filepath.Join(t.TempDir(), "file")
	geoPackage, err := NewGeoPackage(t.Context(), path, l, 1<<30)
	if err != nil {
		t.Fatal(err)
	}
	var parquet bytes.Buffer
	for _, writer := range []Writer{geoPackage, NewParquet(&parquet, l)} {
		const feature = `{"id":%d,"properties":{"number":%[1]d,"street":"Street %[1]d"},"geometry":{"type":"Point","coordinates":[%s]}}`
		for i := range 200 {
			err = errors.Join(err, writer.Add(t.Context(), fmt.Appendf(nil, feature, i, fmt.Sprint(i%17, ".1,", i%23))))
		}
		err = errors.Join(err, writer.Add(t.Context(), fmt.Appendf(nil, feature, 200, "")), writer.Close(t.Context()))
	}
	content, readErr := os.ReadFile(path)
	if err := errors.Join(err, readErr); err != nil {
		t.Fatal(err)
	}
	return fmt.Sprintf("%.8x", sha256.Sum256(append(content, parquet.Bytes()...)))
}

// A URL with a key promises the same bytes on all nodes. Another version of a library can change the bytes of large files
// alone, so those versions count too.
func TestVersionChangesWithTheBytes(t *testing.T) {
	modules, err := os.ReadFile("../../../go.mod")
	if err != nil {
		t.Fatal(err)
	}
	libraries := regexp.MustCompile(`(compress|parquet-go|sqlite) v\S+`).FindAllString(string(modules), -1)
	const want = "3 e7b625de5fbe6e26 [compress v1.21.1 parquet-go v0.34.3 sqlite v1.64.0]"
	if got := fmt.Sprint(Version, " ", checksumOfFiles(t, describedLayer()), " ", libraries); got != want {
		t.Errorf("got %s, want %s: if this Version is released, raise it", got, want)
	}
}

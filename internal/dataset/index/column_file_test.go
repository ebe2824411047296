package index

import (
	"bytes"
	"context"
	"errors"
	"math/rand/v2"
	"os"
	"slices"
	"syscall"
	"testing"
	"time"

	"github.com/honua-io/honua-gitops/internal/dataset/reader"
	"github.com/honua-io/honua-gitops/internal/geo"
	"github.com/honua-io/honua-gitops/internal/model"
)

func TestColumnIndexOfOtherDataIsRefused(t *testing.T) {
	s := newSample(rand.New(rand.NewPCG(1, 0)), 10)
	other := newSample(rand.New(rand.NewPCG(2, 0)), 10)
	x := indexOf(t, reader.Schema{}, s.features...)
	path := attach(t, x, s.layer.Properties[0])[0]
	for name, err := range map[string]error{
		"another name":  x.AttachColumn(Column{"kind", "string"}, path),
		"another type":  x.AttachColumn(Column{"name", "uuid"}, path),
		"another index": indexOf(t, reader.Schema{}, other.features...).AttachColumn(Column{"name", "string"}, path),
	} {
		if !errors.Is(err, errDamaged) {
			t.Errorf("%s: %v", name, err)
		}
	}
}

func TestAbandonedQueryAsksForNoColumnIndex(t *testing.T) {
	s := newSample(rand.New(rand.NewPCG(1, 0)), minIndexedFeatures)
	x := indexOf(t, reader.Schema{}, s.features...)
	abandoned, abandon := context.WithCancel(t.Context())
	abandon()
	late, cancel := context.WithTimeout(t.Context(), 0)
	defer cancel()
	for ctx, want := range map[context.Context]bool{abandoned: false, late: true} {
		asked := false
		x.OnMissingColumn(func(Column) { asked = true })
		if _, err := ask(ctx, x, s.layer, geo.Query{Limit: 1, Sort: []geo.Sort{{Property: "name"}}}); !errors.Is(err, ctx.Err()) || asked != want {
			t.Errorf("%v: %v, asked: %t", ctx.Err(), err, asked)
		}
	}
}

// fullDisk takes no bytes.
type fullDisk struct{}

func (fullDisk) Write([]byte) (int, error) { return 0, syscall.ENOSPC }

func TestColumnIndexOnAFullDisk(t *testing.T) {
	x := indexOf(t, reader.Schema{}, newSample(rand.New(rand.NewPCG(1, 0)), 10).features...)
	if err := x.WriteColumn(t.Context(), Column{"name", "string"}, fullDisk{}); !errors.Is(err, syscall.ENOSPC) {
		t.Error(err)
	}
}

// overwrite replaces the beginning of a file in place, and sets the time of its last change to so much later.
func overwrite(path string, content []byte, later time.Duration) error {
	info, err := os.Stat(path)
	if err != nil {
		return err
	}
	file, err := os.OpenFile(path, os.O_WRONLY, 0)
	if err != nil {
		return err
	}
	_, err = file.Write(content)
	return errors.Join(err, file.Close(), os.Chtimes(path, time.Time{}, info.ModTime().Add(later)))
}

// The query fails rather than give a wrong answer, and the next one scans and asks for a new index.
func TestColumnIndexDamagedDuringAQuery(t *testing.T) {
	s := newSample(rand.New(rand.NewPCG(1, 0)), 3000)
	for name, harm := range map[string]func(path string) error{
		"overwritten":       func(path string) error { return overwrite(path, make([]byte, 4*len(s.rows)), time.Second) },
		"truncated":         func(path string) error { return os.Truncate(path, 0) },
		"garbled unnoticed": func(path string) error { return overwrite(path, bytes.Repeat([]byte{0x7f}, 4*len(s.rows)), 0) },
	} {
		x := indexOf(t, reader.Schema{}, s.features...)
		path := attach(t, x, s.layer.Properties[0])[0]
		var missing []Column
		x.OnMissingColumn(func(c Column) { missing = append(missing, c) })
		q := geo.Query{Limit: 2000, Sort: []geo.Sort{{Property: "name"}}}
		ctx := &interrupting{Context: t.Context(), meanwhile: func() {
			if err := harm(path); err != nil {
				t.Error(err)
			}
		}}
		err := x.Guard(func() error {
			_, err := ask(ctx, x, s.layer, q)
			return err
		})
		if !errors.Is(err, geo.ErrUnavailable) || x.Revoked() {
			t.Errorf("%s: %v; the index is revoked: %t", name, err, x.Revoked())
		}
		checkPages(t, s, q, x)
		if !slices.Contains(missing, Column{"name", "string"}) {
			t.Errorf("%s: asked for %v", name, missing)
		}
	}
}

func TestDamagedColumnIndexRevealsNoHiddenRow(t *testing.T) {
	s := newSample(rand.New(rand.NewPCG(1, 0)), 3000)
	s.layer.Filter = "kind = 'closed'" // the first value, whose rank is 0
	q := geo.Query{Limit: 10, Where: s.parse(t, s.layer.Filter)}
	tile := geo.Tile{Limit: 100, Query: q}
	pageWith := func(properties []model.Property) func(*Index) error {
		return func(x *Index) error {
			got, err := ask(t.Context(), x, &model.Layer{Filter: s.layer.Filter, Properties: properties}, q)
			if slices.ContainsFunc(got.ids, func(id int) bool { return s.rows[id].values["kind"] != "closed" }) {
				t.Errorf("the page has hidden rows: %v", got.ids)
			}
			return err
		}
	}
	for name, read := range map[string]func(*Index) error{
		"page":                                  pageWith(s.layer.Properties),
		"page without the column":               pageWith(s.layer.Properties[:2]),
		"page of a layer that lists no columns": pageWith(nil),
		"tile": func(x *Index) error {
			_, err := x.Tile(t.Context(), s.layer, tile)
			return err
		},
	} {
		x := indexOf(t, reader.Schema{}, s.features...)
		path := attach(t, x, s.layer.Properties[2])[0]
		content, err := os.ReadFile(path)
		if err != nil {
			t.Fatal(err)
		}
		clear(content[4*len(s.rows) : 8*len(s.rows)]) // all ranks
		if err := overwrite(path, content, 0); err != nil {
			t.Fatal(err)
		}
		if err := read(x); !errors.Is(err, errColumnDamaged) {
			t.Errorf("%s: %v", name, err)
		}
		if err := read(x); err != nil {
			t.Errorf("the next %s: %v", name, err)
		}
	}
}

func TestSameTilesWithAndWithoutColumnIndexes(t *testing.T) {
	r := rand.New(rand.NewPCG(1, 0))
	s := newSample(r, minIndexedFeatures)
	none := indexOf(t, reader.Schema{}, s.features...)
	all := indexOf(t, reader.Schema{}, s.features...)
	attach(t, all, s.layer.Properties...)
	size := 0
	for range 30 {
		filter := s.filter(r, 1)
		tile := geo.Tile{Limit: 100, Query: geo.Query{Where: s.parse(t, filter)}}
		want, wantErr := none.Tile(t.Context(), s.layer, tile)
		got, err := all.Tile(t.Context(), s.layer, tile)
		if err != nil || wantErr != nil || !bytes.Equal(got, want) {
			t.Errorf("%s: %d bytes, %v; want %d, %v", filter, len(got), err, len(want), wantErr)
		}
		size += len(got)
	}
	if size == 0 {
		t.Error("all tiles are empty")
	}
}

func TestDownloadEndsWhenItsDataAreRemoved(t *testing.T) {
	s := newSample(rand.New(rand.NewPCG(1, 0)), 10)
	x := indexOf(t, reader.Schema{}, s.features...)
	page, err := x.Query(t.Context(), s.layer, geo.Query{Limit: 10}, func([]byte) error {
		x.Revoke()
		return nil
	})
	if !errors.Is(err, geo.ErrUnavailable) || page.Returned != 1 {
		t.Errorf("%d features, %v", page.Returned, err)
	}
}

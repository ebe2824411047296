package leader

import (
	"cmp"
	"testing"

	"github.com/honua-io/honua-gitops/fsm"
	"github.com/honua-io/honua-gitops/fsm/bundle"
	"github.com/honua-io/honua-gitops/reconciler/catalog"
	"github.com/honua-io/honua-gitops/test/prototest"
)

func dataOf(texts ...string) *Candidate {
	c := &Candidate{contents: map[string][]byte{}}
	for _, text := range texts {
		hash := bundle.Digest([]byte(text))
		c.contents[hash], c.Data = []byte(text), append(c.Data, catalog.DataFile{Path: text + ".geojson", SHA256: hash, Size: int64(len(text))})
	}
	return c
}

func TestWhichDataAreTooLargeForTheLog(t *testing.T) {
	r := newDataRig(t, fsm.ThirdFormat)
	r.store.State().Settings().MaxBundleBytes = 12
	for want, c := range map[string]*Candidate{"": dataOf("roads", "rivers"), "power lines.geojson": dataOf("power lines"), "lakes.geojson": dataOf("roads", "rivers", "lakes")} {
		if got := cmp.Or(tooLargeForLog(r.store.State(), c.Data), &catalog.Problem{}); got.File != want {
			t.Errorf("got %+v, want %q", got, want)
		}
	}
}

func TestFirstPartOfAFileNamesTheOthers(t *testing.T) {
	c := dataOf("roads", "rivers")
	plain := func(raw []byte) []byte { return raw }
	const part = `store_data { sha256: %q size: 5 path: "roads.geojson" %s }`
	prototest.Equal(t, DataPart(c, c.Data[0], 0, plain), part, c.Data[0].SHA256, `data: "roads" together: "`+c.Data[1].SHA256+`"`)
	prototest.Equal(t, DataPart(c, c.Data[0], 2, plain), part, c.Data[0].SHA256, `data: "ads" offset: 2`)
	if got := DataPart(dataOf(), c.Data[0], 0, plain); got != nil {
		t.Errorf("without the content: %v", got)
	}
}

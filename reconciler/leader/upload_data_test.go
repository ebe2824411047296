package leader

import (
	"cmp"
	"context"
	"errors"
	"slices"
	"strings"
	"sync"
	"testing"

	"github.com/honua-io/honua-gitops/fsm"
	"github.com/honua-io/honua-gitops/fsm/bundle"
	"github.com/honua-io/honua-gitops/internal/model"
	pb "github.com/honua-io/honua-gitops/proto/honua/gitops/v1"
	"github.com/honua-io/honua-gitops/test/lib/prototest"
)

func dataOf(texts ...string) *Candidate {
	c := &Candidate{contents: map[string][]byte{}}
	for _, text := range texts {
		hash := bundle.Digest([]byte(text))
		c.contents[hash], c.Data = []byte(text), append(c.Data, model.DataFile{Path: text + ".geojson", SHA256: hash, Size: int64(len(text))})
	}
	return c
}

func TestDataInTheLogAreLimitedInSize(t *testing.T) {
	r := newDataRig(t, fsm.ThirdFormat)
	r.store.State().Settings().MaxBundleBytes = 12
	for want, c := range map[string]*Candidate{"": dataOf("roads", "rivers"), "power lines.geojson": dataOf("power lines"), "lakes.geojson": dataOf("roads", "rivers", "lakes")} {
		if got := cmp.Or(tooLargeForLog(r.store.State(), c.Data), &model.Problem{}); got.File != want {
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

// applying is a Proposer that applies each command to the state of a rig, and keeps the parts of data files.
type applying struct {
	rig   *rig
	parts []*pb.StoreData
}

func (a *applying) Propose(_ context.Context, _ uint64, payload *pb.Payload) (fsm.Result, error) {
	a.parts = append(a.parts, payload.GetStoreData())
	return a.rig.apply(payload), nil
}

func TestUploadThroughTheLogContinuesWhereItStopped(t *testing.T) {
	r := newRig(t)
	r.raiseToThird()
	c := dataOf(strings.Repeat("x", fsm.DataPart+1), "roads", "")
	c.Data[0].Path = "large"
	proposer := &applying{rig: r}
	term := &controlLoop{Config: Config{Store: r.store, Proposer: proposer}, uploadSlot: make(chan struct{}, 1), compressor: sync.OnceValue(bundle.NewCompressor)}
	first := DataPart(c, c.Data[0], 0, bundle.Compress)
	r.apply(first)
	if refusal, err := term.uploadData(t.Context(), c); refusal != nil || err != nil {
		t.Fatal(refusal, err)
	}
	var offsets []int64
	for _, part := range proposer.parts {
		offsets = append(offsets, part.GetOffset())
		if len(part.GetTogether()) > 0 {
			t.Errorf("%s makes room although there is enough", part.GetPath())
		}
	}
	if !slices.Equal(offsets, []int64{fsm.DataPart, 0, 0}) || slices.ContainsFunc(c.Data, func(d model.DataFile) bool { return !isStored(r.store.State(), d) }) {
		t.Errorf("parts at %v", offsets)
	}

	lost := dataOf("rivers", "lakes")
	delete(lost.contents, lost.Data[0].SHA256)
	if _, err := term.uploadData(t.Context(), lost); !errors.Is(err, errDataUpload) {
		t.Errorf("without the content: %v", err)
	}
	r.apply(&pb.Payload{Command: &pb.Payload_RemoveData{RemoveData: &pb.RemoveData{Sha256: lost.Data[0].SHA256, Reason: "private"}}})
	if refusal, _ := term.uploadData(t.Context(), lost); refusal == nil {
		t.Error("a removed file is not refused")
	}
}

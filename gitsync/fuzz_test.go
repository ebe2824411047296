package gitsync

import (
	"bytes"
	"errors"
	"io"
	"log/slog"
	"strings"
	"testing"
)

var shaA = strings.Repeat("a", 40)

// FuzzAnswer checks that no response of a child makes the parent crash, or use more memory than its limits allow.
func FuzzAnswer(f *testing.F) {
	var good, bad bytes.Buffer
	must(f, errors.Join(
		writeFrame(&good, frameHeader{Kind: frameReady}),
		writeFrame(&good, frameHeader{Kind: frameChoose}),
		writeFrame(&good, frameHeader{Kind: framePut, ID: shaA, Size: 4}),
		writeFrame(&good, frameHeader{Kind: frameChunk, Size: 4}, []byte("data")),
		writeFrame(&good, frameHeader{Kind: frameChunk}),
		writeResult(&good, &Result{Files: []File{{Path: "a", Content: []byte("content")}}, Policy: []byte("policy")}, nil),
		writeResult(&bad, nil, ErrGarbage),
	))
	for _, seed := range [][]byte{good.Bytes(), bad.Bytes(), good.Bytes()[:good.Len()-3], {0xff, 0xff, 0xff, 0xff}, {}} {
		f.Add(seed)
	}
	limits := Limits{MaxFileBytes: 64, MaxDataFileBytes: 8, MaxBundleBytes: 100, MaxFiles: 3, FetchMemoryBytes: 64 * mib}
	f.Fuzz(func(t *testing.T, data []byte) {
		store := &memoryStore{}
		to := &caller{requests: []Request{{Store: store, Selector: listSelector{}}}, results: func(_ int, got *Result, err error) {
			if (got == nil) == (err == nil) {
				t.Fatalf("%v and %v", got, err)
			}
			if got != nil && len(got.Files) > limits.MaxFiles {
				t.Errorf("%d files", len(got.Files))
			}
		}}
		w := worker{job: job{Limits: limits}, log: slog.New(slog.DiscardHandler), to: to}
		to.failRest(w.listen(io.Discard, bytes.NewReader(data)))
		for _, content := range store.puts {
			if int64(len(content)) > limits.MaxDataFileBytes {
				t.Errorf("%d bytes were stored", len(content))
			}
		}
	})
}

// FuzzCommit parses commits as old and broken tools wrote them.
func FuzzCommit(f *testing.F) {
	f.Add("tree " + shaA + "\nparent " + shaA + "\nauthor A <a@b> 1 +0000\ncommitter C <c@d> 2 +0100\n\nMessage\n\nCo-authored-by: E <e@f>\n")
	f.Add("tree " + shaA + "\nauthor \x00<<>> -1\n\n")
	f.Add("tree x\n\n")
	f.Fuzz(func(t *testing.T, raw string) {
		c, err := parseCommit(shaA, raw)
		if err != nil {
			return
		}
		for _, person := range c.contributors() {
			if strings.ContainsAny(person.Name+person.Email, "\x00\x1b") {
				t.Errorf("%q", person)
			}
		}
	})
}

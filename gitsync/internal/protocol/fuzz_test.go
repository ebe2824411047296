package protocol

import (
	"bytes"
	"io"
	"strings"
	"testing"

	"github.com/honua-io/honua-gitops/gitsync/internal/failure"
	"github.com/honua-io/honua-gitops/gitsync/internal/untrusted"
)

var shaA = strings.Repeat("a", 40)

// FuzzAdvertisement checks that no first response of a server causes a crash, or is read as a commit that is none.
func FuzzAdvertisement(f *testing.F) {
	for _, seed := range []string{
		"", "0000", "000eversion 2\n000cls-refs\n000afetch\n0000",
		"001e# service=git-upload-pack\n0000000eversion 2\n000cls-refs\n000afetch\n0000",
		"003e" + shaA + " refs/heads/main\x00 side-band-64k\n0000",
		"0045" + strings.Repeat("0", 40) + " capabilities^{}\x00 side-band-64k\n0000",
		"0010ERR go away\n", "0035shallow " + shaA + "\n0000", "ffff", "0004", "0003", "zzzz",
	} {
		f.Add([]byte(seed))
	}
	f.Fuzz(func(t *testing.T, data []byte) {
		scan := refScan{branch: "main"}
		_, err := readAdvertisement(bytes.NewReader(data), &scan)
		checkScan(t, scan, err)
	})
}

// FuzzListing reads responses to ls-refs.
func FuzzListing(f *testing.F) {
	for _, seed := range []string{
		"0000", "003d" + shaA + " refs/heads/main\n0000", "0052" + shaA + " refs/heads/main symref-target:refs/heads/x\n0000",
		"0010unborn HEAD\n0000", "003d" + shaA + " refs/heads/main\n", "0001", "003d" + shaA + "\trefs/heads/main\n0000",
		"003d" + shaA + " refs/heads/main\n003d" + strings.Repeat("b", 40) + " refs/heads/main\n0000",
	} {
		f.Add([]byte(seed))
	}
	f.Fuzz(func(t *testing.T, data []byte) {
		scan := refScan{branch: "main"}
		checkScan(t, scan, readListing(bytes.NewReader(data), &scan))
	})
}

func checkScan(t *testing.T, scan refScan, err error) {
	t.Helper()
	if err != nil && failure.Code(err) == "internal" {
		t.Errorf("an error without a code: %v", err)
	}
	if commit, err := scan.result(); err == nil && !untrusted.IsObjectName(commit) {
		t.Errorf("%q is not a commit", commit)
	}
}

// FuzzPackStream reads responses to a fetch, up to the pack.
func FuzzPackStream(f *testing.F) {
	f.Add([]byte("000dpackfile\n0009\x01PACK0000"), true)
	f.Add([]byte("0008NAK\n0009\x01PACK0000"), false)
	f.Add([]byte("0031ACK "+shaA+"\n0031ACK "+shaA+"\n0009\x01PACK0000"), false)
	f.Add([]byte("000dpackfile\n000d\x03go away\n"), true)
	f.Fuzz(func(t *testing.T, data []byte, version2 bool) {
		ad := advertisement{capabilities: map[string]string{"side-band-64k": ""}}
		if version2 {
			ad.version = 2
		}
		pack, err := openPack(bytes.NewReader(data), ad)
		if err == nil {
			_, err = io.Copy(io.Discard, pack)
		}
		if err != nil && failure.Code(err) == "internal" {
			t.Errorf("an error without a code: %v", err)
		}
	})
}

func FuzzRedact(f *testing.F) {
	f.Add("https://ada:secret@example.com/repo")
	f.Fuzz(func(t *testing.T, text string) {
		if got := Redact("https://ada:CANARY" + text); strings.Contains(text, "@") && !strings.ContainsAny(text, "/?#") && strings.Contains(got, "CANARY") {
			t.Errorf("%q shows the password", got)
		}
	})
}

package nodearchive

import (
	"bytes"
	"slices"
	"strings"
	"testing"
)

func TestArchiveDeletesTheFilesThatAnEarlierOneInstalled(t *testing.T) {
	installed := Installed{Digests: map[string]string{
		"files/a": "1", "files/b": "2", "files/c": "3", Environment: "4", GitCA: "5", "../not-ours": "6",
	}}
	for names, want := range map[string]string{
		"files/a files/b files/c git-ca.pem honua.env": "",
		"files/b git-ca.pem honua.env":                 "files/a files/c",
		"files/new honua.env":                          "files/a files/b files/c git-ca.pem",
		"":                                             "files/a files/b files/c git-ca.pem honua.env",
	} {
		next := &Archive{Files: map[string][]byte{}}
		for name := range strings.FieldsSeq(names) {
			next.Files[name] = []byte{}
		}
		if got := strings.Join(next.Deletes(installed), " "); got != want {
			t.Errorf("an archive with %q deletes %q, want %q", names, got, want)
		}
	}
}

func TestNodeHasOnlyTheRevisionThatItLastReceived(t *testing.T) {
	received := func() *Archive {
		return &Archive{Node: Node{Name: "b", Host: "b.example", Port: 7700}, Files: map[string][]byte{
			SharedSettings: []byte("{}"), Certificate: []byte("old"), Environment: []byte("A=1"), GitCA: []byte("ca"),
			"files/a": []byte("a"), "files/b": []byte("b"),
		}}
	}
	first := received()
	for name, test := range map[string]struct {
		change func(*Archive)
		// withoutDigests is the result for a node that has no record of its files.
		want, withoutDigests bool
	}{
		"the same":           {func(*Archive) {}, true, true},
		"a new certificate":  {func(a *Archive) { a.Files[Certificate] = []byte("new") }, true, true},
		"a variable":         {func(a *Archive) { a.Files[Environment] = []byte("A=2") }, false, true},
		"a Git file":         {func(a *Archive) { a.Files[GitCA] = []byte("other") }, false, true},
		"the last file":      {func(a *Archive) { a.Files["files/b"] = []byte("c") }, false, true},
		"a file less":        {func(a *Archive) { delete(a.Files, "files/a") }, false, true},
		"an empty file more": {func(a *Archive) { a.Files["files/c"] = []byte{} }, false, true},
		"other settings":     {func(a *Archive) { a.Files[SharedSettings] = []byte("{ }") }, false, false},
		"another host":       {func(a *Archive) { a.Node.Host = "c.example" }, false, false},
		"another HTTP port":  {func(a *Archive) { a.Node.HTTPPort = 8080 }, false, false},
	} {
		next := received()
		test.change(next)
		installed := Installed{Node: first.Node, Shared: first.Files[SharedSettings]}
		withoutDigests := installed.Has(next.Revision())
		installed.Digests = first.Digests()
		if got := installed.Has(next.Revision()); got != test.want || withoutDigests != test.withoutDigests {
			t.Errorf("%s: got %t, and without digests %t", name, got, withoutDigests)
		}
	}
}

func TestEnvironmentReportsItsFirstInvalidLineAndKeepsTheOthers(t *testing.T) {
	got, err := ParseEnvironment([]byte("A=1\nexport B=2\nC=\"\"\n3=4\nD=\"\n"))
	want := []string{"A=1", "C=", `D="`}
	if !slices.Equal(got, want) || err == nil || !strings.Contains(err.Error(), "line 2 ") {
		t.Errorf("got %q, %v; want %q and an error about line 2", got, err, want)
	}
}

func TestArchiveIsLimitedTo8MiB(t *testing.T) {
	// In a tar file, each of the six usual files takes two blocks, the extra file one for its header, and the end two.
	const room = 8<<20 - 15*512
	for size, fits := range map[int]bool{room: true, room + 1: false} {
		archive, err := Decode(bytes.NewReader(packed(t, map[string][]byte{"files/a": make([]byte, size)})))
		if (err == nil) != fits || (fits && len(archive.Files["files/a"]) != size) {
			t.Errorf("a file of %d bytes: %v", size, err)
		}
	}
}

package planning_test

import (
	"bytes"
	"errors"
	"testing"

	"github.com/honua-io/honua-gitops/fsm/versioncodec"
	"github.com/honua-io/honua-gitops/internal/change/planning"
	"github.com/honua-io/honua-gitops/internal/model"
	"github.com/honua-io/honua-gitops/internal/parser"
)

func files() []parser.File {
	return []parser.File{
		{Path: "environments/common/shared.json", Content: []byte("{}")},
		{Path: "environments/prod/metadata.json", Content: []byte(`{"services": []}`)},
	}
}

func TestStoredVersionSurvivesEncoding(t *testing.T) {
	for name, policy := range map[string][]byte{"without policy": nil, "with policy": []byte(`{"a":1}`)} {
		t.Run(name, func(t *testing.T) {
			encoded, digest, err := planning.EncodeVersion(planning.StoredVersion{Files: files(), Policy: policy})
			if err != nil {
				t.Fatal(err)
			}
			opened, err := planning.UnpackVersion(versioncodec.Compress(encoded), int64(len(encoded)))
			if err != nil {
				t.Fatal(err)
			}
			if digest != versioncodec.Digest(encoded) || !bytes.Equal(opened.Policy, policy) || (policy == nil) != (opened.Policy == nil) {
				t.Fatalf("it opens as %+v", opened)
			}
			for i, f := range opened.Files {
				if want := files()[i]; f.Path != want.Path || !bytes.Equal(f.Content, want.Content) {
					t.Fatalf("file %d is %s", i, f.Path)
				}
			}
		})
	}
}

// I6: a digest means the same catalog in every build. A version in the first dialect keeps the digest that the first
// release gave it. The same files in a later dialect have another digest.
func TestI6DialectIsPartOfTheDigest(t *testing.T) {
	const released = "89f1f9b47f1134db7a4fe6471610c402f4eed0bac7504cb5f94f6270690c7148"
	_, strict, err := planning.EncodeVersion(planning.StoredVersion{Files: files(), Dialect: model.Dialect(1)})
	if err != nil || strict != released {
		t.Fatalf("the digest is %s, it was %s (%v)", strict, released, err)
	}
	encoded, lenient, err := planning.EncodeVersion(planning.StoredVersion{Files: files(), Dialect: model.Dialect(2)})
	if err != nil || lenient == strict {
		t.Fatalf("two dialects, one digest (%v)", err)
	}
	opened, err := planning.DecodeVersion(encoded)
	if err != nil || opened.Dialect != model.Dialect(2) || len(opened.Files) != len(files()) {
		t.Fatalf("it opens as %+v (%v)", opened, err)
	}
	encoded, _, err = planning.EncodeVersion(planning.StoredVersion{Files: files(), Dialect: model.NewestDialect + 1})
	if err != nil {
		t.Fatal(err)
	}
	if _, err := planning.DecodeVersion(encoded); !errors.Is(err, planning.ErrDialect) {
		t.Fatalf("a content of a later build opens: %v", err)
	}
}

// I6: the digest covers the policy too, because a version is identified by its digest.
func TestI6DigestCoversThePolicy(t *testing.T) {
	seen := map[string]bool{}
	for _, policy := range [][]byte{nil, []byte("{}"), []byte(`{"a":1}`)} {
		_, digest, err := planning.EncodeVersion(planning.StoredVersion{Files: files(), Policy: policy})
		if err != nil || seen[digest] {
			t.Fatalf("digest %s, error %v", digest, err)
		}
		seen[digest] = true
	}
}

func TestDamage(t *testing.T) {
	if _, err := planning.DecodeVersion([]byte("garbage")); err == nil {
		t.Fatal("garbage opens")
	}
	encoded, _, err := planning.EncodeVersion(planning.StoredVersion{Files: files()})
	if err != nil {
		t.Fatal(err)
	}
	if _, err := planning.UnpackVersion(versioncodec.Compress(encoded), int64(len(encoded))-1); err == nil {
		t.Fatal("a content of another size opens")
	}
	if _, _, err := planning.EncodeVersion(planning.StoredVersion{Files: append(files(), files()...)}); err == nil {
		t.Fatal("a file may be in a content once")
	}
}

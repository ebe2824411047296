package gossip

import (
	"bytes"
	"errors"
	"io"
	"log/slog"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/honua-io/honua-gitops/cluster/internal/failure"
)

func testKey(b byte) []byte { return bytes.Repeat([]byte{b}, 32) }

func openRing(t *testing.T, dir string, configured []byte, log io.Writer) *keyring {
	t.Helper()
	k, err := openKeyring(dir, configured, slog.New(slog.NewTextHandler(log, nil)))
	if err != nil {
		t.Fatal(err)
	}
	return k
}

// Each step of a rotation survives a restart, and other users cannot read the file.
func TestKeyringRotates(t *testing.T) {
	dir := t.TempDir()
	old := testKey(1)
	fresh := testKey(2)
	k := openRing(t, dir, old, io.Discard)
	step := func(operation KeyOperation, key []byte) (Keys, error) {
		return k.change(KeyChange{Operation: operation, Key: key})
	}
	if _, err := step(UseKey, fresh); !errors.Is(err, ErrUnknownKey) {
		t.Errorf("using what is not installed: %v", err)
	}
	if _, err := step(InstallKey, fresh[:31]); !errors.Is(err, ErrBadKey) {
		t.Errorf("a short key: %v", err)
	}
	for range 2 { // each step may be repeated
		if keys, err := step(InstallKey, fresh); err != nil || keys.Primary != KeyFingerprint(old) || len(keys.All) != 2 {
			t.Fatalf("%+v, %v", keys, err)
		}
	}
	k = openRing(t, dir, old, io.Discard)
	if keys, err := step(UseKey, fresh); err != nil || keys.Primary != KeyFingerprint(fresh) {
		t.Fatalf("%+v, %v", keys, err)
	}
	if _, err := step(RemoveKey, fresh); !errors.Is(err, ErrKeyInUse) {
		t.Errorf("removing the key in use: %v", err)
	}
	if keys, err := k.change(KeyChange{Operation: RemoveKey, Fingerprint: KeyFingerprint(old)}); err != nil || !slices.Equal(keys.All, []string{KeyFingerprint(fresh)}) {
		t.Fatalf("%+v, %v", keys, err)
	}
	var log bytes.Buffer
	k = openRing(t, dir, old, &log)
	if keys, err := k.change(KeyChange{}); err != nil || keys.Primary != KeyFingerprint(fresh) {
		t.Errorf("after a restart %+v, %v", keys, err)
	}
	if !strings.Contains(log.String(), "Cluster.GossipKey is none of the keys in use") {
		t.Errorf("log: %s", &log)
	}
	info, err := os.Stat(filepath.Join(dir, keyringFile))
	if err != nil || info.Mode().Perm() != 0o600 {
		t.Errorf("%v, %v", info.Mode(), err)
	}
}

func TestKeyringWithoutEncryption(t *testing.T) {
	k := openRing(t, t.TempDir(), nil, io.Discard)
	if _, err := k.change(KeyChange{}); !errors.Is(err, ErrNoKeyring) {
		t.Errorf("%v", err)
	}
}

func TestDamagedKeyringIsNamed(t *testing.T) {
	dir := t.TempDir()
	path := filepath.Join(dir, keyringFile)
	if err := os.WriteFile(path, []byte("[]"), 0o600); err != nil {
		t.Fatal(err)
	}
	_, err := openKeyring(dir, testKey(1), slog.New(slog.DiscardHandler))
	if !errors.Is(err, failure.ErrDataDirectory) || !strings.Contains(err.Error(), path) {
		t.Errorf("%v", err)
	}
}

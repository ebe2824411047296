package mmap

import (
	"os"
	"path/filepath"
	"testing"
)

func TestMappingOutlivesItsFile(t *testing.T) {
	path := filepath.Join(t.TempDir(), "file")
	if err := os.WriteFile(path, []byte("roads and rivers"), 0o600); err != nil {
		t.Fatal(err)
	}
	file, err := os.Open(path)
	if err != nil {
		t.Fatal(err)
	}
	content, err := Map(file, 5)
	if err != nil {
		t.Fatal(err)
	}
	if err := file.Close(); err != nil {
		t.Fatal(err)
	}
	if string(content) != "roads" {
		t.Errorf("mapped %q", content)
	}
	if err := Unmap(content); err != nil {
		t.Error(err)
	}
}

package connection

import (
	"errors"
	"os"
	"path/filepath"
	"strings"
	"testing"
)

func TestFilesForTLS(t *testing.T) {
	empty := filepath.Join(t.TempDir(), "ca.pem")
	if err := os.WriteFile(empty, []byte("to be filled\n"), 0o600); err != nil {
		t.Fatal(err)
	}
	for want, files := range map[string][3]string{
		"holds no certificate":                         {empty, "", ""},
		"a certificate and its key are given together": {"", "", "ann.key"},
	} {
		if _, err := LoadTLS(files[0], files[1], files[2]); !errors.Is(err, ErrConfig) || !strings.Contains(err.Error(), want) {
			t.Errorf("%q: %v", files, err)
		}
	}
}

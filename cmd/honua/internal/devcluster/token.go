package devcluster

import (
	"crypto/rand"
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"strings"
)

func (l Layout) tokenFile() string { return filepath.Join(l.dir, "token") }

// token returns the token that reads private layers. It stays the same from run to run, because programs remember it.
func (l Layout) token() (string, error) {
	token, err := os.ReadFile(l.tokenFile())
	if errors.Is(err, fs.ErrNotExist) {
		token = []byte("honua_" + strings.ToLower(rand.Text()+rand.Text()))
		err = os.WriteFile(l.tokenFile(), token, 0o600)
	}
	return string(token), err
}

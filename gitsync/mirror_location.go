package gitsync

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"

	"github.com/honua-io/honua-gitops/gitsync/internal/repository"
)

// Place chooses the directory of the mirror. It is dir if that is missing, empty or a mirror of ours. Otherwise the
// files in dir belong to an operator and are never changed, and the mirror is in fallback. origin is then the URL of
// the remote "origin" of the clone in dir, or "" if there is none. An empty dir means fallback.
func Place(dir, fallback string) (mirrorDir, origin string, err error) {
	if dir == "" {
		return fallback, "", nil
	}
	owned, err := isOurs(dir)
	if err != nil {
		return "", "", err
	}
	if owned {
		return dir, "", nil
	}
	origin, err = originOf(dir)
	if err != nil && !errors.Is(err, ErrUnavailable) && !errors.Is(err, ErrConfig) {
		return "", "", err
	}
	return fallback, origin, nil
}

// originOf returns the URL of the remote "origin" of the clone in dir. It only reads. It fails
// with ErrUnavailable if dir holds no repository, and with ErrConfig if that has no origin.
// The URL may hold a password: show it through protocol.Redact.
func originOf(dir string) (url string, err error) {
	found, err := repository.FindObjects(dir)
	if err != nil {
		return "", err
	}
	url = found.Config(`remote "origin"`, "url")
	if url == "" {
		return "", fmt.Errorf("%w: the repository in %s has no remote named origin; set GitOps.RepositoryUrl", ErrConfig, dir)
	}
	if !strings.Contains(url, ":") && !filepath.IsAbs(url) {
		url = filepath.Join(dir, url)
	}
	if filepath.IsAbs(url) { // a plain path is fine for git and means this
		return "file://" + filepath.ToSlash(url), nil
	}
	return url, nil
}

// exists reports whether a path exists, without following a final link.
func exists(path string) bool {
	_, err := os.Lstat(path)
	return err == nil
}

//go:build manual

package main

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"time"

	"github.com/spf13/cobra/doc"

	"github.com/honua-io/honua-gitops/cmd/honua/internal/cli"
	"github.com/honua-io/honua-gitops/internal/buildinfo"
)

// With the tag manual, main writes the manual pages and completions of the command line into a folder, for packages:
//
//	SOURCE_DATE_EPOCH=1797604800 go run -tags manual ./cmd/honua DIR
func main() {
	if err := document(os.Args[1:]); err != nil {
		fmt.Fprintln(os.Stderr, err)
		os.Exit(1)
	}
}

func document(args []string) error {
	if len(args) != 1 {
		return errors.New("name the folder to write to")
	}
	seconds, err := strconv.ParseInt(os.Getenv("SOURCE_DATE_EPOCH"), 10, 64)
	if err != nil {
		return fmt.Errorf("SOURCE_DATE_EPOCH has to be the time of the commit: %w", err)
	}
	root := newRootCommand(cli.NewSession(strings.NewReader(""), os.Stdout, os.Stderr, func(string) string { return "" }))
	root.DisableAutoGenTag = true
	pages := filepath.Join(args[0], "man")
	if err := os.MkdirAll(pages, 0o755); err != nil {
		return err
	}
	when := time.Unix(seconds, 0).UTC()
	header := doc.GenManHeader{Title: "HONUA", Section: "1", Date: &when, Source: "Honua GitOps " + buildinfo.Get().Version, Manual: "Honua GitOps"}
	if err := doc.GenManTree(root, &header, pages); err != nil {
		return err
	}
	return errors.Join(
		root.GenBashCompletionFileV2(filepath.Join(args[0], "honua.bash"), true),
		root.GenZshCompletionFile(filepath.Join(args[0], "honua.zsh")),
		root.GenFishCompletionFile(filepath.Join(args[0], "honua.fish"), true),
	)
}

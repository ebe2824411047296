//go:build unix

// Command release prints the path of the newest release's binary, which it builds if it has to.
package main

import (
	"fmt"
	"os"
	"path/filepath"

	"github.com/honua-io/honua-gitops/test/compat/released"
)

func main() {
	dir, err := released.Prepare(released.Newest)
	if err != nil {
		fmt.Fprintln(os.Stderr, err)
		os.Exit(1)
	}
	fmt.Println(filepath.Join(dir, "honua"))
}

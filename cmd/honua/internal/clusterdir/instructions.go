package clusterdir

import (
	"fmt"
	"io"
	"os"
	"path/filepath"
	"runtime"
	"strings"

	"github.com/honua-io/honua-gitops/cmd/honua/internal/nodearchive"
	"github.com/honua-io/honua-gitops/internal/syntax/shell"
)

// ApplyCommand returns the command that makes the machines match a directory.
func ApplyCommand(dir string) string { return "honua cluster apply --dir " + shell.QuoteIfNeeded(dir) }

// PrintInstallCommands prints the two commands that install each node's archive by hand.
func PrintInstallCommands(w io.Writer, dir string, nodes []nodearchive.Node) {
	binary, err := os.Executable()
	if err != nil || runtime.GOOS != "linux" {
		binary = "honua"
		fmt.Fprintln(w, "  # honua is the binary for Linux")
	}
	for _, node := range nodes {
		destination := node.Host
		if strings.Contains(destination, ":") { // IPv6
			destination = "[" + destination + "]"
		}
		archive := filepath.ToSlash(ArchivePath(dir, node.Name))
		printCommand(w, "scp", binary, archive, destination+":")
		remote := shell.QuoteIfNeeded("./" + filepath.Base(binary)) // the remote shell parses the command again
		printCommand(w, "ssh", "-t", node.Host, "sudo", remote, "node", "install", filepath.Base(archive))
	}
}

func printCommand(w io.Writer, words ...string) {
	for i, word := range words {
		words[i] = shell.QuoteIfNeeded(word)
	}
	fmt.Fprintln(w, " ", strings.Join(words, " "))
}

// Node returns a node by its name. If the directory has only its certificate, the name stands in for its host.
func (d *Dir) Node(name string) nodearchive.Node {
	if i := d.index(name); i >= 0 {
		return d.Nodes[i]
	}
	return nodearchive.Node{Name: name, Host: name}
}

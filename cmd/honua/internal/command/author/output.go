package author

import (
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"runtime"
	"time"

	"github.com/spf13/cobra"

	"github.com/honua-io/honua-gitops/cmd/honua/internal/cli"
)

// outputFlags say where the output of `diff` and `plan` goes.
type outputFlags struct {
	file string
	open bool
	// terminal is the standard output while the session prints to a file.
	terminal io.Writer
}

func (o *outputFlags) register(command *cobra.Command) {
	command.Flags().StringVar(&o.file, "output-file", "", "write the output to this `FILE`")
	command.Flags().BoolVar(&o.open, "open", false, "show the changes on a map, in the browser")
}

// run calls a function that prints to the session, and sends its output where the flags say.
func (o *outputFlags) run(cmd *cobra.Command, s *cli.Session, write func() error) error {
	if o.open && s.Flags.Output != cli.FormatTable && s.Flags.Output != formatHTML {
		return &cli.UsageError{Command: cmd, Err: errors.New("--open shows the HTML page: leave out -o")}
	}
	if o.open {
		s.Flags.Output = formatHTML
	}
	if o.file == cli.StandardStream && o.open {
		return &cli.UsageError{Command: cmd, Err: errors.New("--open needs a file: name one, or leave out --output-file")}
	}
	if o.file == cli.StandardStream || (o.file == "" && !o.open) {
		return write()
	}
	// The file is created last, because it may be among those that are compared.
	draft, err := os.CreateTemp("", "honua-output-")
	if err != nil {
		return err
	}
	defer func() { _ = errors.Join(draft.Close(), os.Remove(draft.Name())) }() // what is left is the system's to clean
	o.terminal = s.Out
	s.Out = draft
	outcome := write()
	s.Out = o.terminal
	size, err := draft.Seek(0, io.SeekCurrent)
	isComplete := outcome == nil || errors.Is(outcome, cli.ErrPending) || errors.Is(outcome, cli.ErrReported)
	if err != nil || !isComplete || (size == 0 && o.open) {
		return errors.Join(outcome, err)
	}
	if err := o.deliver(cmd.Context(), s, io.NewSectionReader(draft, 0, size)); err != nil {
		return err
	}
	return outcome
}

func (o *outputFlags) deliver(ctx context.Context, s *cli.Session, output io.Reader) error {
	file, err := o.create(s)
	if err != nil {
		return err
	}
	_, err = io.Copy(file, output)
	if err := errors.Join(err, file.Close()); err != nil || !o.open {
		return err
	}
	page, err := filepath.Abs(file.Name())
	if err != nil {
		return err
	}
	fmt.Fprintln(s.Out, "The review is in", page)
	if err := s.OpenBrowser(ctx, page); err != nil {
		fmt.Fprintf(s.Err, "No browser could be started (%v). Open the file yourself, or set BROWSER.\n", err)
	}
	return nil
}

// create returns the file for the output. Without a name it is one that only the user can read. It stays, because the
// browser opens it after the command has exited.
func (o *outputFlags) create(s *cli.Session) (*os.File, error) {
	const pattern = "honua-review-*.html"
	if o.file != "" {
		return os.Create(o.file)
	}
	// A browser in a Snap sandbox has a temporary folder of its own, and cannot read hidden folders.
	if home := s.Env("HOME"); runtime.GOOS == "linux" && home != "" {
		folder := filepath.Join(home, "honua-reviews")
		_ = os.Mkdir(folder, 0o700) // it may exist
		removeOldFiles(folder, pattern)
		if file, err := os.CreateTemp(folder, pattern); err == nil {
			return file, nil
		}
	}
	return os.CreateTemp("", pattern)
}

// removeOldFiles does for a folder what the system does for temporary files.
func removeOldFiles(folder, pattern string) {
	const maxAge = 24 * time.Hour
	entries, _ := os.ReadDir(folder) // a later run tries again
	for _, entry := range entries {
		matches, _ := filepath.Match(pattern, entry.Name())
		if info, err := entry.Info(); matches && err == nil && time.Since(info.ModTime()) > maxAge {
			_ = os.Remove(filepath.Join(folder, entry.Name()))
		}
	}
}

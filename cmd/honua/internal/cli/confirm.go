package cli

import (
	"bufio"
	"errors"
	"fmt"
	"io"
	"strings"
)

// Confirm asks a question. Every answer except "yes" means no.
func (s *Session) Confirm(question string) error {
	fmt.Fprintf(s.Err, "%s\nType yes to continue: ", question)
	line, err := bufio.NewReader(io.LimitReader(s.In, 1024)).ReadString('\n')
	if strings.TrimSpace(line) == "yes" {
		return nil
	}
	if err != nil {
		fmt.Fprintln(s.Err)
		return fmt.Errorf("%w; --yes answers it in scripts", ErrNotConfirmed)
	}
	return ErrNotConfirmed
}

// Ask asks a question, and returns the answer. That is empty if the input has ended.
func (s *Session) Ask(question string) string {
	fmt.Fprintf(s.Err, "%s ", question)
	line, _ := bufio.NewReader(io.LimitReader(s.In, 1024)).ReadString('\n')
	return strings.TrimSpace(line)
}

// ErrNotConfirmed means that the operator did not answer yes.
var ErrNotConfirmed = errors.New("not done: it was not confirmed")

package cli

import (
	"errors"
	"io"
)

// StandardStream is the argument that stands for standard input or output, where a file is expected.
const StandardStream = "-"

// TakeOutput returns standard output for binary content, and makes the session print to standard error instead. It refuses
// a terminal.
func (s *Session) TakeOutput() (io.Writer, error) {
	if isTerminal(s.Out) {
		return nil, errors.New("standard output is a terminal: pipe it into a program, or name a file")
	}
	out := s.Out
	s.Out = s.Err
	return out, nil
}

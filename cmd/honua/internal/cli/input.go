package cli

import (
	"fmt"
	"io"
	"os"
)

// maxInput is the largest file that a command reads, in bytes.
const maxInput = 16 << 20

// ReadInput reads a file that the command line names.
func ReadInput(path string) ([]byte, error) {
	file, err := os.Open(path)
	if err != nil {
		return nil, err
	}
	defer file.Close() //nolint:errcheck // it was only read
	content, err := io.ReadAll(io.LimitReader(file, maxInput+1))
	if err == nil && len(content) > maxInput {
		err = fmt.Errorf("%s has more than %d bytes", path, maxInput)
	}
	return content, err
}

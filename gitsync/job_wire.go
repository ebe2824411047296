package gitsync

import (
	"bufio"
	"encoding/json"
	"io"
	"slices"
	"strings"
)

// writeJob writes a job as a line of JSON, followed by the DeployedData of each request. That can have megabytes, which
// would take longer to decode than the commit takes to read.
func writeJob(to io.Writer, j job) error {
	bare := j
	bare.Requests = slices.Clone(j.Requests)
	for i := range bare.Requests {
		t := &bare.Requests[i]
		t.DeployedBytes = len(t.DeployedData)
		t.DeployedData = ""
	}
	if err := json.NewEncoder(to).Encode(bare); err != nil { //nolint:gosec // the child needs the password, and reads it from a pipe
		return err
	}
	for _, t := range j.Requests {
		if t.DeployedData == "" {
			continue
		}
		if _, err := io.WriteString(to, t.DeployedData); err != nil {
			return err
		}
	}
	return nil
}

// readJob reads the output of writeJob.
func readJob(from *bufio.Reader) (j job, err error) {
	line, _ := from.ReadBytes('\n') // a line that is cut off is not valid JSON
	if err := json.Unmarshal(line, &j); err != nil {
		return j, err
	}
	for i := range j.Requests {
		t := &j.Requests[i]
		if t.DeployedBytes <= 0 {
			continue
		}
		var patterns strings.Builder
		patterns.Grow(t.DeployedBytes)
		if _, err := io.CopyN(&patterns, from, int64(t.DeployedBytes)); err != nil {
			return j, err
		}
		t.DeployedData = patterns.String()
	}
	return j, nil
}

package pages

import (
	"regexp"
	"slices"
	"strings"
	"testing"
)

// ellipsis stands for any text within a line of shown output. Alone on a line, it marks lines that are left out.
const ellipsis = "…"

// volatile matches what differs from run to run, in this order: deployment ids' times, dates and times, hashes, durations,
// ports, the numbers of nodes and which of them leads, and Raft's indexes and terms. Counts, names and words are compared.
var volatile = regexp.MustCompile(`\d{8}-\d{6}(-\d+)?|\d{4}-\d\d-\d\d([ T]\d\d:\d\d(:\d\d(\.\d+)?)?Z?)?|\b[0-9a-f]{7,64}\b|\b\d+(\.\d+)?(ms|s)\b|` +
	`\b\d+(\.\d+){3}:\d+|\bnode\d+( leader| follower)?\b|\b(index|term) \d+`)

// Shown returns the output that a block shows below a command, without empty lines.
func (b Block) Shown(command string) (lines []string) {
	_, after, found := strings.Cut("\n"+b.Text+"\n", "\n$ "+command+"\n")
	if !found {
		return nil
	}
	for line := range strings.Lines(after) {
		if strings.HasPrefix(line, "$ ") {
			break
		}
		if strings.TrimSpace(line) != "" {
			lines = append(lines, strings.TrimRight(line, "\n"))
		}
	}
	return lines
}

// CheckOutput fails the test unless a command printed the lines that the block shows below it, in that order.
func (b Block) CheckOutput(t testing.TB, command, output string) {
	t.Helper()
	if line, missing := firstMissing(b.Shown(command), output); missing {
		t.Errorf("%s: %s does not print the line\n%s\nIt prints:\n%s", b.Place(), command, line, output)
	}
}

func firstMissing(shown []string, output string) (line string, missing bool) {
	printed := strings.Split(output, "\n")
	for _, line := range shown {
		if strings.TrimSpace(line) == ellipsis {
			continue
		}
		pattern := regexp.MustCompile("^" + strings.ReplaceAll(regexp.QuoteMeta(normalize(line)), ellipsis, ".*") + "$")
		i := slices.IndexFunc(printed, func(candidate string) bool { return pattern.MatchString(normalize(candidate)) })
		if i < 0 {
			return line, true
		}
		printed = printed[i+1:]
	}
	return "", false
}

func normalize(line string) string {
	return volatile.ReplaceAllString(strings.Join(strings.Fields(line), " "), "#")
}

//go:build linux

// Package surface describes the parts of a build that scripts and other programs can see: commands and their flags,
// exit codes, the fields of JSON answers, pages, metrics and log lines.
package surface

import (
	"encoding/json"
	"fmt"
	"maps"
	"os/exec"
	"regexp"
	"strings"
	"testing"

	"github.com/honua-io/honua-gitops/test/lib/harness"
)

// Surface has everything that a build shows. Its maps have names as keys, so that Missing can distinguish additions
// from losses.
type Surface struct {
	// Commands has the flags of each command, with shorthand, type and default.
	Commands map[string]map[string]string `json:"commands"`
	// Answers has the answers by command line, and Pages by path.
	Answers map[string]Answer `json:"answers"`
	Pages   map[string]Answer `json:"pages"`
	// Metrics has the type and the labels of each metric.
	Metrics map[string]Metric `json:"metrics"`
	// Log has regular expressions for the lines that operators search for. The value is true if the log has the line.
	Log map[string]bool `json:"log"`
}

// Answer has the parts of an answer on which programs can rely.
type Answer struct {
	// Code is an exit code or an HTTP status.
	Code int `json:"code"`
	// Fields has the type of each JSON field, by its path.
	Fields map[string]string `json:"fields,omitempty"`
}

// Metric is one metric in /metrics.
type Metric struct {
	Type   string          `json:"type"`
	Labels map[string]bool `json:"labels"`
}

// Look starts clusters of the program server, uses all commands of the program commandLine, and returns what it saw.
func Look(t testing.TB, server, commandLine string) Surface {
	t.Helper()
	s := Surface{
		Commands: map[string]map[string]string{}, Answers: map[string]Answer{}, Pages: map[string]Answer{},
		Metrics: map[string]Metric{}, Log: map[string]bool{},
	}
	if err := harness.SetBinary(commandLine); err != nil {
		t.Fatal(err)
	}
	s.command(t, "")
	s.use(t, server)
	return s
}

var (
	subcommand = regexp.MustCompile(`(?m)^  ([a-z][a-z-]*)  +\S`)
	flagLine   = regexp.MustCompile(`(?m)^ +(?:(-\w), )?--([a-z][a-z-]*)(?:\[=true\|false\])?(?: (\S+))?  +(.*)$`)
	byDefault  = regexp.MustCompile(`\(default (.*)\)$`)
	headings   = regexp.MustCompile(`(?m)^(\S[^\n]*):$`)
)

// command reads the help of a command, and of all commands below it.
func (s *Surface) command(t testing.TB, path string) {
	t.Helper()
	out, err := exec.CommandContext(t.Context(), harness.Binary(t), append(strings.Fields(path), "--help")...).Output()
	if err != nil {
		t.Fatalf("honua %s --help: %v", path, err)
	}
	flags := map[string]string{}
	var children []string
	help := string(out)
	at := headings.FindAllStringSubmatchIndex(help, -1)
	for i, heading := range at {
		end := len(help)
		if i+1 < len(at) {
			end = at[i+1][0]
		}
		name := help[heading[2]:heading[3]]
		section := help[heading[1]:end]
		switch name {
		case "Flags", "Global Flags":
			for _, f := range flagLine.FindAllStringSubmatch(section, -1) {
				standard := ""
				if found := byDefault.FindStringSubmatch(f[4]); found != nil {
					standard = " = " + found[1]
				}
				flags["--"+f[2]] = strings.TrimSpace(f[1] + " " + f[3] + standard)
			}
		case "Usage", "Examples":
		default:
			for _, c := range subcommand.FindAllStringSubmatch(section, -1) {
				if c[1] != "help" && c[1] != "completion" {
					children = append(children, strings.TrimSpace(path+" "+c[1]))
				}
			}
		}
	}
	s.addUnlistedFlags(t, path, flags)
	s.Commands[strings.TrimSpace("honua "+path)] = flags
	for _, child := range children {
		s.command(t, child)
	}
}

// addUnlistedFlags adds the global flags that the help of an offline command leaves out, if the command accepts them all.
func (s *Surface) addUnlistedFlags(t testing.TB, path string, flags map[string]string) {
	unlisted := map[string]string{}
	args := strings.Fields(path)
	for name, description := range s.Commands["honua"] {
		if _, listed := flags[name]; !listed && name != "--version" { // only the root has that one
			unlisted[name] = description
			args = append(args, name+"=1s") // both a string and a duration
		}
	}
	if len(unlisted) > 0 && exec.CommandContext(t.Context(), harness.Binary(t), append(args, "--help")...).Run() == nil {
		maps.Copy(flags, unlisted)
	}
}

// fields adds the type of each field in a JSON value, by its path. A field that is sometimes null gets its other type.
func fields(path string, value any, into map[string]string) {
	kind := "null"
	switch value := value.(type) {
	case map[string]any:
		kind = "object"
		for name, field := range value {
			fields(path+"."+name, field, into)
		}
	case []any:
		kind = "list"
		for _, element := range value {
			fields(path+"[]", element, into)
		}
	case string:
		kind = "string"
	case float64:
		kind = "number"
	case bool:
		kind = "boolean"
	}
	if known := into[path]; known == "" || known == "null" {
		into[path] = kind
	}
}

func answer(code int, body string) Answer {
	a := Answer{Code: code}
	var value any
	if json.Unmarshal([]byte(body), &value) == nil {
		a.Fields = map[string]string{}
		fields("", value, a.Fields)
	}
	return a
}

var sample = regexp.MustCompile(`(?m)^([a-z_]+)(?:\{(.*)\})? \S+$`)

// metrics reads the text format of Prometheus.
func (s *Surface) metrics(text string) {
	for line := range strings.Lines(text) {
		if name, kind, is := strings.Cut(strings.TrimPrefix(strings.TrimSpace(line), "# TYPE "), " "); is && strings.HasPrefix(line, "# TYPE ") && !strings.HasPrefix(name, "go_") {
			s.Metrics[name] = Metric{Type: kind, Labels: map[string]bool{}}
			continue
		}
		found := sample.FindStringSubmatch(strings.TrimSpace(line))
		if found == nil {
			continue
		}
		name := found[1]
		if strings.HasPrefix(name, "go_") {
			continue // metrics of the Go runtime
		}
		for _, suffix := range []string{"_bucket", "_sum", "_count"} {
			if base, cut := strings.CutSuffix(name, suffix); cut && s.Metrics[base].Labels != nil {
				name = base
			}
		}
		for _, label := range regexp.MustCompile(`([a-z_]+)="`).FindAllStringSubmatch(found[2], -1) {
			s.Metrics[name].Labels[label[1]] = true
		}
	}
}

// Missing returns the parts of a recorded JSON value that another value does not have, or has with another content. The
// other value may have more. Elements of lists are compared by their ids, so that new elements do not matter.
func Missing(path string, recorded, now any) (lost []string) {
	switch recorded := recorded.(type) {
	case map[string]any:
		fields, _ := now.(map[string]any)
		for name, value := range recorded {
			if field, there := fields[name]; there {
				lost = append(lost, Missing(path+"."+name, value, field)...)
			} else {
				lost = append(lost, path+"."+name)
			}
		}
	case []any:
		elements, _ := now.([]any)
		byName := map[string]any{}
		for i, element := range elements {
			byName[nameOf(element, i)] = element
		}
		for i, element := range recorded {
			name := nameOf(element, i)
			if same, there := byName[name]; there {
				lost = append(lost, Missing(path+"["+name+"]", element, same)...)
			} else {
				lost = append(lost, path+"["+name+"]")
			}
		}
	default:
		if recorded != now {
			lost = append(lost, fmt.Sprintf("%s was %v and is %v", path, recorded, now))
		}
	}
	return lost
}

// nameOf returns the id of a list's element, or its place if it has none.
func nameOf(element any, place int) string {
	fields, _ := element.(map[string]any)
	for _, name := range []string{"id", "sequence", "name", "index", "activationIndex"} {
		if value, there := fields[name]; there {
			if role, there := fields["role"]; there { // one person can have several
				return fmt.Sprintf("%s=%v,role=%v", name, value, role)
			}
			return fmt.Sprintf("%s=%v", name, value)
		}
	}
	return fmt.Sprint(place)
}

// Commands walks the command tree of this build, and returns the flags of each command.
func Commands(t testing.TB) map[string]map[string]string {
	t.Helper()
	s := Surface{Commands: map[string]map[string]string{}}
	s.command(t, "")
	return s.Commands
}

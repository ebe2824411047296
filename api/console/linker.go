package console

import (
	"fmt"
	"path"
	"strings"

	"github.com/honua-io/honua-gitops/internal/syntax/lazyregexp"
)

// The linker knows only the forms of import and export that the modules of the review use, and refuses others.
var (
	namedImport = lazyregexp.New(`^import (\{[\w, ]+\}) from '(\.[^']+)';`)
	namedExport = lazyregexp.New(`^export (?:async function|function\*?|const|class) (\w+)`)
	exportList  = lazyregexp.New(`^export \{ (\w+(?:, \w+)*) \};`)
	notLinkable = lazyregexp.New(`^(import|export)\b|(?i:</script)|<!--`)
)

// link joins a module and its imports into one script, because a page on disk cannot import modules. Each module becomes
// a block that follows those of its imports, which form no circle.
func link(entry string) (string, error) {
	l := linker{linked: map[string]bool{}}
	l.script.WriteString("const linkedModules = {};\n")
	err := l.add(entry)
	return l.script.String(), err
}

type linker struct {
	script strings.Builder
	linked map[string]bool
}

func (l *linker) add(name string) error {
	if l.linked[name] {
		return nil
	}
	l.linked[name] = true
	source, err := staticText(name)
	if err != nil {
		return err
	}
	var body strings.Builder
	var exports []string
	for line := range strings.Lines(source) {
		if match := namedImport().FindStringSubmatch(line); match != nil {
			imported := path.Join(path.Dir(name), match[2])
			if err := l.add(imported); err != nil {
				return err
			}
			line = fmt.Sprintf("const %s = linkedModules[%q];\n", strings.ReplaceAll(match[1], " as ", ": "), imported)
		}
		if match := namedExport().FindStringSubmatch(line); match != nil {
			exports = append(exports, match[1])
			line = strings.TrimPrefix(line, "export ")
		}
		if match := exportList().FindStringSubmatch(line); match != nil {
			exports = append(exports, match[1])
			continue
		}
		if notLinkable().MatchString(line) {
			return fmt.Errorf("%s cannot be part of a single file, because of the line %q", name, line)
		}
		body.WriteString(line)
	}
	fmt.Fprintf(&l.script, "{\n%s\nlinkedModules[%q] = { %s };\n}\n", body.String(), name, strings.Join(exports, ", "))
	return nil
}

package layeredit

import (
	"bytes"
	"errors"
	"fmt"
	"os"
	"path"
	"path/filepath"
	"slices"
	"strings"

	"github.com/honua-io/honua-gitops/internal/syntax/charset"
)

// document is a configuration file that people wrote. Each method returns its text with one change, or nil if it needs none.
type document interface {
	include(pattern string) ([]byte, error)
	editColumns(layer string, edit columnEdit) ([]byte, error)
	// renameColumn renames a column in all the places that columnReferences lists. If `to` is empty, the column is
	// being removed. renameColumn then deletes the optional references, such as the column's translations.
	renameColumn(layer, from, to string) ([]byte, error)
	// setInColumn sets `key` to `value` in the layer's entry for `column`. An empty value removes the key.
	setInColumn(layer, column, key, value string) ([]byte, error)
	// set gives a key of the entry with an id in a list a value of Settings.
	set(list, id, key, value string) ([]byte, error)
	move(layer, service string) ([]byte, error)
	remove(list, id string) ([]byte, error)
}

// The lists whose entries a document can change.
const (
	layerList  = "layers"
	sourceList = "datasources"
)

var errNotEditable = errors.New("the entry is shared through an anchor, or written in a form that cannot be edited here; edit it by hand")

// edit adds the new text of a file to files, unless it stays as it is.
func (e *Editor) edit(files map[string][]byte, name string, change func(document) ([]byte, error)) error {
	old, edited := files[name]
	if !edited {
		var err error
		old, err = os.ReadFile(filepath.Join(e.dir, name))
		if err != nil {
			return err
		}
	}
	text, err := editText(name, old, change)
	if err != nil {
		return fmt.Errorf("%s: %w", name, err)
	}
	if text != nil {
		files[name] = text
	}
	return nil
}

// editText keeps the line ends of Windows, and the byte order mark of UTF-8. A file in UTF-16 becomes UTF-8.
func editText(name string, old []byte, change func(document) ([]byte, error)) ([]byte, error) {
	body, err := charset.Decode(old)
	if err != nil {
		return nil, err
	}
	parse := parseYAML
	if strings.EqualFold(path.Ext(name), ".json") {
		parse = parseJSON
	}
	d, err := parse(bytes.ReplaceAll(body, []byte("\r\n"), []byte("\n")))
	if err != nil {
		return nil, err
	}
	text, err := change(d)
	if text == nil || err != nil {
		return nil, err
	}
	if bytes.Contains(body, []byte("\r\n")) {
		text = bytes.ReplaceAll(text, []byte("\n"), []byte("\r\n"))
	}
	if mark, isUTF8 := bytes.CutSuffix(old, body); isUTF8 {
		text = slices.Concat(mark, text)
	}
	return text, nil
}

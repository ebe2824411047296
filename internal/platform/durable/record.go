package durable

import (
	"crypto/sha256"
	"encoding/json"
	"errors"
	"fmt"
)

// errDamaged says that a record does not match its checksum.
var errDamaged = errors.New("the file is damaged")

type record struct {
	SHA256 string          `json:"sha256"`
	Value  json.RawMessage `json:"value"`
}

// WriteRecord is WriteFile for a value as JSON with a checksum.
func (f Files) WriteRecord(path string, value any) error {
	encoded, err := json.Marshal(value)
	if err != nil {
		return err
	}
	return f.WriteFile(path, fmt.Appendf(nil, `{"sha256":"%x","value":%s}`+"\n", sha256.Sum256(encoded), encoded))
}

// ReadRecord reads what WriteRecord wrote. Its error wraps errDamaged, or that of the file system.
func (f Files) ReadRecord(path string, value any) error {
	content, err := f.ReadFile(path)
	if err != nil {
		return err
	}
	var r record
	if json.Unmarshal(content, &r) != nil || r.SHA256 != fmt.Sprintf("%x", sha256.Sum256(r.Value)) {
		return fmt.Errorf("%s: %w", path, errDamaged)
	}
	return json.Unmarshal(r.Value, value)
}

package geo

import (
	"encoding/base64"
	"encoding/json"
	"errors"
)

// ErrCursor says that a cursor does not fit a layer, because the layer now has another order, or one without a unique
// key.
var ErrCursor = errors.New("the cursor does not fit the layer")

// Cursor is a position in the order of a layer's features: right after a feature, or right before it. A page that begins
// there takes the same time at any depth, and neither repeats nor misses features when others are added or removed.
type Cursor struct {
	Key    string // name of the order, as in Description.Key
	Value  string // the feature's value of the key, as the source writes it
	Before bool   // the position is before the feature: the page ends there

	// Counts from the time when the cursor was made, so that a page need not count all features again.
	Passed  int // matching features before the position
	Matched int // all matching features; -1 if not known
}

// cursorText is the JSON form of a cursor.
type cursorText struct {
	Key    string `json:"k"`
	Value  string `json:"v"`
	Before bool   `json:"b,omitempty"`

	Passed  int `json:"p"`
	Matched int `json:"m"`
}

// String returns the cursor in characters that need no escape in a URL.
func (c Cursor) String() string {
	// Marshalling strings cannot fail.
	text, _ := json.Marshal(cursorText(c))
	return base64.RawURLEncoding.EncodeToString(text)
}

// ParseCursor reads the result of String. If it fails, the error is ErrCursor.
func ParseCursor(text string) (*Cursor, error) {
	decoded, err := base64.RawURLEncoding.DecodeString(text)
	if err != nil {
		return nil, ErrCursor
	}
	var c cursorText
	if err := json.Unmarshal(decoded, &c); err != nil || c.Key == "" || c.Passed < 0 || c.Matched < -1 {
		return nil, ErrCursor
	}
	cursor := Cursor(c)
	return &cursor, nil
}

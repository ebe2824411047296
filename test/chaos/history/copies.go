package history

// CopyTable is a finished copy of the captured layer, whose parts came from random nodes.
const CopyTable Kind = "copy table"

// Copy is what a reader has copied.
type Copy struct {
	// Form is "pages" or "ranges".
	Form string `json:"form"`
	// Editions are those that the parts stated, without repetitions.
	Editions []string `json:"editions"`
	// Announced is what the first answer said of the whole: the number of features, or the checksum. Received is the same
	// of what arrived.
	Announced string `json:"announced"`
	Received  string `json:"received"`
	SHA256    string `json:"sha256"`
	// Features counts the features of pages.
	Features int `json:"features,omitempty"`
}

package history

// CopyTable is a finished copy of the captured layer, whose parts came from random nodes.
const CopyTable Kind = "copy table"

// Copy is what a reader has copied.
type Copy struct {
	// Form is "pages" or "ranges".
	Form string `json:"form"`
	// Editions are the distinct edition ids in the responses for the parts.
	Editions []string `json:"editions"`
	// Announced is the feature count or the checksum that the first response stated for the whole copy. Received is the count or
	// checksum of the data that arrived.
	Announced string `json:"announced"`
	Received  string `json:"received"`
	SHA256    string `json:"sha256"`
	// Features is the number of features copied, if Form is "pages".
	Features int `json:"features,omitempty"`
}

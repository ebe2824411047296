package history

// CopyTable is the kind of Call that records a client's download of all features of TableLayer. Each request of the
// download goes to a random node.
const CopyTable Kind = "copy table"

// Copy describes the data that a client received in a CopyTable call.
type Copy struct {
	// Method is "pages" or "ranges".
	Method string `json:"form"`
	// Editions are the distinct values of the Honua-Edition header in the responses. An edition is one state of the
	// layer's features, so a correct download has exactly one.
	Editions []string `json:"editions"`
	// Announced is what the first response promised: the feature count for "pages", or the file's checksum (its ETag)
	// for "ranges". Received is the count or checksum of the data that arrived.
	Announced string `json:"announced"`
	Received  string `json:"received"`
	SHA256    string `json:"sha256"`
	// Features is the number of features copied, if Method is "pages".
	Features int `json:"features,omitempty"`
}

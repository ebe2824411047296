package history

// CopyTable is a call in which a client downloaded the whole captured layer, with each request going to a random node.
const CopyTable Kind = "copy table"

// Copy describes the data that a client received in a CopyTable call.
type Copy struct {
	// Form is "pages" or "ranges".
	Form string `json:"form"`
	// Editions are the distinct edition ids in the responses to the client's page or range requests.
	Editions []string `json:"editions"`
	// Announced is the feature count or the checksum that the first response stated for the whole download. Received is the count
	// or checksum of the data that arrived.
	Announced string `json:"announced"`
	Received  string `json:"received"`
	SHA256    string `json:"sha256"`
	// Features is the number of features copied, if Form is "pages".
	Features int `json:"features,omitempty"`
}

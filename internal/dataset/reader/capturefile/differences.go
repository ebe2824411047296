package capturefile

// Differences says which kinds of rows a table has that a capture serves differently.
type Differences struct {
	// RepeatedIDs and NullIDs are replaced by row numbers.
	RepeatedIDs, NullIDs bool
	// Misplaced geometries have no position in WGS 84. They and Empty ones become null.
	Misplaced, Empty bool
	// Curves become line segments before they are converted.
	Curves bool
}

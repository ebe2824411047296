package cli

// Colours for the terminal. All sequences have the same length, also the one for plain text, because a column is only
// aligned if its cells have the same number of invisible characters.
const (
	colourPlain  = "\x1b[39m"
	colourRed    = "\x1b[31m"
	colourGreen  = "\x1b[32m"
	colourYellow = "\x1b[33m"
	colourBlue   = "\x1b[36m"
	colourEnd    = "\x1b[0m"
)

// Paint colours a state: green is good, red is bad.
func (s *Session) Paint(state string) string {
	if !s.colour {
		return state
	}
	return colourOf(state) + state + colourEnd
}

func colourOf(state string) string {
	switch state {
	case "Completed", "Published", "Healthy", "Synced", "yes", "alive":
		return colourGreen
	case "Failed", "Unhealthy", "no", "dead":
		return colourRed
	case "AwaitingApproval", "Pending", "Degraded", "OutOfSync", "RolledBack", "Rejected", "Cancelled", "suspect", "left":
		return colourYellow
	case "Applying", "Progressing", "Syncing":
		return colourBlue
	}
	return colourPlain
}

package fsm

// Credentials returns a state that has only the tokens and sessions of this one, and its place in the log. A node stores it,
// to know its readers before it has a leader.
func (s *State) Credentials() *State {
	part := New()
	part.meta.Format, part.meta.ClusterID, part.meta.Epoch, part.meta.Index = s.meta.Format, s.meta.ClusterID, s.meta.Epoch, s.meta.Index
	tablesOf(part).tokens = tablesOf(s).tokens
	tablesOf(part).sessions = tablesOf(s).sessions
	return part
}

// SameCredentials reports in constant time whether two states have the same tokens and sessions.
func (s *State) SameCredentials(other *State) bool {
	return tablesOf(s).tokens.sum() == tablesOf(other).tokens.sum() && tablesOf(s).sessions.sum() == tablesOf(other).sessions.sum()
}

package fsm

// Credentials returns a state that has only the tokens and sessions of this one, and its place in the log. A node stores it,
// to know its readers before it has a leader.
func (s *State) Credentials() *State {
	part := New()
	part.meta.Format = s.meta.Format
	part.meta.ClusterID = s.meta.ClusterID
	part.meta.Epoch = s.meta.Epoch
	part.meta.Index = s.meta.Index
	tablesOf(part).tokens = tablesOf(s).tokens
	tablesOf(part).sessions = tablesOf(s).sessions
	return part
}

// SameCredentials reports in constant time whether two states have the same tokens and sessions.
func (s *State) SameCredentials(other *State) bool {
	return tablesOf(s).tokens.sum() == tablesOf(other).tokens.sum() && tablesOf(s).sessions.sum() == tablesOf(other).sessions.sum()
}

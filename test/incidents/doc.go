// Package incidents plays sequences of an operator's steps against the state machine, the leader's decider and the admin
// API. An operator's model judges the results. It knows only commits, decisions and what readers got, and shares no rule
// with package fsm.
package incidents

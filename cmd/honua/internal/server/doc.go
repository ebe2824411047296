// Package server runs one node. It is the only package that knows all parts of a
// node: it opens them, connects them, and stops them in order.
//
// [Serve] is the command `honua server`, with logs, signals and systemd. Its
// supervisor runs one [Server] at a time. A server opens the parts one after the
// other, because most of them need an earlier one. The types in adapters.go and
// view.go translate between packages that do not import each other.
//
// The settings in a node's file that belong to the whole cluster are only a
// proposal: the replicated state has the settings in force. See settings.go.
package server

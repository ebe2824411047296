// Package web implements a node's HTTP server. It answers health and metrics, and passes other paths to the handlers
// for layers, webhooks and the console.
//
// Every node computes its health from the replicated state, from what it
// serves, and from its contact with the leader, so that any node can be asked.
// A node that serves is ready. Without the leader or the repository its layers
// may be out of date, which it reports, but it stays in service.
package web

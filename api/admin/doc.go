// Package admin implements the gRPC admin API, with which operators manage deployments, environments, the cluster and
// the audit log.
//
// Every node serves the API. A read takes the state of this node, after it has caught up with everything acknowledged
// before the call (linearizable, the default), or as it is (stale); the response names the index it was read at. A
// change becomes a command, which the cluster executes once for each request id. The response has the result.
//
// One table decides how a call fails; see Failure. If it is certain that
// nothing was executed, the ErrorInfo of the error says so. After any other
// error of a change, the outcome is unknown, and the caller finds out by
// repeating the change with the same request id.
package admin

// Package client is the Go client of the admin API, which reaches a cluster through any of its nodes. Together with
// proto/honua/gitops/v1, it is the only package of this module that is meant for other programs.
//
// A [Client] is a grpc.ClientConnInterface, so the generated service clients can use it. It keeps calling the node that
// answered last. If that node does not answer, it tries the others: it limits the time of each connection attempt, does
// not try a failed node again for a while, and first tries the leader that an answer names.
//
// A read can always be repeated. A change with a request id is repeated with the same id. The cluster executes it at
// most once, so the repetition finds out an unknown outcome. A change without an id is only repeated if the answer says
// that it was not executed. If the outcome is still unknown at the deadline, the call returns an [Error] whose outcome
// is Unknown.
package client

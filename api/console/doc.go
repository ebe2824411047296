// Package console serves the web console of a node under /ui/.
//
// The pages are static: plain ES modules and one stylesheet, embedded in the program. They read and change things
// through POST /ui/api/{Service}/{Method}, which passes protojson to the gRPC services inside the process, so that
// roles, audit and errors are the same as for the command line; GET /ui/api/openapi.json describes these calls.
// The pages follow changes through GET /ui/api/watch, a stream of server-sent events. A browser can reconnect to another
// node and continue there, because the id of an event is the history and the raft index, which all nodes share.
//
// Nodes keep no sessions. A person who signs in gets a cookie with a token or an encrypted session, which every node of the
// cluster accepts.
package console

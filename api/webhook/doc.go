// Package webhook receives push webhooks from Git hosts at /webhooks/git. A Git host reports a push there, and the
// cluster polls at once instead of at the next interval.
//
// A webhook only causes a poll. The handler reads the names of the branches in
// the payload, to ignore those that no environment follows. The repository
// itself says which commit is deployed. Nothing is parsed before the signature
// of the raw body was checked.
package webhook

//go:build unix

package harness

import (
	"fmt"
	"net/url"
	"time"
)

// IdentifyReaders lets readers sign in with tokens, while the admin API needs no credentials. It can be used as
// Options.Adjust.
func IdentifyReaders(_ *Node, settings Section) {
	settings["Auth"] = Section{"Enabled": false, "ReadersOnly": true, "AdminToken": "the-admin-token-of-this-test"}
}

// ReaderToken creates a token for private layers, by asking this node.
func (n *Node) ReaderToken(life time.Duration) string {
	n.t.Helper()
	var created struct{ Token string }
	n.CLI("token", "create", "--identity", "somebody", "--role", "reader", "--ttl", life.String(), "-o", "json").Expect(n.t, 0).Decode(n.t, &created)
	return created.Token
}

// AnswersToken returns nil if the node answers a reader with a token with the given status code. The cluster must not
// use TLS.
func (n *Node) AnswersToken(token string, code int) error {
	address := url.URL{Scheme: "http", User: url.UserPassword("anybody", token), Host: n.HTTP, Path: "/ogc/collections", RawQuery: "login"}
	r, err := Get(n.t.Context(), address.String())
	if err == nil && r.Code != code {
		err = fmt.Errorf("%s answers the token with %d, want %d: %.200s", n.ID, r.Code, code, r.Body)
	}
	return err
}

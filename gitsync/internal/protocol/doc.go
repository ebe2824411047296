// Package protocol implements the client side of the Git wire protocol: it lists refs and fetches packs over HTTP and
// SSH, with protocol version 2 or, for older servers, version 0. It trusts no response: the size of each is limited, and
// anything that the protocol does not allow is an error.
package protocol

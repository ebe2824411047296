// Package tlsfiles serves TLS from PEM files that may be replaced while the
// program runs, checks the roles of peers by the names in their certificates,
// and issues the certificates of a small cluster.
//
// The certificate of a server of cluster C has the DNS name "server.C.honua",
// and only such a certificate identifies a node. Certificates of clients come
// from the same authority, but do not have this name.
package tlsfiles

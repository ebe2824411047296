// Package identity persists a node's identity, so that a data directory which was copied, restored or belongs to another
// cluster is detected. It keeps small files in the data directory: which directory this is, to which node and timeline it
// belongs, and what is known of the other nodes. Readers never wait for the disk.
package identity

// Package versioncodec defines the canonical encoding and the digest of a version: the files of one environment at one commit.
//
// Equal files encode to equal bytes, whoever encodes them and in whatever order the files are given; the SHA-256 of
// those bytes is the version's digest.
package versioncodec

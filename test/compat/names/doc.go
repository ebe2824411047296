// Package names checks that programs written against the Go packages of a release still compile. It generates a program
// that uses every exported name of a release with its released type, and builds that program against the current source.
//
// apidiff cannot do this, because it reports a type that moved behind an alias as an incompatible change.
package names

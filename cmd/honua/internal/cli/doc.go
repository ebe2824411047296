// Package cli has the parts that all commands share: the Session, flags, output formats, prompts and exit codes.
//
// A command calls the cluster through its Session, and prints types of package view as a table, JSON or YAML. It returns
// an error, which ExitCode converts to the exit code on which scripts rely.
package cli

// Package shell quotes arguments for a POSIX shell.
package shell

import "strings"

// Quote returns an argument in single quotes.
func Quote(argument string) string {
	return "'" + strings.ReplaceAll(argument, "'", `'\''`) + "'"
}

// QuoteIfNeeded is like Quote, but leaves an argument without special characters as it is.
func QuoteIfNeeded(argument string) string {
	const plain = "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789_./:@%+=-"
	if argument != "" && strings.Trim(argument, plain) == "" {
		return argument
	}
	return Quote(argument)
}

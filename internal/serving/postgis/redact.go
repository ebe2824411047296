package postgis

import "github.com/honua-io/honua-gitops/internal/syntax/connstring"

// Redact returns a connection string with *** in the place of its passwords. Placeholders such as ${NAME} stay. Of a string
// that the driver would not understand nothing is left, because any part of it could belong to a password.
func Redact(text string) string { return connstring.Redact(text) }

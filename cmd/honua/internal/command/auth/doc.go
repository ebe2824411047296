// Package auth has the commands for credentials: login, logout, whoami, context, token and tls.
package auth

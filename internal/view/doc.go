// Package view defines the JSON output of the CLI.
package view

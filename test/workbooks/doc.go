// Package workbooks generates Excel workbooks from a seed, and compares the values that are read from them with what
// LibreOffice shows.
package workbooks

// Package year plays a team's year on PostGIS. It is a package of its own because it mostly waits, beside the other
// system tests.
package year

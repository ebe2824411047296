// Package team is the fixture of system tests that publish database tables. It provides a PostGIS database, a cluster
// that reads it, and a webhook that records the cluster's notifications.
package team

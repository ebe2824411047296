// Package team is the fixture of system tests that publish tables: a cluster in front of PostGIS, with a webhook that
// records its notifications.
package team

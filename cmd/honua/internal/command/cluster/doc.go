// Package cluster has the commands that administer a cluster: cluster, settings, data and debug.
package cluster

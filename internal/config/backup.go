package config

import "time"

// Backup says where this node saves the cluster's state. It is off while
// Directory is empty.
type Backup struct {
	// Directory is an absolute path.
	Directory string
	Interval  time.Duration
	// Keep is the number of backups that are kept.
	Keep int64
}

func (b *Backup) describe(t *table) {
	one(t, "Directory", plain(), &b.Directory, derived("off"),
		"Folder for scheduled backups of the cluster. Nodes may share one, and then take turns.")
	one(t, "Interval", span(), &b.Interval, defaultsTo("1.00:00:00"), "Time between two backups.")
	one(t, "Keep", whole(1, 100_000), &b.Keep, defaultsTo("7"), "The number of backups to retain.")
}

package deploy

import _ "embed" // for the files below

// SystemdUnit is the unit that install.sh, the packages and `honua node install` install.
//
//go:embed systemd/honua.service
var SystemdUnit string

// SystemdUsers declares the unit's user, in the format of sysusers.d(5).
//
//go:embed systemd/honua.sysusers
var SystemdUsers string

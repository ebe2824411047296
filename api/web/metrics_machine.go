package web

import (
	"time"

	"github.com/prometheus/client_golang/prometheus"
)

// Disk is the file system that a directory is on.
type Disk struct {
	// Free is the number of bytes that this process can still write, and Size the size of the file system.
	Free, Size uint64
}

// Machine describes the disks and certificates of a node.
type Machine struct {
	// Directories maps the purpose of a directory, such as "cluster", to its path. Disk measures it.
	Directories map[string]string
	Disk        func(directory string) (Disk, error)
	// Certificates returns when the certificates in use expire, by file.
	Certificates func() map[string]time.Time
}

// NewMachineCollector makes the metrics of a machine.
func NewMachineCollector(machine Machine) prometheus.Collector {
	return newCollector(single(machine.disks), nil,
		family("honua_disk_free_bytes", "Free space on the file system of each of this node's data directories.",
			func(disks map[string]Disk, s series) {
				for name, disk := range disks {
					s.gauge(float64(disk.Free), name)
				}
			}, "directory"),
		family("honua_disk_size_bytes", "Size of the file system of each of this node's data directories.",
			func(disks map[string]Disk, s series) {
				for name, disk := range disks {
					s.gauge(float64(disk.Size), name)
				}
			}, "directory"),
		family("honua_tls_certificate_expiry_timestamp_seconds", "Unix time at which a certificate in use expires.",
			func(_ map[string]Disk, s series) {
				for file, at := range machine.Certificates() {
					s.gauge(float64(at.Unix()), file)
				}
			}, "file"),
	)
}

// disks omits a directory that cannot be measured, because a zero would look like a full disk.
func (m Machine) disks() map[string]Disk {
	disks := map[string]Disk{}
	for name, directory := range m.Directories {
		if disk, err := m.Disk(directory); err == nil {
			disks[name] = disk
		}
	}
	return disks
}

// NewLogCollector returns the counter of log messages that a node dropped because it could not write them.
func NewLogCollector(dropped func() uint64) prometheus.Collector {
	return prometheus.NewCounterFunc(prometheus.CounterOpts{
		Name: "honua_log_dropped_messages_total", Help: "Log messages that were lost because the log output blocked or failed.",
	}, func() float64 { return float64(dropped()) })
}

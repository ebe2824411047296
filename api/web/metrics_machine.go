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

// machineCollector has the metrics of disks and certificates.
type machineCollector struct {
	machine            Machine
	free, size, expiry *prometheus.Desc
}

// NewMachineCollector makes the metrics of a machine.
func NewMachineCollector(machine Machine) prometheus.Collector {
	return &machineCollector{
		machine: machine,
		free:    prometheus.NewDesc("honua_disk_free_bytes", "Free space on the file system of each of this node's data directories.", []string{"directory"}, nil),
		size:    prometheus.NewDesc("honua_disk_size_bytes", "Size of the file system of each of this node's data directories.", []string{"directory"}, nil),
		expiry: prometheus.NewDesc("honua_tls_certificate_expiry_timestamp_seconds",
			"Unix time at which a certificate in use expires.", []string{"file"}, nil),
	}
}

// Describe sends the descriptions.
func (c *machineCollector) Describe(out chan<- *prometheus.Desc) {
	out <- c.free
	out <- c.size
	out <- c.expiry
}

// Collect measures the disks. A directory that cannot be measured has no
// series, because a zero would look like a full disk.
func (c *machineCollector) Collect(out chan<- prometheus.Metric) {
	for name, directory := range c.machine.Directories {
		disk, err := c.machine.Disk(directory)
		if err != nil {
			continue
		}
		gauge(out, c.free, float64(disk.Free), name)
		gauge(out, c.size, float64(disk.Size), name)
	}
	for file, at := range c.machine.Certificates() {
		gauge(out, c.expiry, float64(at.Unix()), file)
	}
}

// NewLogCollector returns the counter of log messages that a node dropped because it could not write them.
func NewLogCollector(dropped func() uint64) prometheus.Collector {
	return prometheus.NewCounterFunc(prometheus.CounterOpts{
		Name: "honua_log_dropped_messages_total", Help: "Log messages that were lost because the log output blocked or failed.",
	}, func() float64 { return float64(dropped()) })
}

//go:build linux

package faults

import (
	"errors"
	"fmt"
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"strconv"
	"strings"
	"syscall"

	"golang.org/x/sys/unix"

	"github.com/honua-io/honua-gitops/internal/platform/durable"
)

const (
	// shutdownRequest is EXT4_IOC_SHUTDOWN, shutdownNoFlush its flag NOLOGFLUSH: everything that is not on the disk
	// yet is lost, also from the file system's own journal.
	shutdownRequest = 0x8004587d
	shutdownNoFlush = uint32(2)
	ballast         = ".ballast"
)

// Disk is an ext4 file system in a file.
type Disk struct {
	// Path is where it is mounted.
	Path string

	image   string
	mounted bool
}

// NewDisk makes a disk with a size in megabytes, and mounts it below a directory.
func NewDisk(directory, name string, megabytes int64) (*Disk, error) {
	d := &Disk{Path: filepath.Join(directory, name), image: filepath.Join(directory, name+".ext4")}
	if err := os.MkdirAll(d.Path, 0o700); err != nil {
		return nil, err
	}
	image, err := os.Create(d.image)
	if err != nil {
		return nil, err
	}
	if err := errors.Join(image.Truncate(megabytes<<20), image.Close()); err != nil {
		return nil, err
	}
	// No space is reserved for root. The tests run as root, and a full disk has to be full for them, too.
	if err := run("mkfs.ext4", "-q", "-F", "-m", "0", "-b", "4096", d.image); err != nil {
		return nil, err
	}
	return d, d.mount()
}

func (d *Disk) mount() error {
	if err := run("mount", "-t", "ext4", "-o", "loop,errors=remount-ro", d.image, d.Path); err != nil {
		return err
	}
	d.mounted = true
	return os.Chmod(d.Path, 0o700)
}

// CutPower drops at once everything that was written but not synced. Every later write fails.
func (d *Disk) CutPower() error {
	directory, err := os.Open(d.Path)
	if err != nil {
		return err
	}
	flags := shutdownNoFlush
	err = unix.IoctlSetPointerInt(int(directory.Fd()), shutdownRequest, int(flags))
	return errors.Join(err, directory.Close())
}

// Restore mounts the disk again, as after a power loss. No process may use it.
func (d *Disk) Restore() error {
	if err := d.unmount(); err != nil {
		return err
	}
	// A copy of the mount in another mount namespace would keep the failed file system alive, and mount would reuse it.
	// Removing the mount point detaches all copies; see mount_namespaces(7).
	if err := os.Remove(d.Path); err != nil {
		return err
	}
	if err := os.Mkdir(d.Path, 0o700); err != nil {
		return err
	}
	return d.mount()
}

// MakeReadOnly makes the kernel find an error in the file system. After that, nobody can write to it.
func (d *Disk) MakeReadOnly() error {
	var stat unix.Stat_t
	if err := unix.Stat(d.Path, &stat); err != nil {
		return err
	}
	device, err := os.Readlink(fmt.Sprintf("/sys/dev/block/%d:%d", unix.Major(stat.Dev), unix.Minor(stat.Dev)))
	if err != nil {
		return err
	}
	return os.WriteFile(filepath.Join("/sys/fs/ext4", filepath.Base(device), "trigger_fs_error"), []byte("made by a test"), 0)
}

// Fill fills the disk completely.
func (d *Disk) Fill() error {
	file, err := os.OpenFile(filepath.Join(d.Path, ballast), os.O_CREATE|os.O_WRONLY|os.O_APPEND, 0o600)
	if err != nil {
		return err
	}
	// Space is only allocated when data is synced, and then some is left again.
	for written := int64(1); written > 0 && err == nil; {
		written, err = io.Copy(file, zeros{})
		if errors.Is(err, syscall.ENOSPC) {
			err = unix.Syncfs(int(file.Fd()))
		}
	}
	return errors.Join(err, file.Close())
}

// MakeRoom undoes Fill. A later power loss does not fill the disk again.
func (d *Disk) MakeRoom() error {
	if err := os.Remove(filepath.Join(d.Path, ballast)); err != nil {
		return err
	}
	return durable.SyncDirectory(d.Path)
}

// Written returns the bytes that have reached the block device, including the file system's metadata and journal.
func (d *Disk) Written() (int64, error) {
	// These are defined in the kernel's Documentation/block/stat.rst.
	const (
		sectorsWritten = 6
		sectorBytes    = 512
	)
	var mounted unix.Stat_t
	if err := unix.Stat(d.Path, &mounted); err != nil {
		return 0, err
	}
	path := fmt.Sprintf("/sys/dev/block/%d:%d/stat", unix.Major(mounted.Dev), unix.Minor(mounted.Dev))
	content, err := os.ReadFile(path)
	if err != nil {
		return 0, err
	}
	fields := strings.Fields(string(content))
	if len(fields) <= sectorsWritten {
		return 0, fmt.Errorf("%s has only %d fields", path, len(fields))
	}
	sectors, err := strconv.ParseInt(fields[sectorsWritten], 10, 64)
	return sectors * sectorBytes, err
}

// Close unmounts the disk and deletes it. Processes that still use it keep it alive until they end.
func (d *Disk) Close() error {
	var err error
	if d.mounted {
		err = run("umount", "--lazy", d.Path)
	}
	return errors.Join(err, os.Remove(d.image))
}

func (d *Disk) unmount() error {
	if err := run("umount", d.Path); err != nil {
		return err
	}
	d.mounted = false
	return nil
}

type zeros struct{}

// Read returns zeros, at most one block at a time.
func (zeros) Read(p []byte) (int, error) {
	p = p[:min(len(p), 4096)]
	clear(p)
	return len(p), nil
}

func run(name string, args ...string) error {
	out, err := exec.Command(name, args...).CombinedOutput()
	if err != nil {
		return fmt.Errorf("%s %s: %w: %s", name, strings.Join(args, " "), err, strings.TrimSpace(string(out)))
	}
	return nil
}

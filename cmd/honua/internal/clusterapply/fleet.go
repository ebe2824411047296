package clusterapply

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"maps"
	"os"
	"slices"
	"strings"
	"sync"

	"github.com/honua-io/honua-gitops/cmd/honua/internal/nodearchive"
)

// Fleet is the hosts of a cluster directory.
type Fleet struct {
	ssh SSH
	// hosts has the host of each node.
	hosts map[string]string
	locks map[string]*hostLock
	// unreachable has the hosts that could not be locked. They stay out of the run, even if they come back.
	unreachable map[string]error
}

// NewFleet fails if nodes share a host. The caller calls Close.
func NewFleet(ssh SSH, nodes []nodearchive.Node) (*Fleet, error) {
	f := &Fleet{ssh: ssh, hosts: map[string]string{}, locks: map[string]*hostLock{}, unreachable: map[string]error{}}
	owners := map[string]string{}
	for _, node := range nodes {
		if other := owners[node.Host]; other != "" {
			return nil, fmt.Errorf("%s and %s are both on %s, but a host has room for one service: "+
				"install them with honua node install --root", other, node.Name, node.Host)
		}
		owners[node.Host] = node.Name
		f.hosts[node.Name] = node.Host
	}
	return f, nil
}

// Lock keeps other runs off all reachable hosts. It takes them in one order, so that one of two runs gets them all.
func (f *Fleet) Lock(ctx context.Context) error {
	for _, node := range slices.Sorted(maps.Keys(f.hosts)) {
		lock, err := f.ssh.lock(ctx, f.hosts[node])
		switch {
		case errors.Is(err, errUnreachable):
			f.unreachable[node] = err
		case err != nil:
			return err
		default:
			f.locks[node] = lock
		}
	}
	return nil
}

// Close releases the locks.
func (f *Fleet) Close() {
	var released sync.WaitGroup
	for _, lock := range f.locks {
		released.Go(lock.release)
	}
	released.Wait()
}

// Inspect returns the report of each node's host, and changes nothing.
func (f *Fleet) Inspect(ctx context.Context) (map[string]Host, error) {
	nodes := slices.Sorted(maps.Keys(f.hosts))
	reports := make([]Host, len(nodes))
	errs := make([]error, len(nodes))
	var inspected sync.WaitGroup
	for i, node := range nodes {
		inspected.Go(func() { reports[i], errs[i] = f.inspect(ctx, node) })
	}
	inspected.Wait()
	hosts := map[string]Host{}
	for i, node := range nodes {
		hosts[node] = reports[i]
	}
	return hosts, errors.Join(errs...)
}

func (f *Fleet) inspect(ctx context.Context, node string) (Host, error) {
	args := []string{"inspect"}
	for _, name := range comparedFiles() {
		args = append(args, nodearchive.Layout{}.File(name))
	}
	var output []byte
	err := f.unreachable[node]
	if err == nil {
		output, _, err = f.ssh.run(ctx, f.hosts[node], nil, args...)
	}
	if errors.Is(err, errUnreachable) {
		return Host{Unreachable: strings.Join(strings.Fields(err.Error()), " ")}, nil
	}
	if err != nil {
		return Host{}, err
	}
	host, err := parseHost(output)
	if err != nil {
		return Host{}, fmt.Errorf("%s: %w", f.hosts[node], err)
	}
	return host, nil
}

// Upload copies a binary to a node's host, where Change can put it in place.
func (f *Fleet) Upload(ctx context.Context, node string, binary *Binary) error {
	if err := f.checkLock(node); err != nil {
		return err
	}
	file, err := os.Open(binary.Path)
	if err != nil {
		return err
	}
	defer file.Close() //nolint:errcheck // it was only read
	_, _, err = f.ssh.run(ctx, f.hosts[node], file, "upload", binary.Digest)
	return err
}

// Change performs a step on its host in one command, and returns the messages of `honua node install`. The archive
// travels on standard input, and is never stored there.
func (f *Fleet) Change(ctx context.Context, step Step, archive *nodearchive.Archive) (string, error) {
	if err := f.checkLock(step.Node); err != nil {
		return "", err
	}
	var input bytes.Buffer
	if step.install {
		if err := archive.Encode(&input); err != nil {
			return "", err
		}
	}
	_, messages, err := f.ssh.run(ctx, f.hosts[step.Node], &input, changeArguments(step)...)
	return messages, err
}

func changeArguments(step Step) []string {
	args := []string{"change"}
	for _, word := range []struct {
		text   string
		wanted bool
	}{
		{"stop", step.stop},
		{"swap", step.binary != nil},
		{"expect-reload", step.reload},
		{"install", step.install},
		{"reload", step.reload},
		{"restart", step.restart},
		{"--", true},
		{"--new-cluster", step.founds},
		{"--paused", step.paused},
		{"--skip-host-check", step.skipHostCheck},
	} {
		if word.wanted {
			args = append(args, word.text)
		}
	}
	return args
}

func (f *Fleet) checkLock(node string) error {
	if lock := f.locks[node]; lock == nil || !lock.held() {
		return fmt.Errorf("the connection that held the lock on %s was lost", f.hosts[node])
	}
	return nil
}

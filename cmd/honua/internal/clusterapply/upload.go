package clusterapply

import (
	"context"
	"errors"
	"fmt"
	"io"
	"maps"
	"os"
	"path"
	"slices"
	"strings"

	"github.com/honua-io/honua-gitops/cmd/honua/internal/installer"
)

// installerBinary performs the steps on a host for the duration of a run, also after a downgrade has replaced the node's.
const installerBinary = installer.LocalBinary + ".installer"

// uploadChunk is the input of one command, which must arrive within the lease. So a stalled upload ends, and one at
// 70 kB/s does not. Each chunk costs a round trip and a dozen processes on the host.
const uploadChunk = 4 << 20

// Prepare copies the binaries that a step needs to its host.
func (f *Fleet) Prepare(ctx context.Context, step Step) error {
	m, err := f.lockedMachine(step.Node)
	if err != nil {
		return err
	}
	if step.binary != nil {
		if err := m.upload(ctx, step.binary, installer.UploadedBinary); err != nil {
			return err
		}
	}
	if m.installer != "" {
		return nil
	}
	source := step.installer
	switch {
	case source.upload != nil:
		err = m.upload(ctx, source.upload, installerBinary)
	case source.path == installer.PackagedBinary: // no step replaces it
		m.installer = source.path
		return nil
	default:
		_, err = m.outputOf(ctx, command{args: []string{"ln", "-f", source.path, installerBinary}})
	}
	if err == nil {
		m.installer = installerBinary
	}
	return err
}

// Identify sets the Release of a binary that the workstation cannot run. Unless a host has it, it uploads the binary to
// one that has room, and installs nothing. If no host can take it, the plan says why.
func (f *Fleet) Identify(ctx context.Context, binary *Binary, hosts map[string]Host) (err error) {
	nodes := slices.Sorted(maps.Keys(hosts))
	has := func(node string) bool { return hosts[node].BinaryDigest == binary.Digest }
	takes := func(node string) bool {
		return hosts[node].Platform == binary.Platform && hosts[node].Disk.Spare() >= binary.Size
	}
	if i := slices.IndexFunc(nodes, has); i >= 0 {
		binary.Release = hosts[nodes[i]].Release
	} else if i := slices.IndexFunc(nodes, takes); i >= 0 {
		binary.Release, err = f.releaseOf(ctx, nodes[i], binary)
	}
	return err
}

func (f *Fleet) releaseOf(ctx context.Context, node string, binary *Binary) (Release, error) {
	m, err := f.lockedMachine(node)
	if err != nil {
		return Release{}, err
	}
	if err := m.upload(ctx, binary, installer.UploadedBinary); err != nil {
		return Release{}, err
	}
	output, err := m.outputOf(ctx, command{args: versionCommand(installer.UploadedBinary)})
	if err != nil {
		return Release{}, err
	}
	return parseRelease(output)
}

// upload leaves a binary on the host only if it is complete and runs there. After a lost connection, the session's script
// deletes it.
func (m *machine) upload(ctx context.Context, binary *Binary, target string) error {
	if m.uploaded[target] == binary.Digest {
		return nil
	}
	remove := command{args: []string{"rm", "-f", target}}
	if _, err := m.outputOf(ctx, remove); err != nil { // a killed run may have left it, as a link to the node's binary
		return err
	}
	if err := m.send(ctx, binary, target); err != nil {
		_, _ = m.run(ctx, remove) // at once, because the node may need the space
		return fmt.Errorf("%s was not uploaded: %w", binary.Path, err)
	}
	m.uploaded[target] = binary.Digest
	return nil
}

func (m *machine) send(ctx context.Context, binary *Binary, target string) error {
	file, err := os.Open(binary.Path)
	if err != nil {
		return err
	}
	defer file.Close() //nolint:errcheck // it was only read
	if _, err := m.outputOf(ctx, command{args: []string{"mkdir", "-p", "-m", "755", path.Dir(target)}}); err != nil {
		return err
	}
	for {
		chunk, err := io.ReadAll(io.LimitReader(file, uploadChunk))
		if err != nil {
			return err
		}
		if len(chunk) == 0 {
			return m.verify(ctx, binary, target)
		}
		appendChunk := command{args: []string{"sh", "-c", `cat >>"$1"`, "sh", target}, input: chunk, purpose: "receive the binary"}
		if _, err := m.outputOf(ctx, appendChunk); err != nil {
			return err
		}
	}
}

func (m *machine) verify(ctx context.Context, binary *Binary, target string) error {
	digest, err := m.outputOf(ctx, command{args: []string{"sha256sum", target}})
	if err != nil {
		return err
	}
	if !strings.HasPrefix(string(digest), binary.Digest+" ") {
		return errors.New("the copy on the host differs from the file")
	}
	for _, args := range [][]string{{"chmod", "755", target}, {"sync", target}, versionCommand(target)} {
		if _, err := m.outputOf(ctx, command{args: args}); err != nil {
			return err
		}
	}
	return nil
}

package protocol

import (
	"errors"
	"fmt"
	"io/fs"
	"net"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/skeema/knownhosts"
	"golang.org/x/crypto/ssh"
	"golang.org/x/crypto/ssh/agent"

	"github.com/honua-io/honua-gitops/gitsync/internal/failure"
	"github.com/honua-io/honua-gitops/internal/network/tlsfiles"
)

// sshAuth has the keys with which we log in, and those that the server may have.
type sshAuth struct {
	config *ssh.ClientConfig
	// host is the outcome of the host key check: nil before it and if it passed.
	host    error
	checked bool
	// shown is the type and fingerprint of the server's key.
	shown   string
	agent   net.Conn
	address string
}

// newSSHAuth takes the key file, or else the agent's keys and those in ~/.ssh, and trusts only
// the listed host keys.
func newSSHAuth(r Remote, login Login) (*sshAuth, error) {
	known, err := knownHosts(login.KnownHostsFile)
	if err != nil {
		return nil, err
	}
	a := &sshAuth{address: r.address}
	signers, err := a.signers(login)
	if err != nil {
		a.close()
		return nil, err
	}
	check := known.HostKeyCallback()
	a.config = &ssh.ClientConfig{
		User:              r.user,
		Timeout:           dialTimeout,
		Auth:              []ssh.AuthMethod{ssh.PublicKeys(signers...)},
		HostKeyAlgorithms: hostKeyAlgorithms(known.HostKeyAlgorithms(r.address)),
		HostKeyCallback: func(host string, address net.Addr, key ssh.PublicKey) error {
			a.checked = true
			a.shown = key.Type() + " " + ssh.FingerprintSHA256(key)
			a.host = check(host, address, key)
			return a.host
		},
	}
	return a, nil
}

// hostKeyAlgorithms puts the types of the known keys first, because a server with several keys could otherwise show an
// unknown one. The other types follow, as with ssh. A server that only has a key of another type then fails with a
// changed key, and not because there is no common type.
func hostKeyAlgorithms(listed []string) []string {
	if len(listed) == 0 {
		return nil // the library's own choice
	}
	for _, other := range ssh.SupportedAlgorithms().HostKeys {
		if !slices.Contains(listed, other) {
			listed = append(listed, other)
		}
	}
	return listed
}

func (a *sshAuth) close() {
	if a.agent != nil {
		a.agent.Close()
	}
}

// explain says why a handshake failed. The library's errors have no types, so it checks how far the handshake got.
func (a *sshAuth) explain(err error) error {
	_, isNetError := errors.AsType[net.Error](err)
	switch {
	case knownhosts.IsHostKeyChanged(a.host):
		return fmt.Errorf("%w: the key of %s (%s) is not the one that known_hosts lists: the server has a new key, or someone is in between; "+
			"compare it with what the server's owner publishes before you replace the line", failure.ErrHostKey, a.address, a.shown)
	case a.host != nil:
		return fmt.Errorf("%w: %s is not in known_hosts; add it with: ssh-keyscan -p PORT HOST, after comparing its fingerprint", failure.ErrHostKey, a.address)
	case isNetError || !a.checked:
		return fmt.Errorf("%w: %w", failure.ErrUnavailable, err)
	}
	return fmt.Errorf("%w: %w", failure.ErrAuth, err)
}

// knownHosts reads the given file, or else those that ssh reads.
func knownHosts(file string) (*knownhosts.HostKeyDB, error) {
	files := []string{file}
	if file == "" {
		files = existing("/etc/ssh/ssh_known_hosts", inHome(".ssh", "known_hosts"))
	}
	if len(files) == 0 {
		return nil, fmt.Errorf("%w: there is no known_hosts file; set GitOps.Credentials.SshKnownHostsFile", failure.ErrHostKey)
	}
	db, err := knownhosts.NewDB(files...)
	if err != nil {
		return nil, fmt.Errorf("%w: known_hosts: %w", failure.ErrConfig, err)
	}
	return db, nil
}

func (a *sshAuth) signers(login Login) ([]ssh.Signer, error) {
	if login.KeyFile != "" {
		signer, err := readKey(login.KeyFile, login.Password)
		if err != nil {
			return nil, fmt.Errorf("%w: SSH key %s: %w", failure.ErrConfig, login.KeyFile, err)
		}
		return []ssh.Signer{signer}, nil
	}
	found := a.agentSigners()
	var unusable []string
	for _, name := range keyNames() {
		signer, err := readKey(inHome(".ssh", name), login.Password)
		if err == nil {
			found = append(found, signer)
		} else if !errors.Is(err, fs.ErrNotExist) {
			// This is no error if another key works, because the operator did not choose this one.
			unusable = append(unusable, fmt.Sprintf("~/.ssh/%s cannot be used: %v", name, err))
		}
	}
	if len(found) == 0 {
		return nil, fmt.Errorf("%w: no SSH key: neither an agent has one, nor is there one of %s in %s; put it there or set GitOps.Credentials.SshKeyFile%s",
			failure.ErrConfig, strings.Join(keyNames(), ", "), inHome(".ssh"), strings.Join(append([]string{""}, unusable...), "; "))
	}
	return found, nil
}

// keyNames returns the files in ~/.ssh that are tried: ssh's own, after the one that Honua.Server's runbook makes.
func keyNames() []string { return []string{"honua_gitops", "id_ed25519", "id_ecdsa", "id_rsa"} }

func (a *sshAuth) agentSigners() []ssh.Signer {
	socket := os.Getenv("SSH_AUTH_SOCK")
	if socket == "" {
		return nil
	}
	conn, err := net.DialTimeout("unix", socket, dialTimeout) //nolint:gosec,noctx // the agent that the environment names, on this machine, within a bound
	if err != nil {
		return nil
	}
	a.agent = conn
	signers, err := agent.NewClient(conn).Signers()
	if err != nil {
		return nil
	}
	return signers
}

// readKey reads a private key that no one else may read, as ssh does.
func readKey(file, passphrase string) (ssh.Signer, error) {
	info, err := os.Stat(file)
	if err != nil {
		return nil, err
	}
	if tlsfiles.OthersMayRead(info) {
		return nil, fmt.Errorf("its mode %04o lets others read it; run: chmod 600", info.Mode().Perm())
	}
	data, err := os.ReadFile(file)
	if err != nil {
		return nil, err
	}
	signer, err := ssh.ParsePrivateKey(data)
	if _, ok := errors.AsType[*ssh.PassphraseMissingError](err); ok && passphrase != "" {
		return ssh.ParsePrivateKeyWithPassphrase(data, []byte(passphrase))
	}
	return signer, err
}

func inHome(parts ...string) string {
	home, err := os.UserHomeDir()
	if err != nil {
		return ""
	}
	return filepath.Join(append([]string{home}, parts...)...)
}

func existing(files ...string) []string {
	var found []string
	for _, file := range files {
		if _, err := os.Stat(file); file != "" && !errors.Is(err, fs.ErrNotExist) {
			found = append(found, file)
		}
	}
	return found
}

// Package sshkeys prepares SSH access to a Git host: a deploy key, and the host's own keys.
package sshkeys

import (
	"context"
	"crypto"
	"crypto/ed25519"
	"crypto/rand"
	"crypto/rsa"
	"encoding/pem"
	"errors"
	"fmt"
	"net"
	"os"
	"strings"

	"github.com/skeema/knownhosts"
	"golang.org/x/crypto/ssh"
)

// NewDeployKey generates a private key for a repository URL, in OpenSSH's format.
func NewDeployKey(repository string) ([]byte, error) {
	key, err := generateKey(repository)
	if err != nil {
		return nil, err
	}
	block, err := ssh.MarshalPrivateKey(key, "")
	if err != nil {
		return nil, err
	}
	return pem.EncodeToMemory(block), nil
}

// generateKey returns an Ed25519 key, or an RSA key for Azure DevOps, which accepts no other type. Its self-hosted
// edition has any host name, but always /_git/ or /_ssh/ in the path.
func generateKey(repository string) (crypto.PrivateKey, error) {
	for _, marker := range []string{"dev.azure.com", ".visualstudio.com", "/_git/", "/_ssh/"} {
		if strings.Contains(strings.ToLower(repository), marker) {
			return rsa.GenerateKey(rand.Reader, 3072)
		}
	}
	_, key, err := ed25519.GenerateKey(nil)
	return key, err
}

// PublicKey returns the public half of a private key, as Git hosts accept it.
func PublicKey(private []byte) (string, error) {
	signer, err := ssh.ParsePrivateKey(private)
	if err != nil {
		return "", err
	}
	return strings.TrimSpace(string(ssh.MarshalAuthorizedKey(signer.PublicKey()))), nil
}

// Known returns the lines of a known_hosts file for one host:port, without revoked keys. A missing file has none.
func Known(file, endpoint string) (string, error) {
	db, err := knownhosts.NewDB(file)
	if errors.Is(err, os.ErrNotExist) {
		return "", nil
	}
	if err != nil {
		return "", err
	}
	verify := db.HostKeyCallback()
	var lines strings.Builder
	for _, key := range db.HostKeys(endpoint) {
		switch {
		case key.Cert:
			lines.WriteString("@cert-authority " + knownHostsLine(endpoint, key))
		case verify(endpoint, &net.TCPAddr{}, key) == nil:
			lines.WriteString(knownHostsLine(endpoint, key))
		}
	}
	return lines.String(), nil
}

// Scan asks the server at host:port for its key, without logging in. The caller must have the fingerprint confirmed
// before it uses the line in a known_hosts file.
func Scan(ctx context.Context, endpoint string) (line, fingerprint string, err error) {
	conn, err := new(net.Dialer).DialContext(ctx, "tcp", endpoint)
	if err != nil {
		return "", "", err
	}
	defer conn.Close()
	stop := context.AfterFunc(ctx, func() { conn.Close() })
	defer stop()

	offered := make(chan ssh.PublicKey, 1)
	_, _, _, err = ssh.NewClientConn(conn, endpoint, &ssh.ClientConfig{
		HostKeyAlgorithms: []string{ssh.KeyAlgoED25519, ssh.KeyAlgoECDSA256, ssh.KeyAlgoRSASHA512, ssh.KeyAlgoRSASHA256},
		HostKeyCallback: func(_ string, _ net.Addr, key ssh.PublicKey) error {
			offered <- key
			return errors.New("only scanning")
		},
	})
	select {
	case key := <-offered:
		return knownHostsLine(endpoint, key), fmt.Sprint(key.Type(), " ", ssh.FingerprintSHA256(key)), nil
	default:
		return "", "", err
	}
}

func knownHostsLine(endpoint string, key ssh.PublicKey) string {
	return knownhosts.Line([]string{endpoint}, key) + "\n"
}

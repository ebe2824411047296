package signature

import (
	"fmt"
	"os"
	"strings"
	"time"

	"github.com/honua-io/honua-gitops/gitsync/internal/failure"
)

// Keys name the files with the keys that may sign. They are read at every check, so that a change takes effect at once.
type Keys struct {
	// PGPKeyrings hold public keys, armored or not. Every key in them is trusted; a revocation in them counts.
	PGPKeyrings []string
	// SSHAllowedSigners is a file in the format that ssh-keygen(1) describes. Certificates are not supported.
	SSHAllowedSigners string
	// SSHRevokedKeys lists revoked public keys or their SHA256 fingerprints, one on each line.
	SSHRevokedKeys string
}

// empty reports whether no signing keys are configured.
func (k Keys) empty() bool { return len(k.PGPKeyrings) == 0 && k.SSHAllowedSigners == "" }

const (
	// maxSignatureBytes bounds a signature once its armor is off.
	maxSignatureBytes = 1 << 20
	maxNameRunes      = 200
)

// maxKeyFileBytes bounds a file of keys.
const maxKeyFileBytes = 8 << 20

// Keyring has the keys that may sign, as the files had them at one moment.
type Keyring struct {
	pgp     pgpKeys
	ssh     []allowedSigner
	revoked map[string]bool
	now     time.Time
}

// Open reads the files. It fails with ErrKeys if a file is missing, damaged or writable by others, because no commit
// can be judged then.
func Open(k Keys, now time.Time) (*Keyring, error) {
	if k.empty() {
		return nil, fmt.Errorf("%w: name a keyring in GitOps.Verification.PgpKeyringFiles or GitOps.Verification.SshAllowedSignersFile", failure.ErrKeys)
	}
	ring := &Keyring{now: now, revoked: map[string]bool{}}
	for _, file := range k.PGPKeyrings {
		content, err := readKeyFile(file)
		if err != nil {
			return nil, err
		}
		entities, err := readPGPKeys(content)
		if err != nil {
			return nil, fmt.Errorf("%w: %s: %w", failure.ErrKeys, file, err)
		}
		ring.pgp = append(ring.pgp, entities...)
	}
	if k.SSHAllowedSigners != "" {
		content, err := readKeyFile(k.SSHAllowedSigners)
		if err != nil {
			return nil, err
		}
		ring.ssh, err = parseAllowedSigners(string(content))
		if err != nil {
			return nil, fmt.Errorf("%w: %s: %w", failure.ErrKeys, k.SSHAllowedSigners, err)
		}
	}
	if k.SSHRevokedKeys != "" {
		content, err := readKeyFile(k.SSHRevokedKeys)
		if err != nil {
			return nil, err
		}
		ring.revoked, err = parseRevokedKeys(string(content))
		if err != nil {
			return nil, fmt.Errorf("%w: %s: %w", failure.ErrKeys, k.SSHRevokedKeys, err)
		}
	}
	return ring, nil
}

func readKeyFile(path string) ([]byte, error) {
	info, err := os.Stat(path)
	switch {
	case err != nil:
		return nil, fmt.Errorf("%w: %w", failure.ErrKeys, err)
	case !info.Mode().IsRegular():
		return nil, fmt.Errorf("%w: %s is not a regular file", failure.ErrKeys, path)
	case info.Mode().Perm()&0o022 != 0:
		return nil, fmt.Errorf("%w: %s can be written by others than its owner (mode %04o); run: chmod go-w %s", failure.ErrKeys, path, info.Mode().Perm(), path)
	case info.Size() > maxKeyFileBytes:
		return nil, fmt.Errorf("%w: %s has more than %d bytes", failure.ErrKeys, path, maxKeyFileBytes)
	}
	content, err := os.ReadFile(path)
	if err != nil {
		return nil, fmt.Errorf("%w: %w", failure.ErrKeys, err)
	}
	return content, nil
}

// Check checks the signature of a commit. raw is the commit object as it is stored.
func (k *Keyring) Check(raw []byte) Verdict {
	signed, signature, err := splitSignature(raw)
	switch {
	case err == errUnsigned: //nolint:errorlint // it is ours and not wrapped
		return against(Missing, "")
	case err != nil:
		return against(Bad, err.Error())
	case strings.HasPrefix(signature, "-----BEGIN SSH SIGNATURE-----"):
		return k.checkSSH(signed, signature)
	case strings.HasPrefix(signature, "-----BEGIN PGP "):
		return k.checkPGP(signed, signature)
	}
	return against(Bad, "the signature is neither of PGP nor of SSH")
}

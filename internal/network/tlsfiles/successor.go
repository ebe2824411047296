package tlsfiles

import (
	"bytes"
	"crypto/x509"
	"encoding/pem"
	"strings"
	"time"
)

// generationSeparator precedes the date in the name of an authority that replaces another one.
const generationSeparator = " of "

// SuccessorName returns the name of the authority that replaces another. The names differ, because some TLS libraries try only
// the first trusted CA with a certificate's issuer name.
func SuccessorName(current *x509.Certificate, now time.Time) string {
	return baseName(current) + generationSeparator + now.UTC().Format(time.RFC3339)
}

func baseName(authority *x509.Certificate) string {
	name, _, _ := strings.Cut(authority.Subject.CommonName, generationSeparator)
	return name
}

func isSuccessor(authority *x509.Certificate) bool {
	_, date, _ := strings.Cut(authority.Subject.CommonName, generationSeparator)
	_, err := time.Parse(time.RFC3339, date)
	return err == nil
}

// MovingAuthority returns the name of a trusted authority whose successor is trusted too, or "".
func (s *Source) MovingAuthority() string { return s.material().moving }

func movingAuthority(file []byte) string {
	seen := map[string]*x509.Certificate{}
	for block, rest := pem.Decode(file); block != nil; block, rest = pem.Decode(rest) {
		authority, err := x509.ParseCertificate(block.Bytes)
		if err != nil {
			continue
		}
		name := baseName(authority)
		other := seen[name]
		if other != nil && (isSuccessor(other) || isSuccessor(authority)) && !bytes.Equal(other.RawSubjectPublicKeyInfo, authority.RawSubjectPublicKeyInfo) {
			return name
		}
		seen[name] = authority
	}
	return ""
}

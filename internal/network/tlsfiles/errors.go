package tlsfiles

import "errors"

var (
	// errFile is wrapped by errors about a file that is missing or cannot be used.
	errFile = errors.New("TLS file")
	// errKeyMode means that users other than the owner may read a private key.
	errKeyMode = errors.New("private key is readable by others")
	// errExpired means that a certificate is not valid at this time.
	errExpired = errors.New("certificate is not valid now")
	// errRole means that a peer's certificate does not give it the role that it claims.
	errRole = errors.New("certificate does not have the role")
	// errIssue is wrapped by errors of Authority.
	errIssue = errors.New("cannot issue a certificate")
)

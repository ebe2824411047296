package health

import "github.com/honua-io/honua-gitops/internal/health/peerreport"

// DescribeLink returns the cause and the remedy for a link that fails at a step. detail is its error, or empty.
func DescribeLink(step, detail string) (cause, remedy string) {
	switch step {
	case peerreport.StepLookup:
		cause = "the DNS lookup fails"
		remedy = "check the name servers and the node's DNS record"
	case peerreport.StepConnection:
		cause = "the connection fails"
		remedy = "check the firewalls and the route between the nodes"
	case peerreport.StepTLS:
		cause = "the TLS handshake fails"
		remedy = "check the certificates; after a timeout, check the path's MTU, and the node's load, open files and disk"
	default:
		cause = "it accepts connections, but requests fail"
		remedy = "check the node's log and load, and the path for packet loss or a wrong MTU"
	}
	if detail != "" {
		cause += " (" + detail + ")"
	}
	return cause, remedy
}

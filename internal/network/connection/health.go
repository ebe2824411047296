package connection

import (
	"context"
	"crypto/tls"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"strings"
)

// maxHealthBody is how many bytes of a health answer are read.
const maxHealthBody = 1 << 20

// answerOfTLS is what net/http answers to a request without TLS on a port with TLS.
const answerOfTLS = "HTTP request to an HTTPS server"

// ErrUnhealthy is returned if a node answers that it is unhealthy.
var ErrUnhealthy = errors.New("unhealthy")

// GetHealth asks one node for its health over HTTP. check is live, ready or gitops. The error wraps ErrUnhealthy if the
// node answers that it is unhealthy. If secured is not nil, an address without a scheme means https.
func GetHealth(ctx context.Context, secured *tls.Config, address, check string) (map[string]any, error) {
	scheme := "http://"
	asker := http.DefaultClient
	if secured != nil {
		transport := &http.Transport{TLSClientConfig: secured}
		defer transport.CloseIdleConnections()
		scheme = "https://"
		asker = &http.Client{Transport: transport}
	}
	if !strings.Contains(address, "://") {
		if _, _, err := net.SplitHostPort(address); err != nil {
			return nil, fmt.Errorf("--http-address %q: write host:port, such as 127.0.0.1:5000", address)
		}
		address = scheme + address
	}
	request, err := http.NewRequestWithContext(ctx, http.MethodGet, strings.TrimSuffix(address, "/")+"/health/"+check, nil)
	if err != nil {
		return nil, fmt.Errorf("--http-address: %w", err)
	}
	response, err := asker.Do(request)
	if errors.Is(err, http.ErrSchemeMismatch) {
		return nil, fmt.Errorf("the node has no TLS at %s: write --http-address http://%[1]s", request.URL.Host)
	}
	if why := (Target{TLS: secured}).explain(request.URL.Host, request.URL.Hostname(), err); err != nil && why != "" {
		return nil, fmt.Errorf("%w: %s", ErrTrust, why)
	}
	if err != nil {
		return nil, fmt.Errorf("the node does not answer: %w; is it running there? --http-address names another place", err)
	}
	defer response.Body.Close()
	answer, err := io.ReadAll(io.LimitReader(response.Body, maxHealthBody))
	if err != nil {
		return nil, fmt.Errorf("the answer of %s breaks off: %w", request.URL, err)
	}
	var body map[string]any
	if err := json.Unmarshal(answer, &body); err != nil {
		if strings.Contains(string(answer), answerOfTLS) {
			return nil, fmt.Errorf("the node at %s has TLS: write --http-address https://%[1]s, and name its CA certificate with --ca", request.URL.Host)
		}
		return nil, fmt.Errorf("%s answers %s, and no JSON", request.URL, response.Status)
	}
	if response.StatusCode != http.StatusOK {
		return body, ErrUnhealthy
	}
	return body, nil
}

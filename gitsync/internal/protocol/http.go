package protocol

import (
	"bytes"
	"cmp"
	"context"
	"crypto/x509"
	"errors"
	"fmt"
	"io"
	"net/http"
	"net/url"
	"os"
	"strings"
	"sync"
	"time"

	"github.com/honua-io/honua-gitops/gitsync/internal/failure"
	"github.com/honua-io/honua-gitops/gitsync/retryafter"
	"github.com/honua-io/honua-gitops/internal/network/httpclient"
)

const (
	advertisementType = "application/x-git-upload-pack-advertisement"
	resultType        = "application/x-git-upload-pack-result"
	maxRedirects      = 5
)

// HTTPRemote implements Git's smart HTTP protocol. It remembers where the repository is after redirects and that the
// server supports version 2, so that a poll is a single request on a connection that stays open.
type HTTPRemote struct {
	origin      *url.URL
	maxResponse int64

	mu     sync.Mutex
	client *http.Client
	// rootCAs has the CAs that client trusts, as PEM, or nil for the system's.
	rootCAs []byte
	// discovery is nil until the server is known to support version 2.
	discovery *Discovery
}

// Discovery has the capabilities of a version 2 server. Passing it to the fetch process saves a request.
type Discovery struct {
	// Base is the address after redirects, without a login.
	Base         *url.URL
	Capabilities map[string]string
}

func (d *Discovery) advertisement() advertisement {
	return advertisement{version: 2, capabilities: d.Capabilities}
}

// NewHTTPRemote returns a client for a server. Responses are limited to maxResponse bytes.
func NewHTTPRemote(r Remote, maxResponse int64) *HTTPRemote {
	return &HTTPRemote{origin: r.base, maxResponse: maxResponse, client: newClient(nil)}
}

// newClient returns a client that trusts these CAs, or those of the system for nil.
func newClient(rootCAs *x509.CertPool) *http.Client {
	return &http.Client{CheckRedirect: checkRedirect, Transport: httpclient.NewTransport(rootCAs, 15*time.Minute)}
}

// clientFor returns a client that trusts the CAs that are currently in the login's file.
func (h *HTTPRemote) clientFor(login Login) (*http.Client, error) {
	h.mu.Lock()
	defer h.mu.Unlock()
	if login.CAFile == "" {
		return h.client, nil
	}
	content, err := os.ReadFile(login.CAFile)
	if err != nil {
		return nil, fmt.Errorf("%w: GitOps.Credentials.CaFile: %w", failure.ErrConfig, err)
	}
	if !bytes.Equal(content, h.rootCAs) {
		pool := x509.NewCertPool()
		if !pool.AppendCertsFromPEM(content) {
			return nil, fmt.Errorf("%w: GitOps.Credentials.CaFile: %s holds no PEM certificate", failure.ErrConfig, login.CAFile)
		}
		h.client.CloseIdleConnections()
		h.client = newClient(pool)
		h.rootCAs = content
	}
	return h.client, nil
}

// checkRedirect follows a redirect only on the same host, or from http to https of that host,
// and only for the first request: credentials go nowhere else.
func checkRedirect(next *http.Request, via []*http.Request) error {
	first := via[0]
	switch {
	case len(via) > maxRedirects:
		return fmt.Errorf("%w: too many redirects", failure.ErrUnavailable)
	case first.Method != http.MethodGet:
		return fmt.Errorf("%w: it was the response to a request with a body", failure.ErrRedirect)
	case !sameHost(first.URL, next.URL):
		return fmt.Errorf("%w: from %s to %s", failure.ErrRedirect, first.URL.Host, next.URL.Host)
	}
	return nil
}

func sameHost(from, to *url.URL) bool {
	if from.Scheme == to.Scheme {
		return strings.EqualFold(from.Host, to.Host)
	}
	upgrade := from.Scheme == "http" && to.Scheme == "https"
	return upgrade && strings.EqualFold(from.Hostname(), to.Hostname()) && from.Port() == "" && to.Port() == ""
}

// Close ends the connections that are kept between requests.
func (h *HTTPRemote) Close() {
	h.mu.Lock()
	defer h.mu.Unlock()
	h.client.CloseIdleConnections()
}

// Head returns the commit that a branch points to.
func (h *HTTPRemote) Head(ctx context.Context, branch string, login Login) (string, error) {
	scan, err := h.list(ctx, branch, login)
	if err != nil {
		return "", err
	}
	return scan.result()
}

// list lists refs. After an error it discards the discovery, because the server may have been replaced.
func (h *HTTPRemote) list(ctx context.Context, branch string, login Login) (refScan, error) {
	if found := h.Discovery(); found != nil {
		scan, err := listRefs(ctx, found.advertisement(), h.roundTripper(found.Base, login), branch)
		if err == nil {
			return scan, nil
		}
		h.remember(nil)
		if ctx.Err() != nil {
			return scan, err
		}
	}
	scan := refScan{branch: branch}
	ad, base, err := h.discover(ctx, login, &scan)
	if err != nil || ad.version != 2 {
		return scan, err
	}
	scan, err = listRefs(ctx, ad, h.roundTripper(base, login), branch)
	if err == nil {
		h.remember(&Discovery{Base: base, Capabilities: ad.capabilities})
	}
	return scan, err
}

// Discovery returns what is known of the server, or nil.
func (h *HTTPRemote) Discovery() *Discovery {
	h.mu.Lock()
	defer h.mu.Unlock()
	return h.discovery
}

func (h *HTTPRemote) remember(found *Discovery) {
	h.mu.Lock()
	defer h.mu.Unlock()
	h.discovery = found
}

// discover requests the server's protocol version and capabilities, and finds the repository's URL after redirects.
func (h *HTTPRemote) discover(ctx context.Context, login Login, scan *refScan) (advertisement, *url.URL, error) {
	address := h.origin.JoinPath("info", "refs")
	address.RawQuery = "service=git-upload-pack"
	request, err := http.NewRequestWithContext(ctx, http.MethodGet, address.String(), nil)
	if err != nil {
		return advertisement{}, nil, fmt.Errorf("%w: %w", failure.ErrConfig, err)
	}
	response, err := h.do(request, login, advertisementType)
	if err != nil {
		return advertisement{}, nil, err
	}
	defer response.Body.Close()
	path, ok := strings.CutSuffix(response.Request.URL.Path, "/info/refs")
	if !ok {
		return advertisement{}, nil, fmt.Errorf("%w: it does not lead to a repository", failure.ErrRedirect)
	}
	base := *response.Request.URL
	base.Path = path
	base.RawPath = ""
	base.RawQuery = ""
	ad, err := readAdvertisement(h.bounded(response.Body), scan)
	return ad, &base, err
}

// roundTripper sends requests to the upload-pack service at base.
func (h *HTTPRemote) roundTripper(base *url.URL, login Login) roundTripper {
	return func(ctx context.Context, text string) (io.ReadCloser, error) {
		return h.post(ctx, base, login, text, "version=2")
	}
}

func (h *HTTPRemote) post(ctx context.Context, base *url.URL, login Login, text, protocol string) (io.ReadCloser, error) {
	address := base.JoinPath("git-upload-pack").String()
	request, err := http.NewRequestWithContext(ctx, http.MethodPost, address, strings.NewReader(text))
	if err != nil {
		return nil, fmt.Errorf("%w: %w", failure.ErrConfig, err)
	}
	request.Header.Set("Content-Type", "application/x-git-upload-pack-request")
	request.Header.Set("Accept", resultType)
	if protocol != "" {
		request.Header.Set("Git-Protocol", protocol)
	}
	response, err := h.do(request, login, resultType) //nolint:bodyclose // the caller closes it
	if err != nil {
		return nil, err
	}
	return struct {
		io.Reader
		io.Closer
	}{h.bounded(response.Body), response.Body}, nil
}

func (h *HTTPRemote) bounded(body io.Reader) io.Reader {
	return &boundedReader{from: body, left: h.maxResponse}
}

// do sends a request and accepts only the expected content type. It sends nothing while the server's last Retry-After,
// which the request's context tracks, is in effect.
func (h *HTTPRemote) do(request *http.Request, login Login, contentType string) (*http.Response, error) {
	pauses := cmp.Or(retryafter.FromContext(request.Context()), &retryafter.Tracker{})
	if pause := pauses.Current(); pause.Active() {
		return nil, &failure.WaitError{Text: pause.Text, Until: pause.Until}
	}
	request.Header.Set("User-Agent", "git/honua")
	if request.Method == http.MethodGet {
		request.Header.Set("Git-Protocol", "version=2")
	}
	if login.Username != "" || login.Password != "" {
		request.SetBasicAuth(login.Username, login.Password)
	}
	client, err := h.clientFor(login)
	if err != nil {
		return nil, err
	}
	response, err := client.Do(request) //nolint:gosec // the URL is the configured repository
	if err != nil {
		return nil, requestError(err)
	}
	if err := checkStatus(response, contentType, login); err != nil {
		if wait, ok := errors.AsType[*failure.WaitError](err); ok {
			pauses.Extend(retryafter.Pause(*wait))
		}
		response.Body.Close()
		return nil, err
	}
	return response, nil
}

// requestError keeps our own errors and drops the address from the others.
func requestError(err error) error {
	if wrapped, ok := errors.AsType[*url.Error](err); ok {
		err = wrapped.Err
	}
	if failure.Known(err) {
		return err
	}
	if _, ok := errors.AsType[x509.UnknownAuthorityError](err); ok {
		return fmt.Errorf("%w: %w; name the CA certificate in GitOps.Credentials.CaFile", failure.ErrUnavailable, err)
	}
	return fmt.Errorf("%w: %w", failure.ErrUnavailable, err)
}

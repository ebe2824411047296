package console

import (
	"context"
	"errors"
	"fmt"
	"log/slog"

	"google.golang.org/grpc"

	"github.com/honua-io/honua-gitops/api/admin"
)

// errConfig says that a Config cannot be used.
var errConfig = errors.New("invalid console configuration")

// Config is what a Handler needs.
type Config struct {
	// Conn reaches the admin services; see admin.Server.Local. Required.
	Conn grpc.ClientConnInterface
	// Identify returns who a token belongs to, with their roles. Required.
	Identify func(context.Context, admin.Caller) (admin.Identity, error)
	// History returns the cluster and its epoch, such as "0f3c9a1e.2". Raft indexes can be compared only within one
	// history. Required.
	History func() string
	// Catalogs has the catalogs that the environments serve. Required.
	Catalogs Catalogs
	// Logger receives errors whose details browsers do not get. Required.
	Logger *slog.Logger

	// Authentication means that people must sign in.
	Authentication bool
	// ReaderToken returns the token with which maps read private layers if nobody has to sign in. It may be nil.
	ReaderToken func() (string, error)
	// Restrictions is the same as in ogc.Config. It may be nil.
	Restrictions func(environment, digest string) (entries []string, known bool)
	// LocalOnly refuses requests that came through a proxy.
	LocalOnly bool
	// Joining reports that the node does not know the cluster's tokens and sessions yet. Requests through a proxy then get
	// 503, so that the proxy tries another node and nobody is signed out. It may be nil.
	Joining func() bool
	// SignIn lets people sign in at an OpenID Connect issuer. Nil: they must enter a token.
	SignIn SignIn
	// Sessions keeps people signed in who signed in at SignIn. Nil: they stay signed in as long as the issuer's ID token is
	// valid.
	Sessions Sessions
	// Preview builds previews of deployments that are not active yet. Nil: there are no previews.
	Preview Preview
	// PreviewRole is the least role that may see a preview.
	PreviewRole admin.Role
	// BaseMap is the background of the maps. The zero value means none.
	BaseMap BaseMap
	// StreetsURL is the URL template of OpenStreetMap's tiles, which maps without a BaseMap load once a user asks for them.
	// Empty: maps do not offer them.
	StreetsURL string
	// Hosts are the names, besides localhost and IP addresses, under which browsers may open the console. Requests with
	// other names are refused, because a foreign web site could make its own name resolve to this node.
	Hosts []string
	// PublicURL is the address that people use, such as https://honua.example.org. Empty: the address in the browser's
	// request.
	PublicURL string
	// LayersURL is where other people reach the layers, without /ogc. Empty: the URL at which the console was requested.
	LayersURL string
	// CommitPage returns the URL of a commit on its Git host, with the placeholder {commit}, or empty if it is not known.
	// Required.
	CommitPage func() string
	// RepositoryName returns the name of the repository, without credentials, or empty if it is not known. It may be nil.
	RepositoryName func() string
	// NodeID and Version are shown on the pages.
	NodeID, Version string
}

// BaseMap is a set of raster tiles in Web Mercator.
type BaseMap struct {
	// URL has the placeholders {z}, {x} and {y}.
	URL string `json:"url,omitempty"`
	// Attribution is the text on the map that names the source of the tiles.
	Attribution string `json:"attribution,omitempty"`
}

// Validate checks the configuration and returns an error that wraps errConfig.
func (c Config) Validate() error {
	missing := func(name string) error { return fmt.Errorf("%w: %s is required", errConfig, name) }
	switch {
	case c.Conn == nil:
		return missing("Conn")
	case c.Identify == nil:
		return missing("Identify")
	case c.History == nil:
		return missing("History")
	case c.Catalogs == nil:
		return missing("Catalogs")
	case c.Logger == nil:
		return missing("Logger")
	case c.CommitPage == nil:
		return missing("CommitPage")
	}
	return nil
}

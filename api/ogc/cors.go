package ogc

import (
	"net"
	"net/http"
	"net/url"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/honua-io/honua-gitops/internal/model"
)

// cors holds the CORS settings of an environment, with the header values ready to be written.
type cors struct {
	settings model.CorsSettings
	any      bool
	loopback bool // every origin on this machine is allowed
	methods  string
	headers  string
	exposed  string
	maxAge   string
}

func newCORS(s model.CorsSettings) cors {
	return cors{
		settings: s, any: slices.Contains(s.AllowedOrigins, "*") && !s.AllowCredentials,
		methods: strings.Join(s.AllowedMethods, ", "), headers: strings.Join(s.AllowedHeaders, ", "),
		exposed: strings.Join(s.ExposedHeaders, ", "), maxAge: strconv.Itoa(int(s.MaxAge / time.Second)),
	}
}

// loopbackCORS returns settings that allow the origins on this machine in place of the listed ones.
func loopbackCORS(s model.CorsSettings) cors {
	s.Enabled = true
	s.AllowedOrigins = nil
	c := newCORS(s)
	c.loopback = true
	return c
}

// allows reports whether the settings name an origin.
func (c *cors) allows(origin string) bool {
	if !c.loopback {
		return slices.ContainsFunc(c.settings.AllowedOrigins, func(o string) bool { return strings.EqualFold(o, origin) })
	}
	page, err := url.Parse(origin)
	return err == nil && (page.Hostname() == "localhost" || net.ParseIP(page.Hostname()).IsLoopback())
}

// allowAuthorization lets pages send credentials in a header. The wildcard does not cover this one.
func (c *cors) allowAuthorization() {
	if !slices.ContainsFunc(c.settings.AllowedHeaders, func(name string) bool { return strings.EqualFold(name, "Authorization") }) {
		c.headers = strings.TrimPrefix(c.headers+", Authorization", ", ")
	}
}

// exposeEdition lets a cross-origin page read the Honua-Edition header of a response. If `file` is true, the response
// is a GeoPackage or GeoParquet file, and the page may also read the headers that describe that file.
func (c *cors) exposeEdition(header http.Header, file bool) {
	names := editionHeader
	if file {
		names += ", Accept-Ranges, Content-Location, Content-Range, ETag, Repr-Digest"
	}
	c.expose(header, names)
}

// expose lets a cross-origin page read the named headers of a response, besides those in the settings.
func (c *cors) expose(header http.Header, names string) {
	if !c.settings.Enabled || header.Get("Access-Control-Allow-Origin") == "" {
		return
	}
	header.Set("Access-Control-Expose-Headers", strings.TrimPrefix(c.exposed+", "+names, ", "))
}

// allowRanges adds the headers of range and conditional requests to those that a successful preflight allows.
func allowRanges(header http.Header) {
	const allowedHeaders = "Access-Control-Allow-Headers"
	const added = ", Range, If-Range, If-Match, If-None-Match, If-Unmodified-Since"
	if header.Get("Access-Control-Allow-Methods") != "" {
		header.Set(allowedHeaders, strings.TrimPrefix(header.Get(allowedHeaders)+added, ", "))
	}
}

// varies reports whether responses depend on the header Origin.
func (c *cors) varies() bool { return c.settings.Enabled && !c.any }

// apply writes the headers that let a page of the request's origin read the response, if the settings allow it.
func (c *cors) apply(header http.Header, r *http.Request) {
	origin := r.Header.Get("Origin")
	if !c.settings.Enabled {
		return
	}
	switch {
	case c.any: // also without Origin, because a cache may give this answer to a web map
		header.Set("Access-Control-Allow-Origin", "*")
	case c.allows(origin):
		header.Set("Access-Control-Allow-Origin", origin)
	default:
		return
	}
	if c.settings.AllowCredentials {
		header.Set("Access-Control-Allow-Credentials", "true")
	}
	if c.exposed != "" {
		header.Set("Access-Control-Expose-Headers", c.exposed)
	}
	if r.Method == http.MethodOptions && r.Header.Get("Access-Control-Request-Method") != "" {
		header.Set("Access-Control-Allow-Methods", c.methods)
		if c.headers != "" {
			header.Set("Access-Control-Allow-Headers", c.headers)
		}
		header.Set("Access-Control-Max-Age", c.maxAge)
	}
}

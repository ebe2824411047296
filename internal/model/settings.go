package model

import (
	"encoding/json"
	"time"
)

// Settings are an environment's server settings: appsettings.json over the settings of shared-config.json over
// DefaultSettings.
type Settings struct {
	Ogc             OgcSettings
	Cors            CorsSettings
	ResponseCaching CacheSettings
	Extra           map[string]json.RawMessage // sections this version does not know, as written
	// Sources has the place of each setting in the files, by its name ("Ogc.MaxLimit"). Settings without a place have
	// their default.
	Sources map[string]Position
	// Overridden has the places in shared-config.json whose values appsettings.json overrides.
	Overridden map[string]Position
}

// OgcSettings bound the pages of OGC API Features.
type OgcSettings struct {
	DefaultLimit int // features in a page when the request names no limit; 1 to MaxLimit; default 10
	MaxLimit     int // the most a request gets; 1 to 1,000,000; default 10,000
	Extra        map[string]json.RawMessage
	// Private means that Ogc.Access makes all layers private.
	Private bool
	// ConsistentPaging makes paging links name the state of the layer's data (its edition) from which the first page
	// came, so that all pages come from that state.
	ConsistentPaging bool `json:",omitempty"`
	// PinnedByDefault means that no file sets ConsistentPaging, and that the dialect then pins pages. It is in no digest, so
	// that a gate finds the settings unchanged after an upgrade.
	PinnedByDefault bool `json:",omitempty" digest:"-"`
}

// PinsPages reports whether paging links name their edition.
func (s OgcSettings) PinsPages() bool { return s.ConsistentPaging || s.PinnedByDefault }

// CorsSettings say which pages of other origins may read.
type CorsSettings struct {
	Enabled          bool          // default false
	AllowedOrigins   []string      // "*" or scheme://host[:port]; required when Enabled
	AllowedMethods   []string      // default GET, HEAD, OPTIONS
	AllowedHeaders   []string      // default none beyond the safelisted
	ExposedHeaders   []string      // default none
	AllowCredentials bool          // never together with the origin "*"
	MaxAge           time.Duration // how long a preflight is remembered; 0 to 24 hours; default 10 minutes
	Extra            map[string]json.RawMessage
}

// CacheSettings are the caching headers of responses.
type CacheSettings struct {
	Enabled bool          // default false: no Cache-Control: max-age
	MaxAge  time.Duration // 0 to 365 days; default 1 minute
	Public  bool          // public instead of private; default false
	Extra   map[string]json.RawMessage
}

// DefaultSettings returns the settings of an environment whose files have none.
func DefaultSettings() Settings {
	return Settings{
		Ogc:             OgcSettings{DefaultLimit: 10, MaxLimit: 10_000},
		Cors:            CorsSettings{AllowedMethods: []string{"GET", "HEAD", "OPTIONS"}, MaxAge: 10 * time.Minute},
		ResponseCaching: CacheSettings{MaxAge: time.Minute},
	}
}

// consistentPagingSetting is the name of the setting that makes all pages of a result come from the same state of the
// data.
const consistentPagingSetting = "Ogc.ConsistentPaging"

// AccessSetting is the name of the setting that makes all layers of an environment private.
const AccessSetting = "Ogc.Access"

// The values of the property access and of the setting Ogc.Access.
const (
	AccessPublic  = "public"
	AccessPrivate = "private"
)

// AccessText returns AccessPrivate or AccessPublic.
func AccessText(private bool) string {
	if private {
		return AccessPrivate
	}
	return AccessPublic
}

// HasAccess reports whether a file sets Ogc.Access, to either value.
func (s Settings) HasAccess() bool {
	_, given := s.Sources[AccessSetting]
	return given
}

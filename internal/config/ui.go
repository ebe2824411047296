package config

import (
	"net/url"
	"strings"
)

// UI has the settings of the web console.
type UI struct {
	// Enabled is nil if it is not configured; see Config.ConsoleEnabled.
	Enabled *bool
	// Address is the address on which the console listens. The default is Api.HttpAddress.
	Address string
	// PublicURL is the address that people use.
	PublicURL string
	// Preview says who may see layers that are not active yet: off, approvers or viewers.
	Preview string
	BaseMap BaseMap
	Streets Streets
}

// BaseMap names raster tiles for the background of maps.
type BaseMap struct{ URL, Attribution string }

// Streets is the switch with which visitors load OpenStreetMap's tiles, if there is no base map.
type Streets struct {
	Enabled bool
	URL     string
}

// OpenStreetMapTiles is the URL template that OpenStreetMap's tile usage policy prescribes.
const OpenStreetMapTiles = "https://tile.openstreetmap.org/{z}/{x}/{y}.png"

// StreetsURL returns the URL template of the tiles that maps offer, or "" if they have no switch.
func (u *UI) StreetsURL() string {
	if !u.Streets.Enabled || u.BaseMap.URL != "" {
		return ""
	}
	return u.Streets.URL
}

// IsTileURL reports whether a text is an HTTP URL with the placeholders {z}, {x} and {y}.
func IsTileURL(text string) bool {
	parsed, err := url.Parse(text)
	isWeb := err == nil && parsed.Host != "" && (parsed.Scheme == "http" || parsed.Scheme == "https")
	return isWeb && hasTilePlaceholders(text)
}

func hasTilePlaceholders(text string) bool {
	return strings.Contains(text, "{z}") && strings.Contains(text, "{x}") && strings.Contains(text, "{y}")
}

func (u *UI) describe(t *table) {
	optional(t, "Enabled", flag(), &u.Enabled, "Serve the web console at /ui/. Default: true if Ui.Address is set or Api.HttpAddress is a loopback address; "+
		"false if Api.PublicUrl or Api.TrustedProxies makes that public and nobody has to sign in.")
	one(t, "Address", address(), &u.Address, derived("Api.HttpAddress"), "Where the console listens, if it has a port of its own.")
	one(t, "PublicUrl", plain(), &u.PublicURL, derived("Api.PublicUrl"),
		"The URL at which users reach the console, such as https://honua.example.org. Links in notifications start with it.")
	one(t, "Preview", oneOf("off", "approvers", "viewers"), &u.Preview, defaultsTo("approvers"),
		"Who may look at the layers of a deployment that waits, before they are active. Data sources that nothing uses yet stay closed until an approver opens them.")
	t.section("BaseMap", func(t *table) {
		one(t, "Url", plain(), &u.BaseMap.URL, derived("none"),
			"URL template of raster tiles in Web Mercator for the background of maps, with {z}, {x} and {y}.")
		one(t, "Attribution", plain(), &u.BaseMap.Attribution, derived("none"), "The credit for the tiles that maps show.")
	})
	t.section("Streets", func(t *table) {
		one(t, "Enabled", flag(), &u.Streets.Enabled, defaultsTo("true"),
			"Without Ui.BaseMap.Url, give maps a switch that loads OpenStreetMap's tiles. Browsers contact no other server until a visitor turns it on.")
		one(t, "Url", plain(), &u.Streets.URL, defaultsTo(OpenStreetMapTiles), "URL template of the server from which that switch loads OpenStreetMap's tiles.")
	})
}

// ConsoleEnabled reports whether this node serves the console. By default it does so only on a loopback address, so
// that an upgrade never opens a console on a public port. If a proxy makes that address public, people must have to sign
// in.
func (c *Config) ConsoleEnabled() bool {
	if c.UI.Enabled != nil {
		return *c.UI.Enabled
	}
	if c.UI.Address != "" {
		return true
	}
	safe := !c.API.public() || c.AuthEnabled() || c.Cluster.Insecure
	return loopback(c.API.HTTPAddress) && safe
}

// ConsoleLocalOnly reports whether the console must refuse requests through a proxy: every visitor could decide, and no
// setting says that this is meant.
func (c *Config) ConsoleLocalOnly() bool {
	openOnPurpose := c.Cluster.Insecure && (c.API.public() || c.UI.Address != "")
	return !c.AuthEnabled() && c.UI.Enabled == nil && !openOnPurpose
}

// ConsoleAddress returns the address on which the console listens.
func (c *Config) ConsoleAddress() string {
	if c.UI.Address != "" {
		return c.UI.Address
	}
	return c.API.HTTPAddress
}

func (c *Config) checkUI() (problems Problems) {
	public, err := url.Parse(c.UI.PublicURL)
	valid := err == nil && public.Host != "" && (public.Scheme == "https" || public.Scheme == "http")
	if c.UI.PublicURL != "" && !valid {
		problems = append(problems, c.problem("Ui.PublicUrl", `%q is not a URL; write https://honua.example.org`, c.UI.PublicURL))
	}
	if tiles := c.UI.BaseMap.URL; tiles != "" && !hasTilePlaceholders(tiles) {
		problems = append(problems, c.problem("Ui.BaseMap.Url", `%q has no {z}, {x} and {y}; write https://tiles.example.org/{z}/{x}/{y}.png`, tiles))
	}
	if c.UI.Streets.Enabled && !IsTileURL(c.UI.Streets.URL) {
		problems = append(problems, c.problem("Ui.Streets.Url", `%q is not a tile URL; write https://tiles.example.org/{z}/{x}/{y}.png`, c.UI.Streets.URL))
	}
	if !c.ConsoleEnabled() || loopback(c.ConsoleAddress()) || c.Cluster.Insecure {
		return problems
	}
	switch {
	case !c.AuthEnabled():
		problems = append(problems, c.problem("Ui.Enabled",
			"puts the console on %q, where everybody could decide: configure Auth, or listen on a loopback address", c.ConsoleAddress()))
	case !c.API.TLS.Enabled() && !strings.HasPrefix(c.UI.PublicURL, "https://"):
		problems = append(problems, c.problem("Ui.Enabled",
			"puts the console on %q without TLS, and tokens would travel in the clear: configure Api.Tls, or Api.PublicUrl with the HTTPS URL of the proxy in front of it", c.ConsoleAddress()))
	}
	return problems
}

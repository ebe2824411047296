package server

import (
	"cmp"
	"fmt"
	"net"
	"net/url"
	"os"
	"strings"

	"github.com/honua-io/honua-gitops/api/admin"
	"github.com/honua-io/honua-gitops/api/console"
	"github.com/honua-io/honua-gitops/api/ogc"
	"github.com/honua-io/honua-gitops/api/web"
	"github.com/honua-io/honua-gitops/internal/buildinfo"
	"github.com/honua-io/honua-gitops/internal/network/origin"
	"github.com/honua-io/honua-gitops/internal/syntax/githost"
)

// consolePath is the path of the console.
const consolePath = "/ui/"

// openConsole opens the console. It returns nil if the console is off.
func (srv *Server) openConsole() (web.Console, error) {
	if !srv.config.ConsoleEnabled() {
		return nil, nil
	}
	conn, err := srv.admin.Local()
	if err != nil {
		return nil, err
	}
	c := console.Config{
		Conn: conn, Identify: srv.admin.Identify, History: srv.history, Catalogs: srv.registry, Restrictions: srv.node.Restrictions, Logger: srv.component("console"),
		Authentication: srv.config.AuthEnabled(), LocalOnly: srv.config.ConsoleLocalOnly(), CommitPage: srv.commitPage,
		BaseMap:    console.BaseMap{URL: srv.config.UI.BaseMap.URL, Attribution: srv.config.UI.BaseMap.Attribution},
		StreetsURL: srv.config.UI.StreetsURL(),
		Hosts:      srv.consoleHosts(), PublicURL: srv.config.UI.PublicURL, LayersURL: srv.layersURL(),
		NodeID: srv.config.Cluster.NodeID, Version: buildinfo.Get().Build(), RepositoryName: srv.repositoryName,
	}
	if srv.config.AuthEnabled() {
		c.Joining = srv.credentials.joining
	}
	if srv.issuer != nil && srv.config.Auth.OIDC.ClientID != "" {
		c.SignIn = srv.issuer.SignIn(srv.config.Auth.OIDC.ClientID, srv.config.Auth.OIDC.ClientSecret.Expand)
		c.Sessions = srv.sessions
	}
	if srv.config.Auth.ReadersOnly && !srv.config.AuthEnabled() {
		c.ReaderToken = srv.config.Auth.AdminToken.Expand
	}
	switch srv.config.UI.Preview {
	case "viewers":
		c.Preview = srv.node
		c.PreviewRole = admin.Viewer
	case "approvers":
		c.Preview = srv.node
		c.PreviewRole = admin.Approver
	}
	made, err := console.New(c)
	if err != nil {
		return nil, err
	}
	srv.console = made
	return made, nil
}

// previews gives access to deployments that are not active yet. It returns nil if the console does not show them.
func (srv *Server) previews() admin.Previews {
	if !srv.config.ConsoleEnabled() || srv.config.UI.Preview == "off" {
		return nil
	}
	return srv.node
}

// history identifies the log to which raft indexes belong: by the cluster, its epoch, and its last recovery. An index
// means nothing in another history.
func (srv *Server) history() string {
	meta := srv.credentials.State().Meta() // cookies have the cluster in their names, also before there is a leader
	return fmt.Sprintf("%.8s.%d.%.8s", meta.ClusterID, meta.Epoch, srv.cluster.Recovery())
}

// commitPage returns the address of a commit's web page at the Git host.
func (srv *Server) commitPage() string {
	if settings := srv.cluster.Store().State().Settings(); settings != nil {
		return githost.CommitPage(settings.RepositoryURL)
	}
	return ""
}

func (srv *Server) repositoryName() string {
	if settings := srv.cluster.Store().State().Settings(); settings != nil {
		return githost.Name(settings.RepositoryURL)
	}
	return ""
}

// consoleHosts returns the names by which browsers may ask for this node.
func (srv *Server) consoleHosts() []string {
	hosts := []string{srv.config.Cluster.AdvertiseHost}
	if name, err := os.Hostname(); err == nil {
		hosts = append(hosts, name)
	}
	if u, err := url.Parse(srv.config.UI.PublicURL); err == nil {
		hosts = append(hosts, u.Hostname())
	}
	for _, address := range []string{srv.config.ConsoleAddress(), srv.addresses().HTTP} {
		if host, _, err := net.SplitHostPort(address); err == nil {
			hosts = append(hosts, host)
		}
	}
	return hosts
}

// consoleURL returns the address of this node's console, or "" if it is off.
func (srv *Server) consoleURL() string {
	if !srv.config.ConsoleEnabled() {
		return ""
	}
	if srv.config.UI.PublicURL != "" {
		return strings.TrimSuffix(srv.config.UI.PublicURL, "/") + consolePath
	}
	address := srv.addresses().HTTP
	if srv.config.UI.Address != "" {
		address = consoleAddress(address, srv.config.UI.Address)
	}
	return srv.httpURL(address) + consolePath
}

// layersURL returns the URL for the console's code samples, or "" if the console's own will do. A console with a listener
// of its own and no public URL is usually reached through a tunnel, which colleagues do not have.
func (srv *Server) layersURL() string {
	if srv.config.UI.Address != "" && srv.config.UI.PublicURL == "" {
		return srv.httpURL(srv.addresses().HTTP)
	}
	return srv.config.API.PublicURL
}

// readerURL returns where readers reach the layers, without /ogc.
func (srv *Server) readerURL() string {
	return strings.TrimSuffix(cmp.Or(srv.config.API.PublicURL, srv.httpURL(srv.addresses().HTTP)), "/")
}

// httpURL returns the URL of one of this node's HTTP listeners.
func (srv *Server) httpURL(hostPort string) string {
	if srv.config.API.TLS.Enabled() {
		return "https://" + hostPort
	}
	return "http://" + hostPort
}

// consoleAddress returns where people reach a console with a listener of its own. On loopback it does not answer at the
// node's advertised host.
func consoleAddress(advertised, listen string) string {
	host, port, _ := net.SplitHostPort(listen)
	if host != "localhost" && !net.ParseIP(host).IsLoopback() {
		host, _, _ = net.SplitHostPort(advertised)
	}
	return net.JoinHostPort(host, port)
}

// origin says at which addresses clients reach this node: at a public one, or as each request and its proxies say.
func (srv *Server) origin(public string) origin.Config {
	at, _ := origin.Parse(public) // the settings were checked
	return origin.Config{Public: at, Proxies: srv.config.API.TrustedProxies}
}

// linksTo returns the address of the console for links in notifications. Any node may serve it.
func (srv *Server) linksTo() string {
	if public := srv.config.UI.PublicURL; public != "" {
		return strings.TrimSuffix(public, "/") + consolePath
	}
	return srv.consoleURL()
}

// pages returns the pages on which browsers show layers.
func (srv *Server) pages() *ogc.Pages {
	pages := &ogc.Pages{Assets: consolePath + "static", BaseMap: srv.config.UI.BaseMap.URL, Attribution: srv.config.UI.BaseMap.Attribution}
	pages.StreetsURL = srv.config.UI.StreetsURL()
	if srv.config.AuthEnabled() && srv.config.ConsoleEnabled() && srv.consoleListener == nil {
		pages.SignIn = consolePath + "login"
	}
	return pages
}

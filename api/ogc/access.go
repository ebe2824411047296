package ogc

import (
	"errors"
	"maps"
	"net/http"
	"net/url"
	"slices"
	"strings"

	"github.com/honua-io/honua-gitops/internal/model"
	"github.com/honua-io/honua-gitops/internal/network/origin"
	"github.com/honua-io/honua-gitops/internal/serving/registry"
)

// Reader is somebody who has shown valid credentials.
type Reader interface {
	// Reads reports whether the reader may read the private layers of a service.
	Reads(environment, service string) bool
}

// partialReader is a Reader whose roles may be known only in part, as during an outage of the identity provider.
type partialReader interface{ MayReadMore() bool }

// ErrUnverifiable is wrapped by errors of Config.Identify that do not say that the credentials are wrong.
var ErrUnverifiable = errors.New("the credentials cannot be checked at the moment")

// loginParameter, without a value, asks for credentials. Some clients send them only after a challenge.
const loginParameter = "login"

const (
	basicChallenge  = `Basic realm="Honua", charset="UTF-8"`
	bearerChallenge = `Bearer realm="Honua"` //nolint:gosec // a challenge, not a credential
	noStore         = "private, no-store"
)

// privacy says which layers of a catalog are private.
type privacy struct {
	restrictions []string
	// private has the service whose readers may read a layer, and services all of these, sorted.
	private  map[*registry.Layer]string
	services []string
	// outdated has the layers of which a later version shows less. Nobody may read them on this node.
	outdated map[*registry.Layer]bool
	// whole means that the environment is private as a whole, so that its lists need credentials too.
	whole bool
}

func newPrivacy(c *registry.Catalog, restrictions []string) privacy {
	p := privacy{restrictions: restrictions, private: map[*registry.Layer]string{}, outdated: map[*registry.Layer]bool{}}
	kept := c.Model().KeptPrivate(restrictions)
	sorted := slices.Sorted(slices.Values(restrictions))
	withheld := model.WithheldIn(restrictions)
	p.whole = c.Model().IsPrivateUnder(restrictions)
	for _, layer := range c.Layers() {
		if _, found := slices.BinarySearch(sorted, model.Withheld(layer.Definition().ID)); found {
			p.outdated[layer] = true
		}
		if d := layer.Definition(); d.Private || withheld.Violates(d) {
			p.private[layer] = d.Service
		} else if service, found := kept[d.ID]; found {
			p.private[layer] = service
		}
	}
	p.services = slices.Compact(slices.Sorted(maps.Values(p.private)))
	return p
}

// madeWith reports whether these are the restrictions that p was made with. They are the same slice while they do not change.
func (p *privacy) madeWith(restrictions []string) bool {
	return len(restrictions) == len(p.restrictions) && (len(restrictions) == 0 || &restrictions[0] == &p.restrictions[0])
}

// view is the part of a catalog that the sender of a request may see. Routes get their layers only from it.
type view struct {
	reader Reader // nil without credentials
	// layer is the one that the path names, or nil.
	layer   *registry.Layer
	private bool
	// readable are the services whose private layers the sender may read, sorted. It is set only if the path names no layer.
	readable []string
	// login means that the sender asked for a challenge, and personal that no cache may store the answer.
	login, personal bool
}

// identifyKey is the key of a request's context for a function that identifies its sender, once for all parts of a page.
type identifyKey struct{}

func (x *exchange) identify() (Reader, error) {
	if once, found := x.r.Context().Value(identifyKey{}).(func() (Reader, error)); found {
		return once()
	}
	return x.h.config.Identify(x.w, x.r)
}

// authorize decides what the sender may see, before any route, ETag or cache is asked. If that does not include the
// resource, it answers and returns false. The answer for a private layer is the same as for one that does not exist.
func (x *exchange) authorize() bool {
	v := &x.view
	named := x.at.collection != ""
	if value, given := x.params.lookup(loginParameter); given && value == "" {
		v.login = true
		x.params = x.params.without(loginParameter)
	}
	layer, exists := x.documents.catalog.Layer(x.at.collection)
	service, private := x.documents.private[layer]
	public := exists && !private
	if len(x.documents.private) > 0 || v.login || x.documents.whole {
		// A browser gets an empty page with a link to sign in, because a person with single sign-on has no password.
		isClosed := x.documents.whole && !x.isForPage()
		if !x.authenticate(v.login || isClosed || (named && !public), public) {
			return false
		}
	}
	reads := func(service string) bool { return v.reader != nil && v.reader.Reads(x.at.environment, service) }
	switch {
	case !named:
		v.readable = slices.DeleteFunc(slices.Clone(x.documents.services), func(service string) bool { return !reads(service) })
	case public || (exists && reads(service)):
		v.layer = layer
		v.private = private
	}
	withheld := v.layer == nil && (named || len(v.readable) < len(x.documents.services))
	partial, ok := v.reader.(partialReader)
	switch {
	case withheld && ok && partial.MayReadMore():
		x.unavailable("Your groups cannot be checked at the moment.")
		return false
	case withheld && named:
		x.problem(http.StatusNotFound, "There is no such collection.")
		return false
	case x.documents.outdated[v.layer]:
		x.unavailable("This node cannot serve the current version of this collection yet.")
		return false
	}
	return true
}

// authenticate identifies the sender. If that fails, it answers and returns false. public means that the resource is the same
// for everybody.
func (x *exchange) authenticate(required, public bool) bool {
	header := x.w.Header()
	reader, err := x.identify()
	switch {
	case errors.Is(err, ErrUnverifiable) && public && !required:
		reader = nil
	case errors.Is(err, ErrUnverifiable):
		x.unavailable("Your credentials cannot be checked at the moment.")
		return false
	case err != nil:
		x.challenge("The credentials are not accepted. The token may have expired, or may have been revoked.")
		return false
	case reader == nil && required:
		x.challenge("Sign in with a token: as the password with any user name, or in the header Authorization: Bearer.")
		return false
	}
	if !public { // else a cache would give a reader the list of a stranger
		header["Vary"] = x.documents.varyByReader
	}
	x.view.reader = reader
	dependsOnReader := reader != nil && (required || !public)
	x.view.personal = dependsOnReader || len(header["Set-Cookie"]) > 0
	if x.view.personal {
		header.Set("Cache-Control", noStore)
	}
	return true
}

func (x *exchange) challenge(detail string) {
	x.w.Header().Set("WWW-Authenticate", basicChallenge) // first, because desktop clients prompt only for this one
	x.w.Header().Add("WWW-Authenticate", bearerChallenge)
	x.problem(http.StatusUnauthorized, detail)
}

// layers returns the layers that the sender may see, for a path that names none.
func (x *exchange) layers() []*registry.Layer {
	all := x.documents.catalog.Layers()
	if len(x.view.readable) == len(x.documents.services) {
		return all
	}
	return slices.DeleteFunc(slices.Clone(all), func(layer *registry.Layer) bool {
		service, private := x.documents.private[layer]
		_, readable := slices.BinarySearch(x.view.readable, service)
		return private && !readable
	})
}

// pageKey returns the key of the requested document. Senders share a document only if they see the same layers.
func (x *exchange) pageKey() pageKey {
	return pageKey{
		base: x.base, route: x.at.route, collection: x.collection, audience: strings.Join(x.view.readable, " "), login: x.view.login,
		language: x.locale.tag, forPage: x.locale.varies && x.isForPage(), files: x.offersFiles(),
	}
}

// withLogin makes the links of a landing page to the lists of layers ask for credentials, if the page itself did.
func (x *exchange) withLogin(document landing) landing {
	for i, l := range document.Links {
		if x.view.login && (l.Rel == "data" || l.Rel == "service-desc") {
			document.Links[i].Href += "?" + loginParameter
		}
	}
	return document
}

// observedCollection returns the layer for metrics, which need no credentials.
func (x *exchange) observedCollection() string {
	if x.view.private {
		return ""
	}
	return x.collection
}

// offerSignIn adds to the page for a request what it says about access, and keeps caches from mixing up its readers.
func (x *exchange) offerSignIn(data *pageData, w http.ResponseWriter, r *http.Request) {
	if x.documents == nil || len(x.documents.private) == 0 {
		return
	}
	data.Private = x.view.private
	x.setVary(x.documents.varyByReader)
	if x.view.reader != nil || len(w.Header()["Set-Cookie"]) > 0 {
		x.w.Header().Set("Cache-Control", noStore)
	}
	page := x.h.config.Pages.SignIn
	switch {
	case x.view.reader != nil:
	case page != "":
		data.SignIn = origin.Of(r).Path + page + "?next=" + url.QueryEscape(r.URL.RequestURI())
	default:
		data.SignIn = data.Home + "?" + loginParameter
	}
}

package connstring

import (
	"strings"
	"sync"

	"github.com/honua-io/honua-gitops/internal/syntax/lazyregexp"
)

// class says what Honua does with a keyword.
type class int

const (
	unknown class = iota
	// obeyed keywords are passed to pgx.
	obeyed
	// harmless keywords are ignored, because they change neither which rows are read nor how they are protected.
	harmless
	// warned keywords ask for a protection that Honua does not have.
	warned
	// refused keywords would change the server or the way to log in.
	refused
)

// keyword is a keyword of Npgsql, libpq or pgx.
type keyword struct {
	class class
	// setting is the name in pgx of a keyword that is obeyed, and aliases are its other names, folded.
	setting, aliases string
	// convert returns the value for pgx. If it is nil, the value is passed on as it is written.
	convert func(value string) (string, error)
	// selects says that the keyword decides which tables and rows are read.
	selects bool
	// unless has the values that ask for nothing, folded.
	unless []string
}

// keywords has every keyword by its folded names.
var keywords = sync.OnceValue(func() map[string]keyword {
	off := []string{"false", "no", "0"}
	all := map[string]keyword{}
	for _, k := range []keyword{
		{class: obeyed, setting: "database", aliases: "db dbname", selects: true},
		{class: obeyed, setting: "user", aliases: "username userid uid", selects: true},
		{class: obeyed, setting: "search_path", selects: true},
		{class: obeyed, setting: "options", selects: true},
		{class: obeyed, setting: "service", selects: true},
		{class: obeyed, setting: "servicefile", selects: true},

		{class: obeyed, setting: "host", aliases: "server"},
		{class: obeyed, setting: "port"},
		{class: obeyed, setting: "target_session_attrs", aliases: "targetsessionattributes", convert: sessionAttributes},
		{class: obeyed, setting: "password", aliases: "psw pwd"},
		{class: obeyed, setting: "passfile"},
		{class: obeyed, setting: "channel_binding", convert: channelBinding},
		{class: obeyed, setting: "require_auth", convert: authMethods},
		{class: obeyed, setting: "sslmode", convert: sslMode},
		{class: obeyed, setting: "sslnegotiation", convert: sslNegotiation},
		{class: obeyed, setting: "sslrootcert", aliases: "rootcertificate"},
		{class: obeyed, setting: "sslcert", aliases: "sslcertificate"},
		{class: obeyed, setting: "sslcertmode"},
		{class: obeyed, setting: "sslkey"},
		{class: obeyed, setting: "sslpassword"},
		{class: obeyed, setting: "sslsni"},
		{class: obeyed, setting: "min_protocol_version"},
		{class: obeyed, setting: "max_protocol_version"},
		{class: obeyed, setting: "application_name"},

		{class: obeyed, setting: "connect_timeout", aliases: "timeout", convert: wholeNumber},
		{class: obeyed, setting: "statement_timeout"},
		{class: obeyed, setting: "lock_timeout"},
		{class: obeyed, setting: "pool_max_conns", aliases: "maximumpoolsize maxpoolsize", convert: atLeastOne},
		{class: obeyed, setting: "pool_min_conns", aliases: "minimumpoolsize minpoolsize", convert: wholeNumber},
		{class: obeyed, setting: "pool_min_idle_conns"},
		{class: obeyed, setting: "pool_max_conn_lifetime"},
		{class: obeyed, setting: "pool_max_conn_lifetime_jitter"},
		{class: obeyed, setting: "pool_max_conn_idle_time"},
		// These follow the names in pgx, because they have other units.
		{class: obeyed, setting: "statement_timeout", aliases: "commandtimeout", convert: secondsToMilliseconds},
		{class: obeyed, setting: "pool_max_conn_lifetime", aliases: "connectionlifetime loadbalancetimeout", convert: lifetime},
		{class: obeyed, setting: "pool_max_conn_idle_time", aliases: "connectionidlelifetime", convert: lifetime},

		// Sessions always use UTF-8 and UTC.
		{class: harmless, aliases: "clientencoding encoding timezone"},
		// Ignoring these only makes a connection safer.
		{class: harmless, aliases: `trustservercertificate persistsecurityinfo includeerrordetail includeerrordetails
			includefailedbatchedcommand logparameters sslcompression sslkeylogfile gssdelegation`},
		// Kerberos is not supported, so a server that asks for it fails the connection.
		{class: harmless, aliases: "krbsrvname krbspn kerberosservicename includerealm gsslib"},
		// These tune a client library.
		{class: harmless, aliases: `pooling enlist multiplexing noresetonclose connectionpruninginterval poolhealthcheckperiod
			keepalive tcpkeepalive tcpkeepalivetime tcpkeepaliveinterval keepalives keepalivesidle keepalivesinterval keepalivescount
			tcpusertimeout maxautoprepare autoprepareminusages readbuffersize writebuffersize writecoalescingbufferthresholdbytes
			socketreceivebuffersize socketsendbuffersize internalcommandtimeout cancellationtimeout loadbalancehosts
			hostrecheckseconds fallbackapplicationname loadtablecomposites arraynullabilitymode servercompatibilitymode
			eftemplatedatabase efadmindatabase entitytemplatedatabase entityadmindatabase`},

		{class: warned, aliases: "checkcertificaterevocation integratedsecurity requiressl", unless: off},
		{class: warned, aliases: "gssencmode gssencryptionmode", unless: []string{"disable", "prefer"}},
		{class: warned, aliases: "sslcrl sslcrldir requirepeer sslmaxprotocolversion"},
		{class: warned, aliases: "sslminprotocolversion", unless: []string{"tlsv1", "tlsv1.1", "tlsv1.2"}}, // Go's minimum is 1.2

		{class: refused, aliases: "replication replicationmode", unless: append([]string{"off"}, off...)},
		{class: refused, aliases: "hostaddr scramclientkey scramserverkey oauthissuer oauthclientid oauthclientsecret oauthscope"},
	} {
		for name := range strings.FieldsSeq(foldKey(k.setting) + " " + k.aliases) {
			if _, taken := all[name]; !taken {
				all[name] = k
			}
		}
	}
	return all
})

func lookup(key string) keyword { return keywords()[foldKey(key)] }

// serverSetting matches the name of a run-time parameter of PostgreSQL.
var serverSetting = lazyregexp.New(`^[\w.]+$`)

// lookupIn is like lookup, but obeys the unknown parameters of a URL: they are settings for the server, such as role.
func lookupIn(written syntax, key string) keyword {
	k := lookup(key)
	if k.class == unknown && written == urlSyntax && serverSetting().MatchString(key) {
		return keyword{class: obeyed, setting: key, selects: true}
	}
	return k
}

// foldKey removes the differences between spellings of a keyword: Npgsql and libpq differ in case, spaces and
// underscores.
func foldKey(key string) string {
	return strings.ToLower(strings.NewReplacer(" ", "", "_", "", "-", "").Replace(key))
}

package connstring

import (
	"errors"
	"maps"
	"strings"
	"testing"
)

// The lists are those of the manuals of libpq 18 and Npgsql 10.
func TestEveryKeywordIsClassified(t *testing.T) {
	for want, lists := range map[class][2]string{
		obeyed: {
			`host,port,dbname,user,password,passfile,require_auth,channel_binding,connect_timeout,options,application_name,sslmode,
			sslnegotiation,sslcert,sslkey,sslpassword,sslcertmode,sslrootcert,sslsni,min_protocol_version,max_protocol_version,service,
			target_session_attrs`,
			`Host,Port,Database,Username,Password,Passfile,SSL Mode,SSL Negotiation,SSL Certificate,SSL Key,SSL Password,Root Certificate,
			Channel Binding,Require Auth,Minimum Pool Size,Maximum Pool Size,Connection Idle Lifetime,Connection Lifetime,Timeout,
			Command Timeout,Target Session Attributes,Application Name,Search Path,Options`,
		},
		harmless: {
			`client_encoding,fallback_application_name,keepalives,keepalives_idle,keepalives_interval,keepalives_count,tcp_user_timeout,
			sslcompression,sslkeylogfile,krbsrvname,gsslib,gssdelegation,load_balance_hosts`,
			`Trust Server Certificate,Persist Security Info,Kerberos Service Name,Include Realm,Include Error Detail,Log Parameters,
			Include Failed Batched Command,Pooling,Connection Pruning Interval,Cancellation Timeout,Keepalive,Tcp Keepalive,
			Tcp Keepalive Time,Tcp Keepalive Interval,Max Auto Prepare,Auto Prepare Min Usages,Read Buffer Size,Write Buffer Size,
			Socket Receive Buffer Size,Socket Send Buffer Size,No Reset On Close,Multiplexing,Write Coalescing Buffer Threshold Bytes,
			Load Balance Hosts,Host Recheck Seconds,Enlist,Client Encoding,Encoding,Timezone,EF Template Database,EF Admin Database,
			Load Table Composites,Array Nullability Mode,Server Compatibility Mode,Internal Command Timeout`,
		},
		warned: {
			"gssencmode,requiressl,sslcrl,sslcrldir,requirepeer,ssl_min_protocol_version,ssl_max_protocol_version",
			"Check Certificate Revocation,GSS Encryption Mode,Integrated Security",
		},
		refused: {
			"hostaddr,replication,scram_client_key,scram_server_key,oauth_issuer,oauth_client_id,oauth_client_secret,oauth_scope",
			"Replication Mode",
		},
	} {
		for key := range strings.SplitSeq(lists[0]+","+lists[1], ",") {
			key = strings.TrimSpace(key)
			if got := lookup(key).class; got != want {
				t.Errorf("%s has class %d, want %d", key, got, want)
			}
			if want == obeyed {
				continue
			}
			c, err := Parse("Host=db;" + key + "=x")
			if (err != nil) != (want == refused) || (len(c.Ignored) > 0) != (want == warned) || len(c.Settings) > 1 {
				t.Errorf("%s: %+v, %v", key, c, err)
			}
		}
	}
}

func TestThreeSyntaxesMeanTheSame(t *testing.T) {
	want := map[string]string{
		"host": "a,::1", "port": "5433,5434", "database": "my gis", "user": "u", "password": `p'; =\+`,
		"sslmode": "require", "channel_binding": "require", "require_auth": "!md5,!none",
	}
	for _, text := range []string{
		`Host=a:5433,[::1]:5434;Database=my gis;User Id=u;Password="p'; =\+";SSL Mode=Require;Channel Binding=Require;Require Auth=!MD5, !None`,
		`password='p\'; =\\+' host = a,::1 port=5433,5434` + "\n" + `dbname=my\ gis user=u sslmode=require channel_binding=require require_auth=!md5,!none`,
		`postgres://u:p'%3B%20%3D\+@a:5433,[::1]:5434/my%20gis?ssl=true&channel_binding=require&require_auth=!md5,!none&gssencmode=prefer`,
	} {
		if c, err := Parse(text); err != nil || !maps.Equal(c.Settings, want) || len(c.Ignored) > 0 {
			t.Errorf("%s: %q, %v", text, c, err)
		}
	}
}

func TestOnlyURLsPassUnknownParametersToTheServer(t *testing.T) {
	if c, err := Parse("postgres://db?role=staff&statement_timeout=5s"); err != nil || c.Settings["role"] != "staff" || c.Settings["statement_timeout"] != "5s" {
		t.Errorf("%q, %v", c, err)
	}
	for _, text := range []string{"host=db role=staff", "Host=db;Role=staff", "postgres://db?a%20host=x"} {
		_, err := Parse(text)
		if _, ok := errors.AsType[UnknownKeywordError](err); !ok {
			t.Errorf("%s: %v", text, err)
		}
	}
}

func TestDigestSeesKeywordsAfterAPassword(t *testing.T) {
	for _, before := range []string{"password=x\thost=a\tdbname=", "host=a password=x;pool dbname="} {
		if Digest(before+"gis") == Digest(before+"staff") {
			t.Errorf("%q: two databases have one digest", before)
		}
	}
}

func FuzzParse(f *testing.F) {
	for _, seed := range []string{"Host=db;Password='a;b'", `host=db password='a\'b'`, "postgres://u:p@[::1]:1,b/d?x=%41"} {
		f.Add(seed)
	}
	f.Fuzz(func(t *testing.T, text string) {
		Redact(text)
		if c, err := Parse(text); err == nil && strings.Contains(c.Settings["host"], "=") {
			t.Errorf("%q has the host %q", text, c.Settings["host"])
		}
	})
}

package clusterapply

import (
	"encoding/json"
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/honua-io/honua-gitops/cmd/honua/internal/nodearchive"
	"github.com/honua-io/honua-gitops/internal/health/stopcheck"
	"github.com/honua-io/honua-gitops/internal/network/tlsfiles"
	"github.com/honua-io/honua-gitops/internal/view"
)

const day = 24 * time.Hour

func must[T any](value T, err error) T {
	if err != nil {
		panic(err)
	}
	return value
}

// site is a healthy cluster of three nodes that match their directory. n1 leads.
type site struct {
	*Facts
	ca tlsfiles.Pair
}

func settingsWith(more string) []byte {
	return []byte(`{"GitOps": {"RepositoryUrl": "file:///maps", "Environments": {"production": {}}}` + more + `}`)
}

func shared(historyLimit uint32) view.Settings {
	environments := map[string]view.EnvironmentSettings{"production": {Branch: "main"}}
	return view.Settings{GitOps: view.GitOps{HistoryLimit: historyLimit, Environments: environments}}
}

func newSite() *site {
	now := time.Now()
	s := &site{ca: must(tlsfiles.NewAuthority("test", now.Add(-400*day), 3650*day))}
	s.Facts = &Facts{
		Now:       now,
		Request:   Request{Own: &Binary{Path: "own", Digest: "own", Platform: "linux/amd64", Version: "1.0.0"}},
		Directory: Directory{Path: "prod", GossipKey: "key", Shared: shared(200)},
		Cluster:   &Cluster{Shared: shared(200), GossipKeys: []string{"key"}, PrimaryKeys: []string{"key"}},
	}
	s.Cluster.Quorum.HasLeader = true
	for i := 1; i <= 3; i++ {
		node := nodearchive.Node{Name: fmt.Sprint("n", i), Host: fmt.Sprint("192.0.2.", i), Port: 7700, BootstrapExpect: 1}
		pair := must(s.issuer(10*day).IssueServer("honua", []string{node.Host}, 365*day))
		s.Nodes = append(s.Nodes, Node{Joined: true, Baseline: new(shared(200)), Archive: &nodearchive.Archive{
			Node: node,
			Join: []string{"192.0.2.1:7702", "192.0.2.2:7702", "192.0.2.3:7702"},
			Files: map[string][]byte{
				nodearchive.CA: s.ca.Cert, nodearchive.Certificate: pair.Cert, nodearchive.Key: pair.Key,
				nodearchive.GossipKey: []byte("gossip"), nodearchive.SharedSettings: settingsWith(""),
			},
		}})
		s.install(i)
		s.Nodes[i-1].Revisions = []string{s.Nodes[i-1].Archive.Revision()}
		s.addMember(node.Name, node.Endpoint(7700))
	}
	slices.Reverse(s.Cluster.Servers)
	return s
}

func (s *site) issuer(age time.Duration) *tlsfiles.Authority {
	return must(tlsfiles.OpenAuthority(s.ca, s.Now.Add(-age)))
}

func (s *site) addMember(name, address string) {
	s.Cluster.Servers = append(s.Cluster.Servers, view.Server{ID: name, GRPCAddress: address, Voter: true, Started: &view.Time{}})
	s.Cluster.Quorum.Members = append(s.Cluster.Quorum.Members, stopcheck.Member{ID: name, Voter: true, Replication: stopcheck.Current})
}

func (s *site) host(n int) *Host { return &s.Nodes[n-1].Host }

// install gives a host the directory's present files.
func (s *site) install(n int) {
	archive := s.Nodes[n-1].Archive
	settings := must(archive.Settings(nodearchive.Layout{}))
	*s.host(n) = Host{
		Platform: "linux/amd64", Systemd: true, Service: Running, HasState: true, BinaryDigest: "own", Version: "1.0.0",
		Settings: settings, LoadedSettings: settings, ReceivedSettings: archive.Files[nodearchive.SharedSettings],
		ReceivedNode: must(json.Marshal(archive.Node)),
		CA:           s.ca.Cert, Certificate: archive.Files[nodearchive.Certificate], Digests: map[string]string{},
	}
	for name, content := range archive.Files {
		s.host(n).Digests[name] = digestOf(content)
	}
}

func (s *site) setFile(name string, content []byte) {
	for _, node := range s.Nodes {
		node.Archive.Files[name] = content
	}
}

func (s *site) edit(more string) { s.setFile(nodearchive.SharedSettings, settingsWith(more)) }

// applyElsewhere installs settings from another copy of the directory.
func (s *site) applyElsewhere(more string) {
	s.edit(more)
	for n := 1; n <= 3; n++ {
		s.install(n)
	}
	s.edit("")
}

// down makes the cluster miss a node, and gives it another host.
func (s *site) down(n int, host Host) {
	*s.host(n) = host
	s.Cluster.server(fmt.Sprint("n", n)).Started = nil
	s.Cluster.Quorum.Members[n-1].Replication = stopcheck.Silent
}

func (s *site) withService(n int, service Service) Host {
	host := *s.host(n)
	host.Service = service
	return host
}

func (s *site) remove(n int) {
	name := fmt.Sprint("n", n)
	s.Cluster.Servers = slices.DeleteFunc(s.Cluster.Servers, func(server view.Server) bool { return server.ID == name })
	s.Cluster.Quorum.Members = slices.Delete(s.Cluster.Quorum.Members, n-1, n)
}

func emptyHost() Host { return Host{Platform: "linux/amd64", Systemd: true} }

func (s *site) loseAll() {
	s.Cluster = nil
	for n := 1; n <= 3; n++ {
		*s.host(n) = emptyHost()
	}
}

// renewedCertificate returns a node's certificate as if it had been issued some time ago.
func (s *site) renewedCertificate(n int, age time.Duration) []byte {
	return must(s.issuer(age).Renew(must(leaf(s.host(n).Certificate)), 365*day))
}

func (s *site) setHostCertificate(n int, certificate []byte) {
	s.host(n).Certificate = certificate
	s.host(n).Digests[nodearchive.Certificate] = digestOf(certificate)
}

// summary lists the steps with what they do on the host, and the findings by their codes.
func summary(plan Plan) string {
	var lines []string
	for _, step := range plan.Steps {
		actions := slices.DeleteFunc(changeArguments(step)[1:], func(word string) bool { return word == "--" })
		lines = append(lines, strings.TrimSpace(fmt.Sprintf("%s %s", step.Action, step.Node))+fmt.Sprint(actions))
	}
	for kind, findings := range [][]Finding{plan.Conflicts, plan.Blocked, plan.Skipped} {
		for _, finding := range findings {
			lines = append(lines, strings.TrimSpace([]string{"conflict", "blocked", "skipped"}[kind]+" "+finding.Code+" "+finding.Node))
		}
	}
	return strings.Join(lines, "; ")
}

const lockout = `, "Auth": {"AdminToken": "a-secret-of-twenty-letters", "Identities": {"grace": {"Roles": []}}}`

type planCase struct {
	arrange func(*site)
	want    string
}

func checkPlans(t *testing.T, cases map[string]planCase) {
	t.Helper()
	for name, test := range cases {
		t.Run(name, func(t *testing.T) {
			s := newSite()
			test.arrange(s)
			plan := NewPlan(s.Facts)
			if got := summary(plan); got != test.want {
				t.Errorf("got  %s\nwant %s\n%+v", got, test.want, plan)
			}
			if shown := string(must(json.Marshal(plan))); strings.Contains(shown, "a-secret") {
				t.Errorf("the plan shows a secret: %s", shown)
			}
		})
	}
}

func TestPlanRestartsOnlyWhenAChangeNeedsIt(t *testing.T) {
	const updateAll = "update n1[install]; update n2[install]; update n3[install]"
	checkPlans(t, map[string]planCase{
		"no change": {func(*site) {}, ""},
		"a lockout, the leader last": {func(s *site) { s.edit(lockout) },
			"restart n3[install restart]; restart n2[install restart]; restart n1[install restart]"},
		"a named node":        {func(s *site) { s.edit(lockout); s.Request.Named = []string{"n2"} }, "restart n2[install restart]"},
		"a comment":           {func(s *site) { s.edit(" /* a comment */") }, updateAll},
		"a key of one node":   {func(s *site) { s.edit(`, "Api": {"HttpAddress": ":8080"}`) }, updateAll},
		"a first known_hosts": {func(s *site) { s.setFile(nodearchive.KnownHosts, []byte("x")); s.Request.Named = []string{"n1"} }, "restart n1[install restart]"},
		"a log level": {func(s *site) {
			s.edit(`, "Serilog": {"MinimumLevel": {"Default": "Debug"}}`)
			s.Request.Named = []string{"n1"}
		}, "update n1[expect-reload install reload]"},
		"a shared key": {func(s *site) {
			s.edit(`, "GitOps:HistoryLimit": 300`)
			s.Directory.Shared = shared(300)
			s.Request.Named = []string{"n1"}
		}, "settings[]; update n1[expect-reload install reload]"},
		"an HTTP port":          {func(s *site) { s.Nodes[1].Archive.Node.HTTPPort = 8080 }, "restart n2[install restart]"},
		"another peer":          {func(s *site) { s.Nodes[0].Archive.Join = []string{"192.0.2.4:7702"} }, "update n1[install]"},
		"an interrupted reload": {func(s *site) { s.host(1).ReloadPending = true }, "update n1[expect-reload reload]"},
		"files that the process lacks": {func(s *site) {
			loaded := s.host(2).Settings
			s.applyElsewhere(lockout)
			s.edit(lockout)
			s.host(2).LoadedSettings = loaded
		}, "restart n2[restart]"},
		"a file that was edited by hand": {func(s *site) { s.host(2).LoadedSettings = nil }, "restart n2[restart]"},
	})
}

func TestPlanRenewsCertificatesInTheirLastThird(t *testing.T) {
	aged := func(age time.Duration) func(*site) {
		return func(s *site) {
			s.Nodes[0].Archive.Files[nodearchive.Certificate] = s.renewedCertificate(1, age)
			s.install(1)
		}
	}
	checkPlans(t, map[string]planCase{
		"in its second third": {aged(240 * day), ""},
		"in its last third":   {aged(245 * day), "renew n1[]; update n1[install]"},
		"the admin's":         {func(s *site) { s.Directory.Admin = must(leaf(s.renewedCertificate(1, 300*day))) }, "renew admin[]"},
		"expired, so that no leader responds": {func(s *site) { aged(390 * day)(s); s.Cluster = nil },
			"renew n1[]; update n1[install]; blocked no_leader"},
		"renewed by a colleague": {func(s *site) {
			s.Nodes[0].Archive.Files[nodearchive.Certificate] = s.renewedCertificate(1, 300*day)
			s.setHostCertificate(1, s.renewedCertificate(1, day))
		}, ""},
	})
}

func TestPlanFoundsAClusterOnlyOnce(t *testing.T) {
	const founding = "install n1[swap install --new-cluster]; install n2[swap install]; install n3[swap install]; wait[]"
	checkPlans(t, map[string]planCase{
		"an unused directory":              {func(s *site) { s.loseAll(); s.Directory.Unused = true }, founding},
		"a total loss":                     {(*site).loseAll, "conflict no_cluster"},
		"a total loss during the founding": {func(s *site) { s.loseAll(); s.Directory.Founding = true }, "conflict no_cluster"},
		"only the disks are lost": {func(s *site) {
			s.Cluster = nil
			for n := 1; n <= 3; n++ {
				s.host(n).HasState = false
			}
		}, "conflict no_cluster"},
		"--new-cluster": {func(s *site) { s.loseAll(); s.Request.NewCluster = true },
			"install n2[swap install --paused]; install n3[swap install --paused]; install n1[swap install --new-cluster --paused]; wait[]"},
		"--new-cluster beside a cluster": {func(s *site) { s.Request.NewCluster = true }, ""},
		"--new-cluster with a silent host": {func(s *site) {
			s.loseAll()
			s.Request.NewCluster = true
			s.host(3).Unreachable = "down"
		}, "conflict unreachable n3"},
		"--new-cluster with one survivor": {func(s *site) {
			s.loseAll()
			s.install(3)
			s.Request.NewCluster = true
		}, "blocked no_leader; blocked no_leader n1; blocked no_leader n2"},
		"an interrupted founding": {func(s *site) {
			s.loseAll()
			s.install(1)
			s.host(1).HasState = false
			s.Directory.Founding = true
		}, "install n1[stop install --new-cluster]; install n2[swap install]; install n3[swap install]; wait[]"},
	})
}

func TestPlanOverwritesNothingNewer(t *testing.T) {
	const outdated = "conflict outdated_directory n1; conflict outdated_directory n2; conflict outdated_directory n3"
	checkPlans(t, map[string]planCase{
		"a change in the directory": {func(s *site) { s.Directory.Shared = shared(300); s.edit(" ") },
			"settings[]; update n1[install]; update n2[install]; update n3[install]"},
		"a change in the cluster": {func(s *site) { s.Cluster.Shared = shared(300) }, "conflict shared_setting"},
		"the same change in both": {func(s *site) { s.Cluster.Shared = shared(300); s.Directory.Shared = shared(300) }, ""},
		"no baseline": {func(s *site) {
			s.Directory.Shared = shared(300)
			for i := range s.Nodes {
				s.Nodes[i].Baseline = nil
			}
		}, "conflict shared_setting"},
		"the baseline of a host that was down": {func(s *site) {
			s.Directory.Shared = shared(300)
			s.Nodes[1].Baseline = new(shared(300))
			s.host(2).ReceivedAt = 1
		}, "conflict shared_setting"},
		"a shared setting from a newer copy": {func(s *site) {
			s.applyElsewhere(" /* with 300 */")
			s.Cluster.Shared = shared(300)
			for i := range s.Nodes {
				s.Nodes[i].Baseline = new(shared(300))
			}
		}, "conflict shared_setting"},
		"a lockout from a newer copy": {func(s *site) { s.applyElsewhere(lockout) }, outdated},
		"a port from a newer copy": {func(s *site) {
			s.Nodes[0].Archive.Node.Port = 7800
			s.install(1)
			s.Nodes[0].Archive.Node.Port = 7700
		}, "conflict outdated_directory n1"},
		"a removed gossip key": {func(s *site) { s.Directory.GossipKey = "old" }, "conflict gossip_key"},
		"a superseded gossip key": {func(s *site) {
			s.Cluster.PrimaryKeys = []string{"new"}
			s.host(1).Digests[nodearchive.GossipKey] = "new"
		}, "conflict gossip_key"},
		"a gossip key without a leader": {func(s *site) { s.Cluster = nil; s.host(1).Digests[nodearchive.GossipKey] = "new" },
			"blocked no_leader; blocked no_leader n1"},
		"a retired environment": {func(s *site) { s.Directory.Shared.GitOps.Environments = nil }, "conflict retires_environment"},
		"a restored repository": {func(s *site) { s.Directory.Shared = shared(300); s.Cluster.RepositoryUnconfirmed = true },
			"conflict repository_unconfirmed"},
	})
}

func TestPlanLeavesDecisionsToPeople(t *testing.T) {
	checkPlans(t, map[string]planCase{
		"a stopped node": {func(s *site) { s.down(2, s.withService(2, Stopped)) }, "skipped stopped n2"},
		"a stopped node, named": {func(s *site) { s.down(2, s.withService(2, Stopped)); s.Request.Named = []string{"n2"} },
			"start n2[install]"},
		"a failing node comes first": {func(s *site) { s.down(1, s.withService(1, Failing)); s.edit(lockout) },
			"start n1[install restart]; restart n3[install restart]; restart n2[install restart]"},
		"a removed node":             {func(s *site) { s.remove(3) }, "skipped removed n3"},
		"a removed node, named":      {func(s *site) { s.remove(3); s.Request.Named = []string{"n3"} }, "start n3[install restart]"},
		"a removed and emptied node": {func(s *site) { s.remove(3); *s.host(3) = emptyHost() }, "skipped removed n3"},
		"a new node": {func(s *site) { s.remove(3); *s.host(3) = emptyHost(); s.Nodes[2].Joined = false },
			"install n3[swap install]"},
		"a replaced machine": {func(s *site) { s.down(3, emptyHost()) }, "install n3[swap install]"},
		"a node that runs on another host": {func(s *site) {
			*s.host(3) = emptyHost()
			s.Cluster.server("n3").GRPCAddress = "192.0.2.9:7700"
		}, "blocked runs_elsewhere n3"},
		"an unlisted member keeps its place in Join": {func(s *site) {
			s.addMember("n4", "192.0.2.4:7700")
			s.Nodes[0].Archive.Join = s.Nodes[0].Archive.Join[:2]
		}, "skipped unlisted n4"},
		"another CA":   {func(s *site) { s.host(2).CA = newSite().ca.Cert }, "blocked unmanaged n2"},
		"another node": {func(s *site) { *s.host(2) = *s.host(3) }, "blocked unmanaged n2"},
		"another role": {func(s *site) { s.Nodes[2].Archive.Node.Replica = true }, "skipped role n3"},
		"a host is down": {func(s *site) { s.down(2, Host{Unreachable: "down"}); s.edit(lockout) },
			"update n1[install]; update n3[install]; blocked unreachable n2; blocked restart_blocked n1; blocked restart_blocked n3"},
		"only SSH is down": {func(s *site) { *s.host(2) = Host{Unreachable: "down"}; s.edit(lockout) },
			"restart n3[install restart]; restart n1[install restart]; blocked unreachable n2"},
	})
}

func TestPlanChangesVersionsOnlyOnRequest(t *testing.T) {
	upgrade := func(s *site) { s.Request.Upgrade = &Binary{Path: "next", Digest: "next", Platform: "linux/amd64"} }
	checkPlans(t, map[string]planCase{
		"a newer CLI": {func(s *site) { s.Request.Own = &Binary{Digest: "next", Version: "2.0.0"} }, ""},
		"a newer CLI and an empty host": {func(s *site) { s.Request.Own.Version = "2.0.0"; s.down(3, emptyHost()) },
			"conflict version n3"},
		"a CLI for another system": {func(s *site) { s.Request.Own.Platform = "darwin/arm64"; s.down(3, emptyHost()) },
			"conflict platform n3"},
		"an upgrade": {upgrade, "restart n3[swap restart]; restart n2[swap restart]; restart n1[swap restart]"},
		"an interrupted upgrade": {func(s *site) {
			upgrade(s)
			s.host(3).BinaryDigest = "next"
			s.host(2).BinaryDigest = "next"
			s.host(2).RunsOldBinary = true
		}, "restart n2[restart]; restart n1[swap restart]"},
		"a package":            {func(s *site) { upgrade(s); s.host(2).Packaged = true }, "conflict packaged n2"},
		"another architecture": {func(s *site) { upgrade(s); s.host(2).Platform = "linux/arm64" }, "conflict platform n2"},
	})
}

func TestPlanNamesKeysWithoutEffect(t *testing.T) {
	s := newSite()
	s.edit(`, "Api": {"HttpAddress": ":8080", "PublicUrl": "https://gis.example"}, "Auht": {"Enabled": true}`)
	s.host(2).Variables = []string{"API__PublicUrl"}
	warnings := strings.Join(NewPlan(s.Facts).Warnings, "\n")
	for _, want := range []string{"Api.HttpAddress", `"httpPort"`, "Auht", "Api.PublicUrl in settings.json is overridden by a variable in honua.env on n2"} {
		if !strings.Contains(warnings, want) {
			t.Errorf("the warnings lack %s:\n%s", want, warnings)
		}
	}
}

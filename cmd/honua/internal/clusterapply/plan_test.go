package clusterapply

import (
	"crypto/x509"
	"encoding/json"
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/honua-io/honua-gitops/cmd/honua/internal/nodearchive"
	"github.com/honua-io/honua-gitops/internal/health/stopcheck"
	"github.com/honua-io/honua-gitops/internal/network/tlsfiles"
	"github.com/honua-io/honua-gitops/internal/platform/diskspace"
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

func testBinary(name, version string) *Binary {
	release := Release{Version: version, OldestFormat: 12, NewestFormat: 14}
	return &Binary{Path: name, Digest: name, Platform: "linux/amd64", Size: 60 << 20, Release: release}
}

func adminCaller(certificate *x509.Certificate) Caller {
	return Caller{Name: "alice", Authentication: "certificate", Certificate: certificate, FromDirectory: true}
}

func newSite() *site {
	now := time.Now()
	s := &site{ca: must(tlsfiles.NewAuthority("test", now.Add(-400*day), 3650*day))}
	s.Facts = &Facts{
		Now:       now,
		Request:   Request{Own: testBinary("own", "1.0.0")},
		Directory: Directory{Path: "prod", GossipKey: "key", Shared: shared(200)},
		Cluster:   &Cluster{Shared: shared(200), Format: 13, GossipKeys: []string{"key"}, PrimaryKeys: []string{"key"}},
	}
	s.Caller = adminCaller(must(must(s.issuer(0).IssueClient("alice", day, tlsfiles.RoleURI("honua", "admin", "*"))).Leaf()))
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
	s.Cluster.Servers = append(s.Cluster.Servers, view.Server{ID: name, GRPCAddress: address, Voter: true, Format: 13, Started: &view.Time{}})
	s.Cluster.Quorum.Members = append(s.Cluster.Quorum.Members, stopcheck.Member{ID: name, Voter: true, Replication: stopcheck.Current})
}

func (s *site) host(n int) *Host { return &s.Nodes[n-1].Host }

// install gives a host the directory's present files.
func (s *site) install(n int) {
	archive := s.Nodes[n-1].Archive
	host := emptyHost()
	host.Service = Running
	host.HasState = true
	host.BinaryDigest = "own"
	host.Release = testBinary("own", "1.0.0").Release
	host.CA = s.ca.Cert
	host.receive(archive, must(archive.Settings(nodearchive.Layout{})))
	*s.host(n) = host
}

// receive gives a host the files of an archive, and a process that has loaded them.
func (h *Host) receive(archive *nodearchive.Archive, settings []byte) {
	h.Settings = settings
	h.LoadedSettings = settings
	h.Received = nodearchive.Received{
		Settings: archive.Files[nodearchive.SharedSettings], Node: must(json.Marshal(archive.Node)), Digests: must(json.Marshal(archive.Digests())),
	}
	h.Certificate = archive.Files[nodearchive.Certificate]
	h.Environment = archive.Files[nodearchive.Environment]
	h.Digests = map[string]string{}
	for name, content := range archive.Files {
		h.Digests[name] = nodearchive.Digest(content)
	}
}

// runsFormat makes the cluster one of an earlier release.
func (s *site) runsFormat(format uint32) {
	s.Cluster.Format = format
	for i := range s.Cluster.Servers {
		s.Cluster.Servers[i].Format = format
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
	s.installAll()
	s.edit("")
}

func (s *site) installAll() {
	for n := 1; n <= 3; n++ {
		s.install(n)
	}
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

func emptyHost() Host {
	return Host{Platform: "linux/amd64", Systemd: true, Disk: diskspace.Space{Free: 10 << 30, Size: 20 << 30}}
}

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
	s.host(n).Digests[nodearchive.Certificate] = nodearchive.Digest(certificate)
}

// summary lists the steps with what they do on the host, and the findings by their codes.
func summary(plan Plan) string {
	var lines []string
	for _, step := range plan.Steps {
		var actions []string
		for i, wanted := range []bool{step.binary != nil, step.reload, step.restart, step.founds, step.paused, step.certificateOnly, step.rolesRevision != ""} {
			if wanted {
				actions = append(actions, []string{"swap", "reload", "restart", "--new-cluster", "--paused", "certificate", "roles"}[i])
			}
		}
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

const onlyLockout = `, "Auth": {"Identities": {"grace": {"Roles": []}}}`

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
	const updateAll = "update n1[]; update n2[]; update n3[]"
	checkPlans(t, map[string]planCase{
		"no change": {func(*site) {}, ""},
		"a lockout, the leader last": {func(s *site) { s.edit(lockout) },
			"restart n3[restart]; restart n2[restart]; restart n1[restart]"},
		"a named node":        {func(s *site) { s.edit(lockout); s.Request.Named = []string{"n2"} }, "restart n2[restart]"},
		"a comment":           {func(s *site) { s.edit(" /* a comment */") }, updateAll},
		"a key of one node":   {func(s *site) { s.edit(`, "Api": {"HttpAddress": ":8080"}`) }, updateAll},
		"a first known_hosts": {func(s *site) { s.setFile(nodearchive.KnownHosts, []byte("x")); s.Request.Named = []string{"n1"} }, "restart n1[restart]"},
		"a log level": {func(s *site) {
			s.edit(`, "Serilog": {"MinimumLevel": {"Default": "Debug"}}`)
			s.Request.Named = []string{"n1"}
		}, "update n1[reload]"},
		"a shared key": {func(s *site) {
			s.edit(`, "GitOps:HistoryLimit": 300`)
			s.Directory.Shared = shared(300)
			s.Request.Named = []string{"n1"}
		}, "settings[]; update n1[reload]"},
		"an HTTP port": {func(s *site) { s.Nodes[1].Archive.Node.HTTPPort = 8080 }, "restart n2[restart]"},
		"another peer": {func(s *site) { s.Nodes[0].Archive.Join = []string{"192.0.2.4:7702"} }, "update n1[]"},
		"an interrupted reload": {func(s *site) {
			loaded := s.host(1).Settings
			s.edit(`, "Serilog": {"MinimumLevel": {"Default": "Debug"}}`)
			s.installAll()
			s.host(1).LoadedSettings = loaded
		}, "update n1[reload]"},
		"a secret": {func(s *site) {
			s.setFile(nodearchive.Environment, []byte("A=a-secret"))
			s.Request.Named = []string{"n1"}
		},
			"restart n1[restart]"},
		"an extra file": {func(s *site) { s.setFile("files/a", []byte("a-secret")); s.Request.Named = []string{"n1"} }, "restart n1[restart]"},
		"a deleted extra file": {func(s *site) {
			s.setFile("files/a", []byte("a"))
			s.setFile("files/b", []byte("b"))
			s.installAll()
			s.Nodes[0].Revisions = []string{s.Nodes[0].Archive.Revision()}
			delete(s.Nodes[0].Archive.Files, "files/a")
		}, "restart n1[restart]"},
		"the host's own secrets":          {func(s *site) { s.host(1).Environment = []byte("A=1"); s.host(1).Digests[nodearchive.Environment] = "a" }, ""},
		"a secret that the process lacks": {func(s *site) { s.host(2).NotLoaded = []string{nodearchive.Environment} }, "restart n2[restart]"},
		"a host of 0.12": {func(s *site) {
			s.setFile(nodearchive.DeployKey, []byte("key"))
			s.installAll()
			s.host(1).Received.Digests = nil
		}, ""},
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
		"in its last third":   {aged(245 * day), "renew n1[]; update n1[]"},
		"the admin's":         {func(s *site) { s.Directory.Admin = must(leaf(s.renewedCertificate(1, 300*day))) }, "renew admin[]"},
		"expired, so that no leader responds": {func(s *site) { aged(390 * day)(s); s.Cluster = nil },
			"renew n1[]; update n1[]; blocked no_leader"},
		"renewed by a colleague": {func(s *site) {
			s.Nodes[0].Archive.Files[nodearchive.Certificate] = s.renewedCertificate(1, 300*day)
			s.setHostCertificate(1, s.renewedCertificate(1, day))
		}, ""},
	})
}

func TestPlanFoundsAClusterOnlyOnce(t *testing.T) {
	const founding = "install n1[swap --new-cluster]; install n2[swap]; install n3[swap]; wait[]"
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
			"install n2[swap --paused]; install n3[swap --paused]; install n1[swap --new-cluster --paused]; wait[]"},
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
		}, "install n1[restart --new-cluster]; install n2[swap]; install n3[swap]; wait[]"},
	})
}

func TestPlanOverwritesNothingNewer(t *testing.T) {
	const outdated = "conflict outdated_directory n1; conflict outdated_directory n2; conflict outdated_directory n3"
	checkPlans(t, map[string]planCase{
		"a change in the directory": {func(s *site) { s.Directory.Shared = shared(300); s.edit(" ") },
			"settings[]; update n1[]; update n2[]; update n3[]"},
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
		"a Git password from a newer copy": {func(s *site) {
			s.setFile(nodearchive.GitPassword, []byte("new"))
			s.installAll()
			s.setFile(nodearchive.GitPassword, []byte("a-secret that has leaked"))
		}, outdated},
		"secrets that the old copy lacks": {func(s *site) {
			s.setFile(nodearchive.Environment, []byte("A=new"))
			s.installAll()
			for _, node := range s.Nodes {
				delete(node.Archive.Files, nodearchive.Environment)
			}
		}, outdated},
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
			"start n2[]"},
		"a failing node comes first": {func(s *site) { s.down(1, s.withService(1, Failing)); s.edit(lockout) },
			"start n1[restart]; restart n3[restart]; restart n2[restart]"},
		"a removed node":             {func(s *site) { s.remove(3) }, "skipped removed n3"},
		"a removed node, named":      {func(s *site) { s.remove(3); s.Request.Named = []string{"n3"} }, "start n3[restart]"},
		"a removed and emptied node": {func(s *site) { s.remove(3); *s.host(3) = emptyHost() }, "skipped removed n3"},
		"a new node": {func(s *site) { s.remove(3); *s.host(3) = emptyHost(); s.Nodes[2].Joined = false },
			"install n3[swap]"},
		"a replaced machine": {func(s *site) { s.down(3, emptyHost()) }, "install n3[swap]"},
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
			"update n1[reload roles]; update n3[reload roles]; blocked unreachable n2; blocked restart_blocked n1; blocked restart_blocked n3"},
		"a host is down, and only roles change": {func(s *site) { s.down(2, Host{Unreachable: "down"}); s.edit(onlyLockout) },
			"update n1[reload]; update n3[reload]; blocked unreachable n2"},
		"a host is down, and the others run 0.13": {func(s *site) {
			s.down(2, Host{Unreachable: "down"})
			s.edit(onlyLockout)
			s.host(1).NewestFormat = 13
			s.host(3).NewestFormat = 13
		}, "blocked unreachable n2; blocked restart_blocked n1; blocked restart_blocked n3"},
		"a host is down, and nobody tests a new branch": {func(s *site) {
			s.down(2, Host{Unreachable: "down"})
			s.edit(`, "GitOps:Watcher:Branch": "next", "Backup": {"Keep": 3}`)
			s.Directory.Shared.GitOps.Environments["production"] = view.EnvironmentSettings{Branch: "next"}
		}, "blocked unreachable n2; blocked restart_blocked n1; blocked restart_blocked n3; blocked repository_untested"},
		"another voter's disk is full": {func(s *site) {
			s.Cluster.Quorum.Members[1].Replication = stopcheck.DiskFull
			s.edit(`, "Backup": {"Keep": 3}`)
		}, "restart n2[restart]; blocked restart_blocked n1; blocked restart_blocked n3"},
		"a host is down, and a certificate is due": {func(s *site) {
			s.Nodes[0].Archive.Files[nodearchive.Certificate] = s.renewedCertificate(1, 300*day)
			s.install(1)
			s.down(2, Host{Unreachable: "down"})
			s.edit(`, "Backup": {"Keep": 3}`)
		}, "renew n1[]; update n1[certificate]; blocked unreachable n2; blocked restart_blocked n1; blocked restart_blocked n3"},
		"mixed versions":         {func(s *site) { s.host(2).Version = "2.0.0" }, "skipped mixed_versions"},
		"a disabled unit":        {func(s *site) { s.host(2).Disabled = true }, "skipped unit_disabled n2"},
		"a disabled unit, named": {func(s *site) { s.host(2).Disabled = true; s.Request.Named = []string{"n2"} }, "update n2[]"},
		"an edited unit":         {func(s *site) { s.host(2).UnitEdited = true }, "skipped unit_edited n2"},
		"an edited unit, named":  {func(s *site) { s.host(2).UnitEdited = true; s.Request.Named = []string{"n2"} }, "restart n2[restart]"},
		"a layer that fails":     {func(s *site) { s.Cluster.Unserved = map[string][]string{"n3": {"roads"}} }, "skipped unserved n3"},
		"a new CA, and a stopped node": {func(s *site) { s.Directory.NextCA = newSite().ca.Cert; s.down(2, s.withService(2, Stopped)) },
			"blocked ca_rotation; skipped stopped n2"},
		"a new CA, and an unlisted replica": {func(s *site) {
			s.Directory.NextCA = newSite().ca.Cert
			s.Cluster.Servers = append(s.Cluster.Servers, view.Server{ID: "n4"})
		}, "blocked ca_rotation; skipped unlisted n4"},
		"a new CA, and a certificate of the old one": {func(s *site) { s.Directory.NextCA = newSite().ca.Cert; s.Caller.FromDirectory = false },
			"blocked ca_rotation"},
		"only SSH is down": {func(s *site) { *s.host(2) = Host{Unreachable: "down"}; s.edit(lockout) },
			"restart n3[restart]; restart n1[restart]; blocked unreachable n2"},
	})
}

func TestPlanChangesVersionsOnlyOnRequest(t *testing.T) {
	upgrade := func(s *site) { s.Request.Upgrade = testBinary("next", "2.0.0") }
	checkPlans(t, map[string]planCase{
		"a newer CLI": {func(s *site) { s.Request.Own = testBinary("next", "2.0.0") }, ""},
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
			s.host(2).Version = "2.0.0"
			s.host(3).Version = "2.0.0"
		}, "restart n2[restart]; restart n1[swap restart]"},
		"a package":            {func(s *site) { upgrade(s); s.host(2).Packaged = true }, "conflict packaged n2"},
		"another architecture": {func(s *site) { upgrade(s); s.host(2).Platform = "linux/arm64" }, "conflict platform n2"},
		"a full disk":          {func(s *site) { upgrade(s); s.host(2).Disk.Free = 83 << 20 }, "conflict disk_full n2"},
		"a downgrade after the upgrade is finished": {func(s *site) { upgrade(s); s.Request.Upgrade.NewestFormat = 12 },
			"conflict format n1; conflict format n2; conflict format n3"},
		"a downgraded package": {func(s *site) { s.host(2).RunsOldBinary = true; s.host(2).NewestFormat = 12 }, "conflict format n2"},
		"an upgrade from below the floor": {func(s *site) { upgrade(s); s.runsFormat(11) },
			"conflict floor n1; conflict floor n2; conflict floor n3"},
		"an upgrade from the floor": {func(s *site) { upgrade(s); s.runsFormat(12) },
			"restart n3[swap restart]; restart n2[swap restart]; restart n1[swap restart]"},
		"a damaged binary, and a CLI for another system": {func(s *site) {
			s.edit(lockout)
			s.host(2).NewestFormat = 0
			s.Request.Own.Platform = "darwin/arm64"
		}, "conflict platform n2"},
	})
}

func TestPlanNamesKeysWithoutEffect(t *testing.T) {
	s := newSite()
	s.edit(`, "Api": {"HttpAddress": ":8080", "PublicUrl": "https://gis.example"}, "Auht": {"Enabled": true}`)
	s.host(2).Environment = []byte("API__PublicUrl=https://other.example")
	warnings := strings.Join(NewPlan(s.Facts).Warnings, "\n")
	for _, want := range []string{"Api.HttpAddress", `"httpPort"`, "Auht", "Api.PublicUrl in settings.json is overridden by a variable in honua.env on n2"} {
		if !strings.Contains(warnings, want) {
			t.Errorf("the warnings lack %s:\n%s", want, warnings)
		}
	}
}

func TestPlanShowsVersions(t *testing.T) {
	s := newSite()
	s.Request.Upgrade = testBinary("next", "2.0.0")
	if step := NewPlan(s.Facts).Steps[0]; step.Description != "replace the binary (1.0.0 -> 2.0.0); restart" || !step.unit {
		t.Errorf("got %+v", step)
	}
}

func TestPlanNamesTheVariablesThatAHostLoses(t *testing.T) {
	s := newSite()
	s.host(2).Environment = []byte("KEPT=1\nLOST=a-secret")
	s.setFile(nodearchive.Environment, []byte("KEPT=2"))
	if got := NewPlan(s.Facts).Warnings; len(got) != 1 || !strings.Contains(got[0], "n2 loses the variables LOST,") {
		t.Errorf("got %q", got)
	}
}

func TestPlanDeletesTheLastSecretsWithAnInstallerThatCan(t *testing.T) {
	s := newSite()
	s.setFile(nodearchive.Environment, []byte("Auth__AdminToken=a-secret-of-twenty-letters"))
	s.setFile("files/a", []byte("a"))
	s.installAll()
	for i, node := range s.Nodes {
		s.Nodes[i].Revisions = []string{node.Archive.Revision()}
		delete(node.Archive.Files, nodearchive.Environment)
		delete(node.Archive.Files, "files/a")
	}
	s.host(3).NewestFormat = 13
	steps := NewPlan(s.Facts).Steps
	if len(steps) != 3 {
		t.Fatalf("got %+v", steps)
	}
	for _, step := range steps {
		if step.Description != "delete files/a, honua.env; restart" || (step.installer.upload != nil) != (step.Node == "n3") {
			t.Errorf("got %+v", step)
		}
	}
	s.Caller = Caller{Name: "admin-token", Authentication: "token"}
	if got := summary(NewPlan(s.Facts)); got != "conflict locks_out_caller" {
		t.Errorf("the caller's own token is deleted: %s", got)
	}
}

// The host then has settings that no archive of the directory has, and they must not pass for those of another copy.
func TestPlanContinuesAfterInstallingOnlyRoles(t *testing.T) {
	s := newSite()
	s.down(2, Host{Unreachable: "down"})
	s.edit(lockout)
	step := NewPlan(s.Facts).Steps[0]
	node := &s.Nodes[0]
	next := must(node.Archive.UpdateRoles(nodearchive.Layout{}, must(compare(*node, false, s.Now)).installed))
	node.Host.Settings = next.Settings
	node.Host.Received.Settings = next.Shared
	node.Revisions = append(node.Revisions, step.rolesRevision)
	if conflicts := NewPlan(s.Facts).Conflicts; len(conflicts) > 0 {
		t.Errorf("got %+v", conflicts)
	}
}

func TestPlanDoesNotLockOutItsCaller(t *testing.T) {
	const (
		refused  = "conflict locks_out_caller"
		reloads  = "update n1[reload]; update n2[reload]; update n3[reload]"
		restarts = "restart n3[restart]; restart n2[restart]; restart n1[restart]"
	)
	const lockedOut = `, "Auth": {"Identities": {"Alice": {"Roles": ["admin@staging"]}}}`
	as := func(caller Caller, settings string) func(*site) {
		return func(s *site) { s.Caller = caller; s.edit(settings) }
	}
	signIn := func(role string) func(*site) {
		oidc := `, "Auth": {"Oidc": {"Issuer": "https://id.example", "Audience": "honua", "Groups": {"ops": {"Roles": ["%s"]}}}}`
		return func(s *site) {
			s.Caller = Caller{Name: "olga", Authentication: "oidc", Groups: []string{"ops"}}
			s.edit(fmt.Sprintf(oidc, "admin"))
			s.installAll()
			for i, node := range s.Nodes {
				s.Nodes[i].Revisions = []string{node.Archive.Revision()}
			}
			s.edit(fmt.Sprintf(oidc, role) + `, "Backup": {"Keep": 3}`)
		}
	}
	checkPlans(t, map[string]planCase{
		"by name":          {func(s *site) { s.edit(lockedOut) }, refused},
		"in a new cluster": {func(s *site) { s.loseAll(); s.Directory.Unused = true; s.edit(lockedOut) }, refused},
		"by a variable":    {func(s *site) { s.setFile(nodearchive.Environment, []byte("Auth__Identities__alice__Roles__0=viewer")) }, refused},
		"listed as admin":  {func(s *site) { s.edit(`, "Auth": {"Identities": {"alice": {"Roles": ["admin"]}}}`) }, reloads},
		"a token":          {as(Caller{Name: "alice", Authentication: "token"}, lockedOut), reloads},
		"the admin token":  {as(Caller{Name: "admin-token", Authentication: "token"}, lockout), refused},
		"a group's role":   {signIn("viewer"), refused},
		"the same group":   {signIn("admin"), restarts},
	})
}

package cluster

import (
	"bytes"
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/honua-io/honua-gitops/cluster/internal/clustertest"
	"github.com/honua-io/honua-gitops/test/lib/seed"
)

// fault is a row of the tables below. Its weight says how often it is picked among the rows that are on.
type fault[F any] struct {
	name   string
	weight int
	play   F
}

type (
	// machineFault hits one machine.
	machineFault = func(*lossRun, *machine)
	// change begins an operator's change. It returns the function that waits for its end, or nil.
	change = func(*lossRun) (finish func())
)

// leaderFaults each end the term of a leader, and then repair the fault.
func leaderFaults() []fault[machineFault] {
	return []fault[machineFault]{
		{"crash", 5, (*lossRun).crashLeader},
		{"vanish", 3, (*lossRun).vanishLeader},
		{"stop", 2, (*lossRun).stopLeader},
		{"failed write", 2, (*lossRun).failLeadersDisk},
		{"partition", 3, (*lossRun).cutOffLeader},
		{"one-way partition", 2, (*lossRun).deafenLeader},
		{"freeze", 2, (*lossRun).freezeLeader},
		{"short freeze", 2, (*lossRun).freezeLeaderBriefly},
		{"transfer", 2, (*lossRun).transferLeadership},
		{"yield", 1, (*lossRun).yieldLeadership},
		{"slow disk", 1, (*lossRun).slowLeadersDisk},
		{"hung disk", 1, (*lossRun).hangLeadersDisk},
		{"power cut", 2, (*lossRun).cutAllPower},
	}
}

// nodeFaults each hit a follower, and return while it is still recovering.
func nodeFaults() []fault[machineFault] {
	return []fault[machineFault]{
		{"down", 5, (*lossRun).fallBehindWhileDown},
		{"cut off", 3, (*lossRun).fallBehindWhileCutOff},
		{"emptied disk", 3, (*lossRun).emptyDisk},
		{"crash during a snapshot", 1, (*lossRun).crashDuringSnapshot},
		{"failed snapshot", 1, (*lossRun).failSnapshot},
		{"deleted snapshots", 1, (*lossRun).deleteLeadersSnapshots},
		{"planned restart", 1, (*lossRun).restartIfAllowed},
	}
}

// fileFaults are like nodeFaults, but choose a machine with real files themselves.
func fileFaults() []fault[machineFault] {
	return []fault[machineFault]{
		{"damaged file", 12, (*lossRun).damageFile},
		{"deleted log", 1, (*lossRun).deleteOpenLog},
	}
}

// changes are what an operator does meanwhile.
func changes() []fault[change] {
	return []fault[change]{
		{"add a voter", 3, (*lossRun).addVoter},
		{"remove a voter", 3, (*lossRun).removeVoter},
		{"add a replica", 2, (*lossRun).addReplica},
		{"stop a replica", 2, (*lossRun).dropReplica},
		{"change a role", 1, (*lossRun).changeRole},
		{"erase", 3, (*lossRun).erase},
	}
}

// scenarios each take a whole round, and get the leader.
func scenarios() []fault[machineFault] {
	return []fault[machineFault]{
		{"new addresses", 2, (*lossRun).moveAll},
		{"old disk", 3, (*lossRun).putBackOldDisk},
		{"restore in place", 3, (*lossRun).restoreInPlace},
		{"missed replacements", 3, (*lossRun).missReplacements},
		{"clone", 1, (*lossRun).startClone},
		{"foreign node", 1, (*lossRun).addForeignNode},
		{"lost majority", 6, (*lossRun).loseMajority},
		{"split brain", 1, (*lossRun).splitBrain},
		{"diverged state", 1, (*lossRun).divergeState},
		{"erasure from an archive", 3, (*lossRun).eraseFromArchives},
		{"refused changes", 2, (*lossRun).tryRefusedChanges},
		{"key rotation", 1, (*lossRun).rotateGossipKey},
	}
}

// deployingScenarios are those for the runs that deploy.
func deployingScenarios() []fault[machineFault] {
	return []fault[machineFault]{
		{"reverted majority", 8, (*lossRun).revertMajority},
		{"abandoned recovery", 4, (*lossRun).abandonRecovery},
	}
}

// deployingRuns says that one of so many runs deploys. The control loops would slow down the others.
const deployingRuns = 4

// profile is what a seed chooses for a whole run. Some faults hide others, as a busy cluster soon replaces a lost snapshot,
// so each run has only a part of them (swarm testing).
type profile struct {
	seed   uint64
	voters int
	// lossy drops and repeats packets, late delays bytes past their timeouts, and idles pauses the writers in some rounds.
	lossy, late, idles bool
	// files gives every third machine a real raft.db, and outlives is Config.Outlives for the others.
	files, outlives bool
	encrypted       bool
	// deploys gives each node the product's control loop, and adds a client that deploys and rolls back.
	deploys bool

	snapshotThreshold, trailingLogs uint64
	snapshotInterval                time.Duration
	snapshotBytes                   int64

	leaderFaults, nodeFaults, scenarios []fault[machineFault]
	changes                             []fault[change]

	tls       TLS
	gossipKey []byte
}

func newProfile(runSeed uint64) profile {
	random := rand.New(rand.NewPCG(runSeed, profileStream))
	chance := func(probability float64) bool { return random.Float64() < probability }
	p := profile{
		seed: runSeed, voters: seed.Pick(random, 3, 3, 3, 5),
		lossy: chance(0.6), late: chance(0.8), idles: chance(0.6),
		files: chance(0.4), outlives: chance(0.5), encrypted: chance(0.15),
		snapshotThreshold: seed.Pick[uint64](random, 10, 20, 40),
		trailingLogs:      seed.Pick[uint64](random, 1, 5, 10),
		snapshotInterval:  seed.Pick(random, 500*time.Millisecond, time.Second),
		snapshotBytes:     seed.Pick[int64](random, 0, 0, 4<<10),
		leaderFaults:      someOf(random, leaderFaults()),
		nodeFaults:        someOf(random, nodeFaults()),
		scenarios:         someOf(random, scenarios()),
		changes:           someOf(random, changes()),
	}
	p.deploys = runSeed%deployingRuns == 1
	if p.deploys {
		p.scenarios = append(p.scenarios, deployingScenarios()...)
	}
	if p.files {
		p.nodeFaults = append(p.nodeFaults, fileFaults()...)
	}
	if p.encrypted { // TLS holds a mutex while it writes, and the clock of a bubble stops while a goroutine waits for one
		blocksWrites := func(f fault[machineFault]) bool { return strings.HasSuffix(f.name, "freeze") }
		p.leaderFaults = slices.DeleteFunc(p.leaderFaults, blocksWrites)
	}
	return p
}

// someOf keeps the first row, and three quarters of the others.
func someOf[F any](random *rand.Rand, all []fault[F]) []fault[F] {
	first := all[0].name
	return slices.DeleteFunc(all, func(f fault[F]) bool { return f.name != first && random.IntN(4) == 0 })
}

// pick returns one of the faults with a probability, and otherwise nil.
func pick[F any](r *lossRun, among []fault[F], probability float64) (play F) {
	var weighted []fault[F]
	for _, f := range among {
		weighted = append(weighted, slices.Repeat([]fault[F]{f}, f.weight)...)
	}
	if len(weighted) == 0 || !r.chance(probability) || r.failed() {
		return play
	}
	picked := seed.Pick(r.random, weighted...)
	r.note("%s:", picked.name)
	return picked.play
}

func (p profile) String() string {
	return fmt.Sprintf("%d voters; lossy %t, late %t, files %t, outlives %t, encrypted %t, deploys %t; a snapshot after %d entries or %d bytes, %d trailing",
		p.voters, p.lossy, p.late, p.files, p.outlives, p.encrypted, p.deploys, p.snapshotThreshold, p.snapshotBytes, p.trailingLogs)
}

func (p profile) clusterName() string { return fmt.Sprint("seed-", p.seed) }

// issueKeys must run inside the bubble, whose clock checks the certificates.
func (p *profile) issueKeys(t *testing.T) {
	p.gossipKey = bytes.Repeat([]byte{1}, 32)
	if p.encrypted {
		p.tls = clustertest.NewCA(t).IdentityOf("server." + p.clusterName() + ".honua")
	}
}

// configure applies the profile to a node.
func (p profile) configure(c *Config) {
	c.ClusterName = p.clusterName()
	c.BootstrapExpect = 0
	c.SnapshotThreshold = p.snapshotThreshold
	c.TrailingLogs = p.trailingLogs
	c.SnapshotInterval = p.snapshotInterval
	c.SnapshotBytes = p.snapshotBytes
	c.PromotionDelay = time.Second
	c.NonvoterExpiry = 15 * time.Second
	c.Outlives = p.outlives
	c.TLS = p.tls
	c.GossipKey = p.gossipKey
}

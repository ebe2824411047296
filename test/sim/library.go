package sim

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"time"

	"github.com/honua-io/honua-gitops/fsm"
	"github.com/honua-io/honua-gitops/fsm/versioncodec"
	"github.com/honua-io/honua-gitops/gitsync"
	"github.com/honua-io/honua-gitops/internal/blobstore"
	"github.com/honua-io/honua-gitops/internal/change/planning"
	"github.com/honua-io/honua-gitops/internal/change/policy"
	"github.com/honua-io/honua-gitops/internal/parser"
	pb "github.com/honua-io/honua-gitops/proto/honua/gitops/v1"
	"github.com/honua-io/honua-gitops/reconciler/leader"
)

// variant is one configuration of one environment.
type variant struct {
	name   string
	files  []gitsync.File
	policy []byte
	// digest is the digest of its version; empty if the variant fails its
	// checks.
	digest string
}

// Library holds the versions and policies that all runs choose from. It is made
// once, because packing a version costs more than a whole run.
type Library struct {
	variants map[string][]*variant
	broken   map[string][]*variant
	policies []*pb.PolicyValue
	// gated are policies that let production wait for staging.
	gated []*pb.PolicyValue
	// packedVersions are the packed versions by their digest.
	packedVersions map[string][]byte
	// policyIn has the normalised policy of each version that has one.
	policyIn map[string]string
	// layers has the titles of the layers of each version.
	layers map[string]map[string]string
	// withData are the variants with data files, and blobs these files by their hashes.
	withData map[string][]*variant
	blobs    map[string][]byte
}

// environmentNames are the environments of a run; its settings may leave out
// the last one.
var environmentNames = [...]string{"production", "staging"}

// NewLibrary makes the versions and policies.
func NewLibrary() (*Library, error) {
	l := &Library{variants: map[string][]*variant{}, broken: map[string][]*variant{}, packedVersions: map[string][]byte{}, layers: map[string]map[string]string{}}
	l.policyIn = map[string]string{}
	l.withData = map[string][]*variant{}
	l.blobs = map[string][]byte{}
	scratch, err := os.MkdirTemp("", "sim")
	if err != nil {
		return nil, err
	}
	defer os.RemoveAll(scratch)
	pack, err := newPacker(scratch)
	if err != nil {
		return nil, err
	}
	for _, environment := range environmentNames {
		for i := range 12 {
			v := plain(environment, i)
			if i >= 8 {
				v.policy = policyFile(environment, i)
			}
			if err := l.pack(pack, environment, v); err != nil {
				return nil, err
			}
			l.layers[v.digest] = layersOf(environment, i)
			l.variants[environment] = append(l.variants[environment], v)
		}
		l.broken[environment] = brokenVariants(environment)
		if err := l.addDataVariants(pack, environment); err != nil {
			return nil, err
		}
	}
	for i := range 16 {
		value, err := settingsPolicy(i).Value()
		if err != nil {
			return nil, err
		}
		l.policies = append(l.policies, value)
		gated := settingsPolicy(i)
		gated.After = policy.Gate{Environment: "staging", HealthyFor: time.Duration(gateWaits[i%len(gateWaits)]) * time.Millisecond}
		if i%4 == 2 {
			gated.After.Feeds = "roads"
		}
		if i%8 == 5 || i == 2 {
			gated.After.Tests = gateTest
			gated.After.TestTimeout = gateTestTimeout
		}
		value, err = gated.Value()
		if err != nil {
			return nil, err
		}
		l.gated = append(l.gated, value)
	}
	return l, nil
}

func metadataFile(environment, text string) gitsync.File {
	return gitsync.File{Path: parser.MetadataPath(environment), Content: []byte(text)}
}

// layersOf returns the titles of the layers of the i-th variant.
func layersOf(environment string, i int) map[string]string {
	titles := map[string]string{"roads": fmt.Sprint("roads ", i/2), "wells": fmt.Sprint("wells ", i%2)}
	if i == 7 {
		delete(titles, "wells")
	}
	if i == 4 && environment == "production" {
		titles["depots"] = "depots"
	}
	return titles
}

// plainLayer takes an id and a title. It lists its properties, so that its version has the same digest in every format.
const plainLayer = `{"id": %q, "title": %q, "datasource": "db", "table": %[1]q, "geometryColumn": "geom", "geometryType": "Point",
	"srid": 4326, "properties": [{"name": "name", "type": "string"}]}`

func plain(environment string, i int) *variant {
	// The text grows, so that the versions have one to five chunks.
	var title strings.Builder
	fmt.Fprintf(&title, "%s %d", environment, i)
	for n := range i {
		fmt.Fprintf(&title, " %x", versioncodec.Digest(fmt.Appendf(nil, "%d/%d", i, n))[:24])
	}
	var layers []string
	for _, name := range layerNames {
		if title := layersOf(environment, i)[name]; title != "" {
			layers = append(layers, fmt.Sprintf(plainLayer, name, title))
		}
	}
	sources := gitsync.File{
		Path:    "environments/" + environment + "/datasources.json",
		Content: []byte(`{"datasources": [{"id": "db", "type": "PostgreSQL", "connectionString": "${DATABASE}"}]}`),
	}
	return &variant{
		name:  fmt.Sprintf("v%d", i),
		files: []gitsync.File{sources, metadataFile(environment, fmt.Sprintf(`{"services": [{"id": "maps", "title": "Maps", "layers": [%s]}], "x-title": %q}`, strings.Join(layers, ", "), title.String()))},
	}
}

func brokenVariants(environment string) []*variant {
	return []*variant{
		{name: "no-json", files: []gitsync.File{metadataFile(environment, `{"services": [`)}},
		{name: "no-services", files: []gitsync.File{metadataFile(environment, `{}`)}},
		{name: "no-metadata", files: []gitsync.File{{Path: "environments/" + environment + "/readme.txt", Content: []byte("empty")}}},
		{name: "no-policy", files: plain(environment, 1).files, policy: []byte("environments:\n  " + environment + ":\n    minimumApprovers: many\n")},
	}
}

// policyFile returns a policy file that is part of the version. Of two such policies, one may be stricter than the other,
// or each may have a control that the other lacks.
func policyFile(environment string, i int) []byte {
	controls := []string{
		"requiresApproval: true, autoRollback: true, minimumApprovers: 2",
		"requiresApproval: false, autoRollback: true",
		"requiresApproval: true, autoRollback: false, forbidAuthorApproval: true",
		"requiresApproval: false, autoRollback: false, forcePush: allow",
	}
	return fmt.Appendf(nil, "environments:\n  %s: {%s, stagingTimeout: 10s, healthCheckTimeout: 10s}\n",
		environment, controls[i%len(controls)])
}

// settingsPolicy returns the i-th of the policies that the settings may name.
func settingsPolicy(i int) policy.Policy {
	p := policy.Default("staging")
	p.RequiresApproval = i%3 == 1
	p.AutoRollback = i&2 == 0
	p.ForcePush = policy.Allow
	p.AfterRollback = policy.Auto
	if i&4 != 0 {
		p.ForcePush = policy.Approve
		p.AfterRollback = policy.Approve
		p.ForbidAuthorApproval = true
	}
	if i&8 != 0 {
		p.MinimumApprovers = 2
		p.RollbackRequiresApproval = i&2 != 0
	}
	p.ApprovalTimeout = time.Minute
	p.StagingTimeout = time.Duration(5+10*(i%3)) * time.Second
	p.HealthCheckTimeout = time.Duration(5+5*(i%3)) * time.Second
	return p
}

// packer is what a leader needs to make versions: a state in the newest format, and a store for data files.
type packer struct {
	state *fsm.State
	blobs *blobstore.Store
}

func newPacker(directory string) (packer, error) {
	state, err := newestState()
	if err != nil {
		return packer{}, err
	}
	blobs, err := blobstore.Open(blobstore.Config{Directory: filepath.Join(directory, "data")})
	return packer{state: state, blobs: blobs}, err
}

// pack lets the leader's code make a version of a variant, and keeps it packed.
func (l *Library) pack(with packer, environment string, v *variant) error {
	result := &gitsync.Result{Commit: gitsync.CommitInfo{SHA: "0"}, Files: v.files, Policy: v.policy}
	watcher := leader.NewBranchWatcher(&fsm.Settings{}, "main", with.blobs)
	c := watcher.Find(with.state, &fsm.Environment{Name: environment}, "0",
		func(gitsync.Request) (*gitsync.Result, error) { return result, nil }).Candidate
	if len(c.Problems) > 0 || c.Digest == "" {
		return fmt.Errorf("variant %s of %s is no valid content: %v", v.name, environment, c.Problems)
	}
	v.digest = c.Digest
	l.packedVersions[v.digest] = versioncodec.Compress(c.Encoded)
	packed, err := planning.UnpackVersion(l.packedVersions[v.digest], int64(len(c.Encoded)))
	l.policyIn[v.digest] = string(packed.Policy)
	return err
}

// identifies reports whether a digest from the state stands for a variant. The library has no digest for a variant that fails its
// checks, but the state has one, under which no version is stored.
func (l *Library) identifies(digest string, v *variant) bool {
	_, stored := l.packedVersions[digest]
	return digest == v.digest || (v.digest == "" && !stored)
}

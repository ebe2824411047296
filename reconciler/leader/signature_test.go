package leader

import (
	"slices"
	"testing"

	"github.com/honua-io/honua-gitops/fsm"
	"github.com/honua-io/honua-gitops/gitsync"
)

func TestUnsignedCommitIsRefusedBeforeItWaitsForAFormat(t *testing.T) {
	fetched := fetchedWith(emptyCatalog, "environments: {prod: {after: {environment: stage}}}")
	fetched.Signature.Commit = "c1"
	if c := unsigned("prod", "main", baseline{}, fetched); c.Code != "" || !slices.Equal(c.Problems, []string{"commit c1 was not verified"}) {
		t.Errorf("%q, %q", c.Code, c.Problems)
	}
	settings := &fsm.Settings{Environments: []fsm.EnvironmentSettings{{Name: "prod", Verification: fsm.Verification{Mode: "required", EveryCommit: true}}}}
	if got := verification(settings, "prod"); got != (gitsync.Verification{Mode: gitsync.VerifyRequired, EveryCommit: true}) {
		t.Errorf("%+v", got)
	}
}

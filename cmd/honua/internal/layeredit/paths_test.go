package layeredit

import (
	"os/exec"
	"testing"
)

func TestAddWritesTheNameThatGitCommits(t *testing.T) {
	const (
		decomposed = "Gru\u0308n/alt/Ba\u0308ume.csv"
		composed   = "Gr\u00fcn/alt/B\u00e4ume.csv"
	)
	for setting, want := range map[string]string{"true": composed, "false": decomposed} {
		r := newRepository(t)
		r.must(exec.CommandContext(t.Context(), "git", "init", r.dir).Run())
		r.must(exec.CommandContext(t.Context(), "git", "-C", r.dir, "config", "core.precomposeUnicode", setting).Run())
		r.add(decomposed, "name,lat,lon\noak,48.1,11.5\n", Options{})
		if got := r.open().List()[0].Path; got != "/"+want {
			t.Errorf("with core.precomposeUnicode=%s, the path is %+q", setting, got)
		}
	}
}

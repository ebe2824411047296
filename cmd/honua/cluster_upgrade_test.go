package main

import (
	"strings"
	"testing"

	"github.com/honua-io/honua-gitops/cmd/honua/internal/cli"
)

func TestFinishUpgradeNamesTheFormat(t *testing.T) {
	api := &fakeAPI{finishedFormat: 13}
	got := honua(t, "cluster", "finish-upgrade", "--address", api.serve(t))
	if got.code != cli.ExitDone || !strings.Contains(got.out+got.err, "Format 13 is enabled") {
		t.Errorf("%+v", got)
	}
}

package model_test

import (
	"slices"
	"testing"

	"github.com/honua-io/honua-gitops/internal/model"
	"github.com/honua-io/honua-gitops/internal/model/modeltest"
)

// extractAndWhole describes two layers on the file h, in the notation of modeltest.FromText. The public layer "homes"
// shows some of the rows and columns, and the private layer "all" shows all of them.
const extractAndWhole = "homes h=1 name where status = 'open'; all@staff h=1"

// Restrictions are stored, and are part of digests.
func TestFormOfRestrictions(t *testing.T) {
	want := []string{
		`grant {"source":{"location":"repository:h","contents":["1"]},"columns":["\t*","\tgeometry ","\tid"],"public":[` +
			`{"source":{"location":"repository:h","contents":["1"]},"columns":["\tgeometry ","\tid","name"],"rows":["8a2f187bc0f78f8790ea015b"]}]} staff`,
		"layer all staff",
	}
	if got := modeltest.FromText(extractAndWhole).RestrictionsIn(model.Dialect(5)); !slices.Equal(got, want) {
		t.Errorf("%q", got)
	}
}

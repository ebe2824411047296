//go:build system

package browser

import (
	"fmt"

	"github.com/honua-io/honua-gitops/test/lib/harness"
)

// hydrants returns a CSV file of 150 hydrants, shifted north by some degrees. The first one has the given flow.
func hydrants(north float64, flow string) string {
	text := "guid,name,flow,lat,lon\n"
	for n := range 150 {
		text += fmt.Sprintf("g-%d,Hydrant %[1]d,%s,%.4f,%.4f\n", n, flow, 47+north+0.01*float64(n/15), 7+0.01*float64(n%15))
		flow = "500"
	}
	return text
}

// commitHydrants commits a file, and returns the commit.
func commitHydrants(c *harness.Cluster, content string) string {
	c.Repo.Write("environments/production/datasources.json", `{"datasources":[{"id":"csv","type":"CSV","path":"hydrants.csv"}]}`)
	c.Repo.Write("environments/production/metadata.json", `{"services":[{"id":"gis-service","title":"GIS","layers":[
		{"id":"hydrants","title":"Hydrants","datasource":"csv","checks":[{"every":"flow > 0"}]}]}]}`)
	c.Repo.Write("environments/production/hydrants.csv", content)
	return c.Repo.Commit("Export the hydrants")
}

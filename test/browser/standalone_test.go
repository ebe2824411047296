//go:build system

package browser

import (
	"errors"
	"os"
	"os/exec"
	"path/filepath"
	"testing"

	"github.com/chromedp/chromedp"

	"github.com/honua-io/honua-gitops/test/lib/harness"
)

func TestDiffPageWorksFromDiskWithoutRequests(t *testing.T) {
	const markup = "<img src=x onerror=alert(1)>"
	const header = "name," + markup + ",wkt\n"
	const park = `Park,a,"POLYGON((4 51,4.1 51,4.1 51.1,4 51))"` + "\n"
	const others = "Mill,a,POINT(4.05 51.02)\nLock,a,POINT(4.02 51.05)\n" // smaller files are judged together
	repo := harness.NewRepo(t, filepath.Join(t.TempDir(), "maps"), "development")
	repo.Write(markup+".csv", header+"Well,a,POINT(4 51)\nPump,a,POINT(4.1 51)\n"+park+others)
	repo.Commit("Add places")
	repo.Write(markup+".csv", header+"Well,</script>"+markup+",POINT(4 51)\nPump,a,POINT(0 0)\n"+park+others)
	repo.Write("paths.csv", header+`Towpath,a,"LINESTRING(4 51,4.1 51.2)"`+"\n"+park)
	command := exec.CommandContext(t.Context(), harness.Binary(t), "diff", "-o", "html")
	command.Dir = repo.Dir
	text, err := command.Output()
	file := filepath.Join(t.TempDir(), "review.html")
	if err := errors.Join(err, os.WriteFile(file, text, 0o600)); err != nil {
		t.Fatal(err)
	}
	for _, width := range []int64{1400, 390} {
		p := openBrowser(t)
		p.do(chromedp.EmulateViewport(width, 850))
		p.open("file://" + file)
		p.await("the column and both values as text", "document.querySelector('table.changed')?.textContent.includes("+quote(markup+"a</script>"+markup)+")")
		p.await("two features", "document.querySelector('#map-changes').dataset.features === '2'")
		p.press("paths.csv")
		p.shows("Towpath")
		p.press("line 3 of " + markup + ".csv")
		p.await("the outlier alone", "document.querySelector('#map-changes').dataset.features === '1'")
		p.await("its file", openLayer+".includes('.csv High risk')")
		p.press("Next")
		p.shows("Moved by")
		p.press("Next")
		p.shows("Towpath")
		p.await("no image, request or overflow", `(() => {
			const blocked = new ReportingObserver(() => {}, { types: ['csp-violation'], buffered: true });
			blocked.observe();
			const requests = blocked.takeRecords().length + performance.getEntriesByType('resource').length;
			return requests + document.images.length === 0 && document.documentElement.scrollWidth <= innerWidth;
		})()`)
	}
}

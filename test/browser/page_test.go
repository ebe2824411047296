//go:build system

package browser

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"sync"
	"testing"
	"time"

	"github.com/chromedp/cdproto/runtime"
	"github.com/chromedp/chromedp"
	"github.com/chromedp/chromedp/kb"

	"github.com/honua-io/honua-gitops/test/lib/harness"
	"github.com/honua-io/honua-gitops/test/lib/wait"
)

// chromium is the browser that all tests share, because starting one for each test is slow.
var chromium context.Context

func TestMain(m *testing.M) { os.Exit(withChromium(m)) }

// withChromium runs the tests beside a Chromium without a window, and returns their exit code. It accepts any
// certificate, because the tests make their own. It reaches only loopback, so that no test can load OpenStreetMap's tiles.
func withChromium(m *testing.M) int {
	allocator, end := chromedp.NewExecAllocator(context.Background(), append(chromedp.DefaultExecAllocatorOptions[:],
		chromedp.Flag("host-resolver-rules", "MAP * ~NOTFOUND, EXCLUDE 127.*, EXCLUDE localhost"), chromedp.Flag("no-proxy-server", true),
		chromedp.NoSandbox, chromedp.DisableGPU, chromedp.IgnoreCertErrors, chromedp.WSURLReadTimeout(patience))...)
	defer end()
	chromium, end = chromedp.NewContext(allocator)
	defer end()
	if err := chromedp.Do(chromium); err != nil {
		fmt.Fprintln(os.Stderr, "start Chromium:", err)
		return 1
	}
	return harness.Main(m)
}

// patience is how long a page may take to show something. It is long, because the machine may have other work.
const patience = time.Minute

// page is a tab of a browser.
type page struct {
	t   testing.TB
	ctx context.Context
}

// openBrowser opens a tab that shares no cookies, storage or cache with those of other calls. It ends with the test.
func openBrowser(t testing.TB) *page {
	t.Helper()
	return newPage(chromium, t, chromedp.WithNewBrowserContext())
}

// tab opens another tab of the same browser.
func (p *page) tab() *page { return newPage(p.ctx, p.t) }

// newPage opens a tab. An uncaught exception on a page fails the test.
func newPage(parent context.Context, t testing.TB, options ...chromedp.ContextOption) *page {
	t.Helper()
	ctx, closeTab := chromedp.NewContext(parent, options...)
	t.Cleanup(closeTab)
	p := &page{t, ctx}
	p.do(chromedp.EmulateViewport(1400, 900))
	listening, stop := context.WithCancel(ctx)
	messages := chromedp.Console(listening)
	var reading sync.WaitGroup
	var uncaught []string
	reading.Go(func() {
		for message, err := range messages {
			if err != nil {
				return
			}
			if message.IsException() {
				uncaught = append(uncaught, message.String())
			}
		}
	})
	t.Cleanup(func() {
		stop()
		wait.Done(t, reading.Wait)
		for _, text := range uncaught {
			t.Errorf("the page threw %s", text)
		}
	})
	return p
}

func (p *page) do(steps ...chromedp.Action[chromedp.Void]) {
	p.t.Helper()
	if err := chromedp.Do(p.ctx, steps...); err != nil {
		p.t.Fatal(err)
	}
}

func (p *page) open(address string) {
	p.t.Helper()
	p.do(chromedp.Navigate(address))
}

// await waits until a JavaScript expression is true, and retries after an exception or a navigation.
// It polls from Go, because chromedp.Poll hangs if any evaluation but the first throws.
func (p *page) await(what, expression string) {
	p.t.Helper()
	asUser := func(params *runtime.EvaluateParams) { params.UserGesture = new(true) }
	err := harness.Await(p.ctx, patience, func() error {
		holds, err := chromedp.Run(p.ctx, chromedp.Evaluate[bool]("Boolean("+expression+")", asUser))
		if err == nil && !holds {
			return errors.New("the expression is false")
		}
		return err
	})
	if err == nil {
		return
	}
	if shot, shotErr := chromedp.Run(p.ctx, chromedp.CaptureScreenshot()); shotErr == nil {
		file := filepath.Join(os.TempDir(), "honua-browser-"+filepath.Base(p.t.Name())+".png")
		if os.WriteFile(file, shot, 0o600) == nil {
			p.t.Logf("the page as it was: %s", file)
		}
	}
	p.t.Fatalf("the page does not show %s: %v\n%s", what, err, p.text())
}

func (p *page) text() string {
	return evaluate[string](p, "location.href + '\\n' + document.body.innerText")
}

// shows waits until the page contains a text.
func (p *page) shows(text string) {
	p.t.Helper()
	p.await(fmt.Sprintf("%q", text), "document.body.innerText.includes("+quote(text)+")")
}

// press clicks the button or the link with this text, as soon as it can be used.
func (p *page) press(name string) {
	p.t.Helper()
	p.await("the button "+name, `(() => {
		const found = [...document.querySelectorAll('button, a')].filter(e => e.textContent.trim() === `+quote(name)+` && !e.disabled && e.offsetParent !== null).pop();
		found?.click();
		return found;
	})()`)
}

// fill types a text into the field with this label.
func (p *page) fill(label, text string) {
	p.t.Helper()
	field := `[...document.querySelectorAll('label')].find(e => e.textContent.trim().startsWith(` + quote(label) + `))?.querySelector('input, textarea')`
	p.await("the field "+label, `(() => { const field = `+field+`; if (field) { field.value = ''; field.focus(); } return field && document.activeElement === field; })()`)
	p.do(chromedp.KeyEvent(text))
	p.await("what was typed into "+label, field+".value === "+quote(text))
}

func evaluate[T any](p *page, expression string) T {
	p.t.Helper()
	value, err := chromedp.Run(p.ctx, chromedp.Evaluate[T](expression))
	if err != nil {
		p.t.Fatalf("%s: %v", expression, err)
	}
	return value
}

func quote(text string) string {
	quoted, err := json.Marshal(text)
	if err != nil {
		panic(err) // cannot happen with a text
	}
	return string(quoted)
}

// steps is the JavaScript for the boxes of the pipelines, in reading order.
const steps = "[...document.querySelectorAll('.pipeline article')]"

// openLayer is the text of the current entry in the list of layers.
const openLayer = "(document.querySelector('.layer-list [aria-current]')?.textContent ?? '')"

// enter reaches a button with the tab key, and presses it.
func (p *page) enter(text string) {
	p.t.Helper()
	p.tabTo(text)
	p.do(chromedp.KeyEvent(kb.Enter))
}

const (
	streetsSwitch = "document.querySelector('.map-streets input')"
	// foreignRequests lists what a page has requested from other origins.
	foreignRequests = "performance.getEntriesByType('resource').map((r) => r.name).filter((name) => !name.startsWith(location.origin))"
)

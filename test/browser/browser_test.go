package browsertest

import (
	"context"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"

	cdpbrowser "github.com/chromedp/cdproto/browser"
	"github.com/chromedp/cdproto/emulation"
	"github.com/chromedp/cdproto/input"
	"github.com/chromedp/cdproto/log"
	"github.com/chromedp/cdproto/network"
	"github.com/chromedp/cdproto/runtime"
	dp "github.com/chromedp/chromedp"

	"dorisgo/test/nodes"
)

type browser struct {
	t   *testing.T
	ctx context.Context
}

// open shows a page. An exception, a breach of the security policy or a request to
// another host fails the test.
func open(t *testing.T, url string) *browser {
	check(t, os.MkdirAll("screenshots", 0o755))
	// No authority that Chromium knows has signed the certificates of a test's servers.
	options := append(dp.DefaultExecAllocatorOptions[:], dp.NoSandbox, dp.DisableGPU, dp.Flag("ignore-certificate-errors", true), dp.StartTimeout(nodes.MaxWait))
	ctx, cancel := dp.NewExecAllocator(context.Background(), options...)
	t.Cleanup(cancel)
	ctx, cancel = dp.NewContext(ctx, dp.WithListener(func(event any) {
		switch e := event.(type) {
		case *runtime.EventExceptionThrown:
			t.Errorf("exception: %+v", e.ExceptionDetails.Exception)
		case *log.EventEntryAdded:
			if e.Entry.Level == "error" && e.Entry.Source != "network" {
				t.Errorf("the browser says: %s", e.Entry.Text)
			}
		case *network.EventRequestWillBeSent:
			// Chromium draws the icon of its date picker from data.
			if !strings.HasPrefix(e.Request.URL, url+"/") && !strings.HasPrefix(e.Request.URL, "data:") {
				t.Errorf("the page asks for %s", e.Request.URL)
			}
		}
	}))
	t.Cleanup(cancel)
	check(t, dp.Do(ctx, dp.Navigate(url)))
	return &browser{t, ctx}
}

func run[T any](b *browser, a dp.Action[T]) T {
	b.t.Helper()
	ctx, cancel := context.WithTimeout(b.ctx, nodes.MaxWait)
	defer cancel()
	v, err := dp.Run(ctx, a)
	check(b.t, err)
	return v
}

// until waits for an expression to be true.
func (b *browser) until(format string, args ...any) {
	b.t.Helper()
	js := fmt.Sprintf(format, args...)
	nodes.Eventually(b.t, func() error {
		text, err := dp.Run(b.ctx, dp.Evaluate[string]("("+js+") ? '' : 'the page says:\\n' + document.body.innerText"))
		if text != "" {
			err = fmt.Errorf("%s is false; %s", js, text)
		}
		return err
	})
}

// see waits for visible text that matches a pattern, in which a blank is any white space.
func (b *browser) see(pattern string) {
	b.t.Helper()
	b.until(`new RegExp(%q).test(document.body.innerText.replace(/\s+/g, ' '))`, pattern)
}

func (b *browser) neverSee(text string) {
	b.t.Helper()
	if strings.Contains(run(b, dp.Evaluate[string]("document.body.textContent")), text) {
		b.t.Errorf("the page has %q", text)
	}
}

// keys types into an element. The keyboard has to do for everything.
func (b *browser) keys(selector, keys string, options ...dp.KeyOption) {
	b.t.Helper()
	// Chromium drops keys before the first paint. One expression asks for both, since the page may be reloading.
	b.until(`performance.getEntriesByName('first-contentful-paint').length &&
		(e => (e?.focus(), e?.select?.(), e === document.activeElement))(document.querySelector(%q))`, selector)
	run(b, dp.KeyEvent(keys, options...))
}

func (b *browser) press(selector string) {
	b.t.Helper()
	b.keys(selector, "\r")
}

func (b *browser) view(name string) {
	b.t.Helper()
	b.press(`nav a[href="#` + name + `"]`)
	b.until("document.querySelector('[aria-current=page]').hash === '#%s' && !document.body.innerText.includes('Loading…')", name)
}

func (b *browser) query(sql string) {
	b.t.Helper()
	run(b, dp.Evaluate[string](fmt.Sprintf("editor.value = %q, editor.dispatchEvent(new Event('input')), ''", sql)))
	b.keys("#editor", "\r", dp.KeyModifiers(dp.ModifierCtrl))
}

// drop drags a new file onto the window, and returns its path.
func (b *browser) drop(name, content string) string {
	b.t.Helper()
	path := filepath.Join(b.t.TempDir(), name)
	check(b.t, os.WriteFile(path, []byte(content), 0o600))
	data := &input.DragData{Items: []*input.DragDataItem{}, Files: []string{path}, DragOperationsMask: 1}
	for _, step := range []input.DispatchDragEventType{"dragEnter", "dragOver", "drop"} {
		_, err := dp.Call(b.ctx, input.DispatchDragEvent, input.DispatchDragEventParams{Type: step, X: 200, Y: 200, Data: data})
		check(b.t, err)
	}
	return path
}

// choose presses the visible button with a text.
func (b *browser) choose(text string) {
	b.t.Helper()
	b.until(`(e => (e?.focus(), e === document.activeElement))([...document.querySelectorAll('button')].find(e => e.textContent === %q && e.checkVisibility()))`, text)
	run(b, dp.KeyEvent("\r"))
}

// download presses a button, and returns the file that the browser saves.
func (b *browser) download(button, name string) string {
	b.t.Helper()
	dir := b.t.TempDir()
	_, err := dp.CallBrowser(b.ctx, cdpbrowser.SetDownloadBehavior, cdpbrowser.SetDownloadBehaviorParams{Behavior: "allow", DownloadPath: dir})
	check(b.t, err)
	b.choose(button)
	var text []byte
	nodes.Eventually(b.t, func() (err error) {
		if text, err = os.ReadFile(filepath.Join(dir, name)); err == nil && len(text) == 0 {
			err = fmt.Errorf("%s is empty", name)
		}
		return err
	})
	return string(text)
}

// flaws finds what is wider than its place, and values that the script did not expect.
const flaws = `[...document.querySelectorAll('html, .card, .list th, .list td, .reading, .chart, nav')]
	.filter(e => e.scrollWidth > e.clientWidth + 1).map(e => e.tagName + ' overflows: ' + e.innerText.slice(0, 60))
	.concat(document.body.innerText.match(/\b(NaN|undefined)\b|\[object/g) ?? []).join('\n')`

// shoot checks the layout and keeps pictures: on a phone and a desk, dark and light.
func (b *browser) shoot(name string) {
	b.t.Helper()
	picture := dp.FullScreenshot(100)
	if run(b, dp.Evaluate[bool]("document.activeElement.blur(), getSelection().empty(), document.querySelector('dialog').open")) {
		picture = dp.CaptureScreenshot()
	}
	for _, width := range []int64{390, 1280} {
		run(b, dp.EmulateViewport(width, 800))
		for _, scheme := range []string{"dark", "light"} {
			_, err := dp.Call(b.ctx, emulation.SetEmulatedMedia, emulation.SetEmulatedMediaParams{Features: []*emulation.MediaFeature{{Name: "prefers-color-scheme", Value: scheme}}})
			check(b.t, err)
			check(b.t, os.WriteFile(fmt.Sprintf("screenshots/%s-%d-%s.png", name, width, scheme), run(b, picture), 0o644))
		}
		if found := run(b, dp.Evaluate[string](flaws)); found != "" {
			b.t.Errorf("%s at %d pixels:\n%s", name, width, found)
		}
	}
}

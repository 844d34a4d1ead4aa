package browsertest

import (
	"testing"

	dp "github.com/chromedp/chromedp"

	"dorisgo/test/nodes"
)

// TestLogOutEndsEveryTab: a tab that the page opens gets a copy of its login, as a duplicated one does.
func TestLogOutEndsEveryTab(t *testing.T) {
	b := open(t, nodes.StartStandalone(t, "data").URL)
	b.keys("#user", "root\r")
	b.until(`who.textContent === "root"`)
	login := run(b, dp.Evaluate[string](`sessionStorage.session`))
	b.until(`(window.duplicate ??= window.open(location.href)).document.getElementById("who")?.textContent === "root"`)
	b.until(`[...duplicate.document.querySelectorAll("button")].find(b => b.textContent.includes("Log out")).click() ?? true`)
	b.until(`!sessionStorage.session && who.textContent === ""`)

	// The frontend no longer takes the ticket.
	b.until(`(fetch("ui/columns", {headers: {Authorization: "Bearer " + JSON.parse(%q).ticket}}).then(r => window.answer = r.status), window.answer === 401)`, login)

	// A tab that has slept meanwhile still has its copy.
	b.until(`sessionStorage.session = %q`, login)
	run(b, dp.Reload())
	b.until(`!sessionStorage.session && who.textContent === ""`)
}

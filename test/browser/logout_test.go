package browsertest

import (
	"strconv"
	"strings"
	"testing"
	"time"

	dp "github.com/chromedp/chromedp"

	"dorisgo/test/nodes"
)

// TestEndOfLogin cannot move the frontend's clock, so it moves the end of the ticket, which a frontend checks first.
func TestEndOfLogin(t *testing.T) {
	began := time.Now()
	_, b := enter(t)
	parts := strings.Split(run(b, dp.Evaluate[string]("JSON.parse(sessionStorage.session).ticket")), ".")
	end, err := strconv.ParseInt(parts[1], 10, 64)
	check(t, err)
	if from := time.Unix(end, 0).Add(-12 * time.Hour); from.Before(began.Truncate(time.Second)) || from.After(time.Now()) {
		t.Errorf("a login at %s ends at %s", began, time.Unix(end, 0))
	}
	b.view("sql")
	b.keys("#editor", "SELECT 'my draft'")
	b.until("sessionStorage.session = sessionStorage.session.replace('.%d.', '.%d.')", end, began.Unix()-1)
	b.press("#run")
	b.see("Your session has ended")
	b.neverSee("my draft")
	b.keys("#user", "root\r")
	b.choose("Run")
	b.see("1 row .* my draft")
}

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

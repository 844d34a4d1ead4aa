package browsertest

import (
	"regexp"
	"testing"

	dp "github.com/chromedp/chromedp"

	"dorisgo/test/nodes"
)

// bareErrors finds the texts of Go and its libraries, which tell a user nothing.
var bareErrors = regexp.MustCompile(`context (deadline|canceled)|rpc error|dial tcp|\bEOF\b`)

func (b *browser) seeNoBareError() {
	b.t.Helper()
	if text := run(b, dp.Evaluate[string]("document.body.innerText")); bareErrors.MatchString(text) {
		b.t.Errorf("the page says:\n%s", text)
	}
}

// busySeconds counts the points of the curve of loads that are above 0.
const busySeconds = `(document.querySelector('.plot .curve.accent').getAttribute('d').match(/ \d\d?\.\d\d(?=L|h|$)/g) ?? []).length`

// TestOutage watches the demo's cluster lose one machine and then a second one. A machine is a frontend and a backend.
func TestOutage(t *testing.T) {
	d := nodes.StartDemo(t)
	b := open(t, d.URL)
	b.keys("#user", "root\r")
	b.see(`Reads and writes work, and would survive the failure of any one node. (All is well|The cluster is healthy)`)
	b.see(`Loads and commits per second [1-9]\d* loads [1-9]\d* commits .* Delay until visible [\d.]+ m?s`)
	b.until(`%s >= 12`, busySeconds)
	b.shoot("demo")

	// One backend takes the table's loads, and so has all of that past.
	b.view("tables")
	const writer = `document.body.innerText.match(/on backend (\d+)/)?.[1]`
	b.until(`window.writer = %s`, writer)
	b.view("overview")
	const address = `document.body.innerText.match(new RegExp(':\\d+(\\d)\\s+id ' + window.writer + ' '))?.[1]`
	b.until(address)
	busy := run(b, dp.Evaluate[string](address))
	others := d.OtherFrontends()
	d.Enter("kill " + others[0] + " be" + busy)
	b.see(`Reads and writes work, but one more failure would stop them.* Frontends up 2 of 3 Backends up 2 of 3 Under-replicated tablets 4 of 4 Unavailable tablets 0 of 4`)
	run(b, dp.Reload())
	b.see(`Loads and commits per second [1-9]\d* loads .* Commits leave out UPDATEs`)
	if now := run(b, dp.Evaluate[int](busySeconds)); now < 12 {
		t.Errorf("since the kill, the curve has loads in only %d seconds", now)
	}
	b.until(`!document.querySelector('#view .notice.bad, dd.bad')`)
	b.shoot("one-machine-down")
	b.view("activity")
	b.see("does not list its connections")
	b.seeNoBareError()
	b.view("overview")

	second := map[bool]string{true: "be2", false: "be1"}[busy == "1"]
	d.Enter("kill " + others[1] + " " + second)
	b.see(`Reads and writes have stopped: only 1 of 3 frontends.*(Frontend \S+ does not answer.*){2}(Backend \S+ does not answer.*){2}` +
		`Frontends up 1 of 3 Backends up 1 of 3 Under-replicated tablets – not known`)
	b.until(`live.innerText === "Outage"`)
	b.seeNoBareError()
	b.shoot("two-machines-down")

	// After half a minute the frontend lets nobody in, and names the frontends to start.
	b.see(`takes no reads or writes: a majority of the frontends is missing.* start 127\S+ or 127\S+`)
	b.shoot("two-machines-down-long")
	b.seeNoBareError()

	// It still lists the nodes, also after a restart and to a user who logs in only then.
	const nodeLists = `only 1 of 3 frontends.*Frontends up 1 of 3 Backends up 1 of 3.* Frontends Address(.* down ){2}.*Backends Address(.* down ){2}`
	b.see(nodeLists)
	d.Enter("restart " + d.Entry)
	b.see(`has not joined its cluster yet`)
	b.choose("Log out")
	b.keys("#user", "root\r")
	b.see(nodeLists)
	b.until(`live.innerText === "Outage"`)
	b.shoot("restarted-alone")
	b.view("activity")
	b.see(`Replicas under repair This is not known`)
	b.view("overview")

	d.Enter("start")
	b.see(`Reads and writes work.* Frontends up 3 of 3 Backends up 3 of 3`)
}

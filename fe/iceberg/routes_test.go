package feiceberg

import (
	"errors"
	"flag"
	"fmt"
	"net/url"
	"os"
	"regexp"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"dorisgo/doriserr"
	"dorisgo/internal/iceberg"
	"dorisgo/meta"
)

var update = flag.Bool("update", false, "write golden files anew")

// TestExchanges sends the requests of a file, by turns to both frontends, and demands its replies.
func TestExchanges(t *testing.T) {
	const name = "testdata/exchanges.txt"
	want, err := os.ReadFile(name)
	if err != nil {
		t.Fatal(err)
	}
	stems, plans := regexp.MustCompile(`/fe[ab]/[a-z2-7]{26}`), regexp.MustCompile(`\d+-[A-Z2-7]{26}`)
	var out strings.Builder
	synctest.Test(t, func(t *testing.T) {
		w, plan := newWorld(t), ""
		now, next := w.a, w.b
		now.pageFiles, next.pageFiles = 2, 2
		for line := range strings.Lines(string(want)) {
			if !strings.HasPrefix(line, "< ") {
				out.WriteString(line)
			}
			if request, ok := strings.CutPrefix(strings.TrimSpace(line), "> "); ok {
				f := append(strings.SplitN(strings.ReplaceAll(request, "PLAN", plan), " ", 4), "")
				now, next = next, now
				got := ask(now, f[0], f[1], f[2], f[3])
				body := stems.ReplaceAllString(got.Body.String(), "/fe/NAME")
				if id := plans.FindString(body); id != "" {
					plan = id
				}
				if f[1] == "HEAD" { // a real server drops it
					body = ""
				}
				fmt.Fprintln(&out, strings.TrimSpace(fmt.Sprint("< ", got.Code, " ", plans.ReplaceAllString(body, "PLAN"))))
			}
		}
	})
	if *update {
		if err := os.WriteFile(name, []byte(out.String()), 0o644); err != nil {
			t.Fatal(err)
		}
		return
	}
	lines := strings.Split(string(want), "\n")
	for i, got := range strings.Split(out.String(), "\n") {
		if i >= len(lines) || got != lines[i] {
			t.Fatalf("%s:%d differs; -update would write\n%s", name, i+1, got)
		}
	}
}

func TestEveryEndpointChecksTheUser(t *testing.T) {
	w := newWorld(t)
	names := strings.NewReplacer("{namespace}", "shop", "{table}", "orders", "{view}", "v", "{plan-id}", "1-A")
	for _, e := range slices.Concat(offered, unlisted) {
		path := "/v1" + names.Replace(e.path)
		wantStatus(t, path, ask(w.a, "-", e.method, path, "{}"), 401)
		if strings.Contains(e.path, "{table}") {
			wantStatus(t, path, ask(w.a, "loader", e.method, path, "{}"), 403)
		}
		if strings.Contains(e.path, "{namespace}") {
			hidden := ask(w.a, "nobody", e.method, path, "{}")
			missing := ask(w.a, "nobody", e.method, strings.Replace(path, "shop", "ship", 1), "{}")
			if hidden.Code != 404 || hidden.Body.String() != strings.Replace(missing.Body.String(), "ship", "shop", 1) {
				t.Errorf("%s %s: %s of what is hidden, %s of what is not there", e.method, path, hidden.Body, missing.Body)
			}
		}
	}
	if len(w.pins) > 0 {
		t.Errorf("pinned: %v", w.pins)
	}
}

func TestTokens(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newWorld(t)
		issue := func(user, form string) string {
			return decoded[map[string]any](t, ask(w.a, user, "POST", "/v1/oauth/tokens", form))["access_token"].(string)
		}
		use := func(what, token string, status int) {
			t.Helper()
			wantStatus(t, what, ask(w.b, "-", "HEAD", ordersT, "", "Authorization", "Bearer "+token), status)
		}
		exchange := func(token string) string {
			return url.Values{"grant_type": {exchangeGrant}, "subject_token": {token}, "subject_token_type": {accessToken}}.Encode()
		}
		first := issue("reader", "grant_type=client_credentials")
		use("on another frontend", first, 204)
		use("under another name", first[:strings.LastIndex(first, "-")]+"-cm9vdA", 401)
		use("with a later time", strings.Replace(first, "dorisgo-", "dorisgo-1", 1), 401)

		time.Sleep(tokenLifetime - time.Second)
		second := issue("-", exchange(first))
		time.Sleep(time.Second)
		use("expired", first, 401)
		use("exchanged", second, 204)
		wantStatus(t, "exchange of an expired one", ask(w.a, "-", "POST", "/v1/oauth/tokens", exchange(first)), 400)
		use("exchanged with the credential", issue("reader", exchange(first)), 204)

		w.secrets = [][]byte{[]byte("next"), w.secrets[0]}
		use("while the cluster's token is being changed", second, 204)
		w.secrets = w.secrets[:1]
		use("after that", second, 401)

		third := issue("reader", "grant_type=client_credentials")
		for _, step := range []struct {
			meta.UserOption
			status int
		}{
			{meta.UserOption{Kind: meta.SetLocked, Value: 1}, 401},
			{meta.UserOption{Kind: meta.SetLocked}, 204},
			{meta.UserOption{Kind: meta.SetLifetime, Value: 1}, 401},
			{meta.UserOption{Kind: meta.SetLifetime}, 204},
		} {
			w.do(&meta.AlterUser{Name: "reader", Options: []meta.UserOption{step.UserOption}})
			use("after a change of the account", third, step.status)
			wantStatus(t, "with the password", ask(w.b, "reader", "HEAD", ordersT, ""), step.status)
		}
		w.do(&meta.SetGrants{Name: "reader", Grant: w.state.User("reader").Grants[0], Change: meta.GrantRemove})
		use("without the privilege", third, 404)
		w.do(&meta.SetPassword{Name: "reader"})
		use("after a new password", third, 401)
	})
}

func TestBasicLoginMayBeEncoded(t *testing.T) {
	passwords["encoded"] = url.QueryEscape(passwords["reader"])
	defer delete(passwords, "encoded")
	w := newWorld(t)
	u := *w.state.User("reader")
	u.Name, u.Attempts, u.LockSeconds = "encoded", 3, 1
	w.do(&meta.CreateUser{User: u})
	wantStatus(t, "for a token", ask(w.a, "encoded", "POST", "/v1/oauth/tokens", "grant_type=client_credentials"), 200)
	wantStatus(t, "elsewhere", ask(w.a, "encoded", "GET", "/v1/config", ""), 401)
	if !slices.Equal(w.failedLogins, []bool{false, true}) {
		t.Errorf("the logins were counted as failed: %v", w.failedLogins)
	}
}

// The requests are for example.com, which is not the frontend's name.
func TestABrowserNeedsAPasswordUnderAForeignName(t *testing.T) {
	w := newWorld(t)
	for _, q := range []struct{ user, method, path, body string }{
		{"root", "GET", "/v1/namespaces/shop/tables/orders", ""},
		{"root", "POST", "/v1/oauth/tokens", "grant_type=client_credentials"},
		{"root", "POST", "/v1/oauth/tokens", "grant_type=" + exchangeGrant},
		{"-", "POST", "/v1/oauth/tokens", "grant_type=client_credentials&client_id=root"},
		{"-", "POST", "/v1/oauth/tokens", "grant_type=client_credentials&client_secret=root"},
	} {
		wantStatus(t, "an engine", ask(w.a, q.user, q.method, q.path, q.body), 200)
		got := ask(w.a, q.user, q.method, q.path, q.body, "User-Agent", "Mozilla/5.0")
		if got.Code == 200 || !strings.Contains(got.Body.String(), "IP address") {
			t.Errorf("%v: %d %s", q, got.Code, got.Body)
		}
	}
	wantStatus(t, "with a password", ask(w.a, "reader", "GET", "/v1/config", "", "User-Agent", "Mozilla/5.0"), 200)
}

func TestFailures(t *testing.T) {
	w := newWorld(t)
	for err, status := range map[error]int{
		doriserr.New(doriserr.Unsupported, "why"): 400, doriserr.New(doriserr.UnknownTable, "why"): 404,
		doriserr.New(doriserr.ExceededLimit, "why"): 503, doriserr.New(doriserr.NoBackend, "why"): 503, errors.New("why"): 500,
	} {
		w.broken = err
		if got := ask(w.a, "root", "GET", ordersT, ""); got.Code != status || !strings.Contains(got.Body.String(), `"why"`) {
			t.Errorf("%v: %d %s", doriserr.KindOf(err), got.Code, got.Body)
		}
	}
	w.broken = nil
	wantStatus(t, "a large body", ask(w.a, "root", "POST", ordersT+"/plan", "{"+strings.Repeat(" ", maxBody)+"}"), 400)
	wantStatus(t, "a large filter", ask(w.a, "root", "POST", ordersT+"/plan", `{"filter":"`+strings.Repeat("a", iceberg.MaxFilterBytes)+`"}`), 400)
	const form = "grant_type=client_credentials&scope="
	wantStatus(t, "a large form", ask(w.a, "root", "POST", "/v1/oauth/tokens", form+strings.Repeat("a", maxForm)), 400)
	for kind, statuses := range map[doriserr.Kind][2]int{doriserr.AccessDenied: {403, 400}, doriserr.NotCurrent: {503, 503}} {
		w.closed = doriserr.New(kind, "closed")
		wantStatus(t, kind.String(), ask(w.a, "root", "GET", "/v1/config", ""), statuses[0])
		wantStatus(t, kind.String(), ask(w.a, "root", "POST", "/v1/oauth/tokens", form), statuses[1])
	}
	if s := w.a.Stats(); s.Served != 0 || s.Refused != 7 || s.Failed != 5 {
		t.Errorf("%+v", s)
	}
}

func TestAudit(t *testing.T) {
	w := newWorld(t)
	ask(w.a, "reader", "GET", ordersT, "")
	ask(w.a, "loader", "GET", ordersT, "")
	ask(w.a, "reader", "GET", "/v1/namespaces", "")
	ask(w.a, "reader", "POST", ordersT+"/plan", `{"snapshot-id":1}`)
	want := []string{"reader ICEBERG LOAD shop.orders true", "loader ICEBERG LOAD shop.orders false", "reader ICEBERG PLAN shop.orders false"}
	if !slices.Equal(w.audited, want) {
		t.Errorf("%q", w.audited)
	}
}

// FuzzRequests demands that nothing a client sends is taken for a failure of the catalog.
func FuzzRequests(f *testing.F) {
	f.Add("dorisgo-1-00-cm9vdA", "planId=1-A&table-id=5&pageToken=&pageSize=1", `{"plan-task":"1-A.1","select":["k"],"filter":true}`)
	w := newWorld(f)
	f.Fuzz(func(t *testing.T, token, query, body string) {
		if u, err := holderOf(token, w.secrets, w.state); err == nil {
			t.Errorf("%q logs in as %s", token, u.Name)
		}
		values, _ := url.ParseQuery(query)
		for _, r := range [][2]string{{"GET", "/v1/namespaces"}, {"GET", ordersT + "/credentials"}, {"POST", ordersT + "/plan"}, {"POST", ordersT + "/tasks"}, {"POST", "/v1/oauth/tokens"}} {
			if got := ask(w.a, "reader", r[0], r[1]+"?"+values.Encode(), body); got.Code >= 500 {
				t.Errorf("%s: %d %s", r, got.Code, got.Body)
			}
		}
	})
}

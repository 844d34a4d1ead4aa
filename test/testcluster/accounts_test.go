package testcluster

import (
	"database/sql"
	"fmt"
	"net/http"
	"net/http/httptest"
	"net/url"
	"strconv"
	"strings"
	"testing"
	"time"

	behttp "dorisgo/be/http"
	"dorisgo/client"
	"dorisgo/fe"
	fehttp "dorisgo/fe/http"
	"dorisgo/meta"
)

// ways are the ways into a cluster of two frontends and a backend.
type ways struct {
	t      *testing.T
	c      *Cluster
	flight string
	fe, be http.Handler
}

// send returns the status and the body, or the address of a redirect.
func (w ways) send(to http.Handler, method, path, body, user, password string) string {
	r, got := httptest.NewRequestWithContext(w.t.Context(), method, path, strings.NewReader(body)), httptest.NewRecorder()
	r.SetBasicAuth(user, password)
	r.Header.Set("Expect", "100-continue") // so that a refused body is drained by the longer way
	to.ServeHTTP(got, r)
	return fmt.Sprint(got.Code, " ", got.Body, got.Header().Get("Location"))
}

const accountsLoad = "/api/db/t/_stream_load"

// way logs in, and returns the answer. That of a user who is blocked for a time begins with blocked.
type way struct {
	name, blocked string
	logIn         func(user, password string) string
}

func (w ways) all() []way {
	over := func(to http.Handler, method, path, body string) func(string, string) string {
		return func(user, password string) string { return w.send(to, method, path, body, user, password) }
	}
	return []way{
		{"MySQL", "Error 3955", func(user, password string) string {
			db, err := sql.Open("mysql", fmt.Sprintf("%s:%s@tcp(%s)/", user, password, w.c.FEs[0].MySQL))
			must(w.t, err)
			defer db.Close()
			return fmt.Sprint(db.PingContext(w.t.Context()))
		}},
		{"Flight", "rpc error: code = Unauthenticated", func(user, password string) string {
			_, err := flightDial(w.t, w.flight, nil).basic(user + ":" + password).rows("SET @a = 1")
			return fmt.Sprint(err)
		}},
		{"the page", "401", func(user, password string) string {
			return w.send(w.fe, "POST", "/ui/sign-in", fmt.Sprintf(`{"user":%q,"password":%q}`, user, password), "", "")
		}},
		{"SQL over HTTP", "429", over(w.fe, "POST", "/api/query/internal/db", `{"stmt":"SET @a = 1"}`)},
		{"a redirect", "429", over(w.fe, "PUT", accountsLoad, "1")},
		{"Stream Load", "429", over(w.be, "PUT", accountsLoad, "1")},
		{"a direct write to a frontend", "503", over(w.fe, "GET", "/query?q=SHOW+DATABASES", "")},
		{"a direct write to a backend", "503", over(w.be, "GET", "/query?q=SHOW+DATABASES", "")},
	}
}

// want logs in, and wants a refusal with a text, or none if that is empty.
func (w ways) want(in way, user, password, refusal string) (got string) {
	w.t.Helper()
	got = in.logIn(user, password)
	if refused := strings.Contains(got, "Access denied") || strings.Contains(got, "expired"); refused != (refusal != "") || !strings.Contains(got, refusal) {
		w.t.Errorf("%s as %s:%s: %s, want the refusal %q", in.name, user, password, got, refusal)
	}
	return got
}

// change runs statements, and waits until the backend knows of them.
func (w ways) change(root *session, statements ...string) {
	for _, s := range statements {
		root.exec(s)
	}
	must(w.t, w.c.BEs[0].Node.Resolver.CatchUp(w.t.Context()))
}

func (w ways) catalogIndex() (index uint64) {
	w.c.FEs[0].Node.Raft.View(func(st *meta.State) { index = st.CatalogIndex() })
	return index
}

func TestAccountsOnEveryWayIn(t *testing.T) {
	t.Parallel()
	l, err := listen(t.Context())
	must(t, err)
	flight := l.Addr().String()
	o := directOptions(2, 1)
	o.TuneFrontend = func(c *fe.Config) {
		c.Flight, l = l, nil
		c.Protocol.MaxConnections = func() int { return 1024 }
	}
	c := startWith(t, o)
	follower := c.FEs[1].Node
	w := ways{t: t, c: c, flight: flight, be: locally(c.BEs[0].Node.Handler(behttp.Options{})), fe: locally(fehttp.New(fehttp.Options{
		Frontend: follower.HTTPFrontend(), Sessions: follower.MySQL, Direct: follower.Direct(), Page: follower.Page(), Logger: c.opts.Logger,
	}))}
	root, all := connect(t, c, 0), w.all()
	created(root, "db", "k INT", oneReplica)
	w.change(root, "CREATE USER u IDENTIFIED BY 'right' FAILED_LOGIN_ATTEMPTS 3 PASSWORD_LOCK_TIME 1 DAY", "GRANT LOAD_PRIV ON db.* TO u")

	w.change(root, "CREATE USER 'u@example.com' IDENTIFIED BY 'own'", "GRANT LOAD_PRIV ON db.* TO 'u@example.com'")
	for _, in := range all {
		w.want(in, "u@example.com", "own", "")
		w.want(in, "u@example.com", "right", "Access denied")
	}
	w.want(all[0], "u", "right", "")

	// Each failure counts once, and together with those of other ways.
	for i, in := range all {
		w.change(root, "ALTER USER u ACCOUNT_UNLOCK")
		before := w.catalogIndex()
		w.want(in, "u", "wrong", "Access denied")
		w.want(in, "u", "wrong", "Access denied")
		w.want(in, "u", "right", "")
		w.want(in, "u", "wrong", "Access denied")
		w.want(all[(i+3)%len(all)], "u", "wrong", "Access denied")
		if w.catalogIndex() != before {
			t.Errorf("%s: logins have changed the catalog before the third failure in a row", in.name)
		}
		w.want(in, "u", "wrong", "Access denied")
		blockedAt := w.catalogIndex()
		for _, password := range []string{"right", "wrong", "wrong", "wrong"} {
			if got := w.want(in, "u", password, "Account is blocked for 86400 second(s)"); !strings.HasPrefix(got, in.blocked) {
				t.Errorf("%s: %s, want %s", in.name, got, in.blocked)
			}
		}
		if w.catalogIndex() != blockedAt {
			t.Errorf("%s: logins of a blocked user change the catalog", in.name)
		}
	}

	w.change(root, "ALTER USER u ACCOUNT_UNLOCK")
	_, location, _ := strings.Cut(w.send(w.fe, "PUT", accountsLoad, "1", "u", "right"), "http://")
	redirect, err := url.Parse("http://" + location)
	must(t, err)
	ticket, _ := redirect.User.Password()
	page := httptest.NewServer(locally(follower.Page()))
	defer page.Close()
	browser, bearer := visitor{t: t, url: page.URL}.as("u", "right"), flightDial(t, flight, nil)
	bearer.ctx, err = bearer.Client.Client.AuthenticateBasicToken(t.Context(), "u", "right")
	must(t, err)
	all = append(all,
		way{name: "a ticket", logIn: func(user, _ string) string { return w.send(w.be, "PUT", accountsLoad, "1", user, ticket) }},
		way{name: "a token of Flight", logIn: func(string, string) string { _, err := bearer.rows("SET @a = 1"); return fmt.Sprint(err) }})
	for _, step := range [][2]string{
		{"ACCOUNT_LOCK", "Account is locked"}, {"ACCOUNT_UNLOCK", ""}, {"PASSWORD_EXPIRE INTERVAL 1 SECOND", "Your password has expired"}, {"PASSWORD_EXPIRE NEVER", ""},
	} {
		w.change(root, "ALTER USER u "+step[0])
		if strings.Contains(step[0], "INTERVAL") { // an hour ago, which spares the test the wait
			_, err := c.FEs[0].Node.Admin.Change(t.Context(), &meta.AlterUser{
				WallMs: time.Now().Add(-time.Hour).UnixMilli(), Name: "u", Options: []meta.UserOption{{Kind: meta.SetLifetime, Value: 1}},
			})
			must(t, err)
			w.change(root)
		}
		for _, in := range all {
			w.want(in, "u", "right", step[1])
		}
		if got := browser.ask("/ui/sql", `{"sql":"SET @a = 1"}`).StatusCode; (got == http.StatusUnauthorized) != (step[1] != "") {
			t.Errorf("after %s, the page answers %d", step[0], got)
		}
	}

	w.change(root, "CREATE USER one", "GRANT ALL ON db.* TO one", "SET PROPERTY FOR one 'max_user_connections' = '1'")
	connectAs(t, c, 0, "one")
	connectAs(t, c, 1, "one")
	for i, status := range map[int]string{0: "Error 1203", 1: "rpc error: code = ResourceExhausted", 3: "429"} {
		if got := all[i].logIn("one", ""); !strings.HasPrefix(got, status) || !strings.Contains(got, "Reach limit of connections. Total: 1024, User: 1, Current: 1") {
			t.Errorf("%s: %s", all[i].name, got)
		}
	}
	as := func(user string) error {
		_, port, _ := strings.Cut(c.FEs[0].MySQL, ":")
		number, _ := strconv.Atoi(port)
		_, err := client.Connect(t.Context(), []client.Address{{Host: host, Port: number, User: user}})
		return err
	}
	root.exec("ALTER USER u ACCOUNT_LOCK")
	for user, want := range map[string]string{"one": "no frontend has a connection left", "u": "Error 3118"} {
		if err := as(user); !strings.HasPrefix(fmt.Sprint(err), want) {
			t.Errorf("package client as %s: %v", user, err)
		}
	}
	sender{t, w.be, "one"}.want("/write?db=db", "made_anyway v=1", http.StatusNoContent, "")
}

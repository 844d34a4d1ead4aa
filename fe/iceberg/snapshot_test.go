package feiceberg

import (
	"bytes"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"dorisgo/meta"
)

func inBubble(t *testing.T, f func(*testing.T, *world)) {
	synctest.Test(t, func(t *testing.T) {
		w := newWorld(t)
		go w.a.Run(t.Context())
		f(t, w)
	})
}

func TestUnchangedTable(t *testing.T) {
	inBubble(t, func(t *testing.T, w *world) {
		first := w.load(w.a, ordersT)
		list := read(w.a, first.list())
		for range 3 {
			time.Sleep(pinTime - time.Second)
			w.createTable("secret", fmt.Sprint("t", w.state.Index()))
			if again := w.load(w.a, ordersT); again.Location != first.Location || !bytes.Equal(read(w.a, again.list()), list) {
				t.Fatalf("%s has become %s", first.Location, again.Location)
			}
		}
		if other := w.load(w.b, ordersT); other.Metadata.Current != first.Metadata.Current || other.Metadata.UUID != first.Metadata.UUID {
			t.Errorf("frontends differ: %+v, %+v", first, other)
		}
		w.files[0].BackendID++
		moved := w.load(w.a, ordersT)
		if m := moved.Metadata; m.Current != first.Metadata.Current || len(m.Snapshots) != 1 || moved.Location == first.Location || moved.list() == first.list() {
			t.Errorf("after a failover: %+v", moved)
		}
		if !bytes.Equal(read(w.a, first.list()), list) || list == nil {
			t.Error("the old list has changed")
		}
	})
}

func TestIdentityOfTables(t *testing.T) {
	w := newWorld(t)
	first := w.load(w.a, ordersT).Metadata
	check := func(after, name string, sameTable, sameRows bool) {
		t.Helper()
		m := w.load(w.a, "/v1/namespaces/shop/tables/"+name).Metadata
		if m.UUID == first.UUID != sameTable || m.Current == first.Current != sameRows {
			t.Errorf("after %s: %+v, was %+v", after, m, first)
		}
	}
	w.do(&meta.RenameTables{Renames: []meta.Rename{{DB: "shop", From: "orders", To: "new"}}})
	check("RENAME", "new", true, true)
	w.do(&meta.ReplaceTable{DB: "shop", Name: "new", With: "prices", Swap: true})
	check("a swap", "new", false, false)
	check("a swap", "prices", true, true)
	w.do(&meta.TruncateTable{TableID: w.orders, Epoch: w.do(&meta.RaiseTableEpoch{TableID: w.orders}).Epoch})
	check("TRUNCATE", "prices", true, false)
	w.do(&meta.DropTable{DB: "shop", Name: "prices"})
	w.createTable("shop", "prices")
	check("DROP and CREATE", "prices", false, false)
}

func TestETag(t *testing.T) {
	inBubble(t, func(t *testing.T, w *world) {
		for _, c := range []struct {
			after  string
			change func()
			user   string
			status int
		}{
			{"nothing", func() { time.Sleep(time.Second); w.createTable("shop", "other") }, "root", 304},
			{"a commit", w.commit, "root", 200},
			{"a failover", func() { w.files[0].BackendID++ }, "root", 200},
			{"a minute of the key", func() { time.Sleep(time.Minute) }, "root", 200},
			{"a change of the user", func() {}, "reader", 200},
		} {
			tag := ask(w.a, "root", "GET", ordersT, "").Header()["ETag"][0] //nolint:staticcheck // the catalog sends this spelling on purpose
			c.change()
			clear(w.pins)
			wantStatus(t, c.after, ask(w.a, c.user, "GET", ordersT, "", "If-None-Match", `"x", W/`+tag), c.status)
			if len(w.pins) == 0 {
				t.Errorf("after %s nothing is pinned", c.after)
			}
		}
	})
}

func TestEarlierSnapshots(t *testing.T) {
	inBubble(t, func(t *testing.T, w *world) {
		var ids []int64
		var last *loaded
		for range maxEarlier + 3 {
			w.commit()
			last = w.load(w.a, ordersT)
			ids = append(ids, last.Metadata.Current)
		}
		listed := last.Metadata.Snapshots
		for i, s := range listed {
			if len(listed) != maxEarlier+1 || s.ID != ids[i+2] || i > 0 && s.Time <= listed[i-1].Time || read(w.a, s.List) == nil {
				t.Fatalf("%+v, want the last of %v", listed, ids)
			}
		}
		plan := func(id int64) string { return fmt.Sprintf(`{"snapshot-id":%d}`, id) }
		for _, c := range []*Catalog{w.a, w.b} {
			for _, user := range []string{"root", "reader"} {
				if p := decoded[planned](t, ask(c, user, "POST", ordersT+"/plan", plan(ids[0]))); len(p.Files) != 4 {
					t.Errorf("%s gets %+v", user, p)
				}
			}
		}
		clear(w.pins)
		wantStatus(t, "after the backends' restart", ask(w.b, "root", "POST", ordersT+"/plan", plan(ids[1])), 400)

		time.Sleep(pinTime)
		w.commit()
		if m := w.load(w.a, ordersT).Metadata; len(m.Snapshots) != 1 {
			t.Errorf("lists snapshots whose pins have expired: %+v", m)
		}
		time.Sleep(readTime + time.Minute)
		synctest.Wait()
		if read(w.a, last.Location) != nil || w.a.Stats().Bytes != 0 || len(w.a.shelf.tables)+len(w.a.shelf.holders)+len(w.a.plans.users) > 0 {
			t.Errorf("is left: %+v, %v", w.a.Stats(), w.a.plans.users)
		}
	})
}

// DuckDB refuses a snapshot that is younger than its transaction, or reads an earlier one.
func TestSnapshotIsOlderThanItsRequest(t *testing.T) {
	inBubble(t, func(t *testing.T, w *world) {
		w.pinDelay = time.Minute
		want := time.Now().Add(-backdate).UnixMilli()
		if got := w.load(w.a, ordersT).Metadata.Snapshots[0].Time; got != want {
			t.Errorf("the snapshot is %d ms too young", got-want)
		}
	})
}

func TestPlanOutlivesTheFrontendOfTheLoad(t *testing.T) {
	w := newWorld(t)
	w.apart = true
	body := fmt.Sprintf(`{"snapshot-id":%d}`, w.load(w.a, ordersT).Metadata.Current)
	if p := decoded[planned](t, ask(w.b, "root", "POST", ordersT+"/plan", body)); len(p.Files) != 3 {
		t.Errorf("%+v", p)
	}
}

// PyIceberg counts all rows of a task that lacks its residual, so a large filter makes small pages.
func TestEveryTaskHasItsResidual(t *testing.T) {
	w := newWorld(t)
	for range 2 {
		w.addFile()
	}
	filter := `{"type":"not-null","term":"k"` + strings.Repeat(" ", pageFilterBytes/5) + "}"
	first := ask(w.a, "root", "POST", ordersT+"/plan", `{"filter":`+filter+"}")
	p := decoded[planned](t, first)
	if len(p.Files) != 4 || len(p.Tasks) != 1 {
		t.Fatalf("%+v", p)
	}
	both := first.Body.String() + ask(w.b, "root", "POST", ordersT+"/tasks", fmt.Sprintf(`{"plan-task":%q}`, p.Tasks[0])).Body.String()
	if n := strings.Count(both, `"residual-filter":{"type":"not-null"`); n != len(w.files) {
		t.Errorf("%d of %d tasks have the filter", n, len(w.files))
	}
}

func TestPlanAfterColumnsWereRenamed(t *testing.T) {
	w := newWorld(t)
	id := w.load(w.a, ordersT).Metadata.Current
	def := *w.state.Table(w.orders)
	def.Columns = slices.Clone(def.Columns)
	def.Columns[0].Name, def.Columns[1].Name = "key", "k"
	w.do(&meta.AlterTable{Table: &def})
	for _, c := range []struct {
		column      string
		ofSnapshot  bool
		status, len int
	}{{"k", true, 200, 1}, {"key", true, 400, 0}, {"k", false, 200, 3}, {"key", false, 200, 3}, {"other", false, 400, 0}} {
		got := ask(w.a, "root", "POST", ordersT+"/plan",
			fmt.Sprintf(`{"snapshot-id":%d,"use-snapshot-schema":%t,"filter":{"type":"eq","term":%q,"value":5}}`, id, c.ofSnapshot, c.column))
		if got.Code != c.status || strings.Count(got.Body.String(), `"data-file"`) != c.len {
			t.Errorf("%+v: %d %s", c, got.Code, got.Body)
		}
	}
}

func TestRefreshRenewsPins(t *testing.T) {
	inBubble(t, func(t *testing.T, w *world) {
		l, moment := w.load(w.a, ordersT), w.state.Index()
		w.commit()
		w.load(w.a, ordersT)
		w.do(&meta.ReplaceTable{DB: "shop", Name: "orders", With: "prices", Swap: true})
		for range 3 {
			ms, _ := strconv.ParseInt(l.Config["s3.session-token-expires-at-ms"], 10, 64)
			time.Sleep(time.Until(time.UnixMilli(ms)) - 5*time.Minute)
			got := decoded[map[string][]loaded](t, ask(w.b, "root", "GET", "/"+l.Config[refreshProperty], ""))["storage-credentials"]
			if len(got) != 1 || !strings.HasPrefix(got[0].Config["s3.access-key-id"], fmt.Sprintf("DG.%d.", w.orders)) {
				t.Fatalf("%+v", got)
			}
			l.Config = got[0].Config
			for _, m := range []uint64{moment, 0} {
				if until := w.pins[fmt.Sprint("root", w.orders, m)]; time.Until(until) != pinTime {
					t.Fatalf("moment %d is pinned until %v", m, until)
				}
			}
		}
		wantStatus(t, "by a user of the name alone", ask(w.b, "reader", "GET", "/"+l.Config[refreshProperty], ""), 404)
	})
}

func TestWhoIsOfferedRefresh(t *testing.T) {
	w := newWorld(t)
	for client, want := range map[string]bool{
		"Apache Iceberg 1.7.1-amzn-0 (commit a)": false, "Apache Iceberg 1.8.1 (commit a)": false,
		"Apache Iceberg unspecified (commit a)": true, "Apache Iceberg 1.10.0 (commit a)": true, "": true,
	} {
		got := ask(w.a, "root", "GET", ordersT, "", "X-Client-Version", client)
		if l := decoded[loaded](t, got); strings.Contains(got.Body.String(), refreshProperty) != want || l.Config["s3.access-key-id"] == "" {
			t.Errorf("%q gets %v", client, l.Config)
		}
	}
}

func TestSnapshotsShareManifests(t *testing.T) {
	w := newWorld(t)
	for range 1000 {
		w.addFile()
	}
	manifests := func() (urls []string) {
		locations := make([]string, 4)
		var wg sync.WaitGroup
		for i := range locations {
			wg.Go(func() {
				l := w.load(w.a, ordersT)
				locations[i] = l.Location + string(read(w.a, l.list()))
			})
		}
		if wg.Wait(); len(slices.Compact(locations)) != 1 {
			t.Fatal("concurrent loads got different snapshots")
		}
		for _, p := range w.a.shelf.readable(w.orders)[0].parts {
			made, _ := p.manifests()
			for _, m := range made {
				foreign := strings.Replace(m.Path, fmt.Sprintf("/%d/", w.orders), fmt.Sprintf("/%d/", w.state.TableByName(w.state.Table(w.orders).DBID, "prices").ID), 1)
				if !bytes.Equal(read(w.a, m.Path), m.Data) || read(w.a, foreign) != nil || read(w.a, m.Path+"x") != nil {
					t.Errorf("%s is not served under its path alone", m.Path)
				}
				urls = append(urls, m.Path)
			}
		}
		return urls
	}
	before := manifests()
	w.commit()
	w.files = slices.Delete(w.files, 500, 501)
	fresh := slices.DeleteFunc(manifests(), func(url string) bool { return slices.Contains(before, url) })
	if len(before) < 5 || len(fresh) != 2 {
		t.Errorf("%d of %d manifests are new", len(fresh), len(before))
	}
}

func TestShelfIsBounded(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var h shelf
		shared := &part{bytes: 16 << 20}
		add := func() *snapshot {
			time.Sleep(time.Second)
			s := &snapshot{table: 1, parts: []*part{shared, {bytes: 16 << 20}}}
			h.add(s)
			return s
		}
		inUse := add()
		for range 50 {
			add()
			h.touch(inUse)
		}
		if h.size() > hardBytes || h.size() < hardBytes-16<<20 {
			t.Errorf("%d bytes in use", h.size())
		}
		time.Sleep(idleTime)
		h.touch(inUse)
		add()
		if h.size() > softBytes || h.find(1, func(s *snapshot) bool { return s == inUse }) == nil {
			t.Errorf("%d bytes, or the snapshot in use is gone", h.size())
		}
	})
}

func TestPlansAreBoundedForEachUser(t *testing.T) {
	var ps plans
	ps.add("other", &plan{id: "0"})
	for i := range 10 {
		ps.add("busy", &plan{id: fmt.Sprint(i), requestBytes: userPlanBytes / 32})
		ps.find("busy", "0")
	}
	if len(ps.users["busy"]) != 3 || ps.find("busy", "0") == nil || ps.find("busy", "9") == nil || ps.find("other", "0") == nil {
		t.Errorf("%v", ps.users)
	}
}

// BenchmarkLoad loads a table of 10,000 files after each commit, and reads the manifest list.
func BenchmarkLoad(b *testing.B) {
	w := newWorld(b)
	for range 10000 {
		w.addFile()
	}
	read(w.a, w.load(w.a, ordersT).list())
	for b.Loop() {
		w.commit()
		read(w.a, w.load(w.a, ordersT).list())
	}
}

func TestOnlyNewSparkReadsVectorized(t *testing.T) {
	w := newWorld(t)
	for client, want := range map[string]string{
		"Apache Iceberg 1.12.0 (commit 1a2b3c)": "true", "Apache Iceberg 2.0.0": "true",
		"Apache Iceberg 1.11.0 (commit 1a2b3c)": "false", "Apache Iceberg 1.9.2": "false", "Apache Iceberg unspecified": "false", "": "false",
	} {
		got := ask(w.a, "root", "GET", ordersT, "", "X-Client-Version", client).Body.String()
		if !strings.Contains(got, `"read.parquet.vectorization.enabled":"`+want+`"`) {
			t.Errorf("%q, want %s: %s", client, want, got)
		}
	}
}

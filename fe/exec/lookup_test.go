package exec

import (
	"context"
	"database/sql"
	"errors"
	"slices"
	"strings"
	"testing"
	"testing/synctest"

	"dorisgo/block"
	"dorisgo/doriserr"
	"dorisgo/fe/dispatch"
	"dorisgo/meta"
	"dorisgo/query/point"
	"dorisgo/router"
	"dorisgo/rpc/bepb"
)

// Lookup finds no rows, unless w.lookup fails.
func (w *world) ScanLocally(context.Context, *meta.Backend, *bepb.QueryRequest, func(*block.Block) error) (bool, error) {
	return false, nil
}

func (w *world) Lookup(ctx context.Context, be *meta.Backend, r *bepb.LookupRequest) (*bepb.LookupReply, error) {
	reply := &bepb.LookupReply{Reads: slices.Repeat([]*bepb.LookupRows{{}}, len(r.Reads))}
	if w.lookup == nil {
		return reply, nil
	}
	return reply, w.lookup(ctx, be, r)
}

func TestLookupFailsOver(t *testing.T) {
	w, as := start(t)
	must(t, as("root"), "CREATE DATABASE d", `CREATE TABLE d.t (k INT) UNIQUE KEY(k) DISTRIBUTED BY HASH(k) BUCKETS 1 PROPERTIES ("replication_num" = "2")`)
	_, table, _ := w.server.Catalog.BaseTable("d", "t")
	const hangs = doriserr.Timeout
	for _, tc := range []struct {
		name     string
		failures []doriserr.Kind
		// asked names the backend of each call: a is the first one asked.
		asked string
		fails bool
	}{
		{"a backend hangs", []doriserr.Kind{hangs}, "ab", false},
		{"a connection breaks", []doriserr.Kind{doriserr.Unknown}, "ab", false},
		{"a replica is late", []doriserr.Kind{doriserr.NotPublished}, "ab", false},
		{"a version is gone", []doriserr.Kind{doriserr.VersionGone}, "aa", false},
		{"for good", slices.Repeat([]doriserr.Kind{doriserr.VersionGone}, 9), "aabb", true},
		{"no backend is left", []doriserr.Kind{doriserr.Unknown, doriserr.Unknown}, "ab", true},
	} {
		synctest.Test(t, func(t *testing.T) {
			asked, names := "", map[int64]string{}
			w.lookup = func(ctx context.Context, be *meta.Backend, r *bepb.LookupRequest) error {
				if names[be.ID] == "" {
					names[be.ID] = string(rune('a' + len(names)))
				}
				if asked += names[be.ID]; len(asked) > len(tc.failures) {
					return nil
				}
				switch kind := tc.failures[len(asked)-1]; kind {
				case hangs:
					<-ctx.Done()
					return ctx.Err()
				case doriserr.Unknown:
					return doriserr.New(kind, "broken")
				default:
					return doriserr.At(doriserr.New(kind, "no"), doriserr.Place{BackendID: be.ID, TabletID: r.Reads[0].Tablets[0].Tablet.TabletId})
				}
			}
			at := point.Versions{}
			d := &dispatch.Dispatcher{Catalog: w.server.Catalog, Backends: w, Router: &router.Router{}, Logger: w.server.Logger} // without suspects
			err := d.Lookup(t.Context(), at, &point.Read{Table: table, Columns: table.Stored()})
			if asked != tc.asked || (err != nil) != tc.fails || (len(at) == 0) != tc.fails || doriserr.Is(err, doriserr.Unknown) {
				t.Errorf("%s: asked %s, versions %v, error %v", tc.name, asked, at, err)
			}
		})
	}
}

func TestSelectsTravelTogether(t *testing.T) {
	w, as := start(t)
	must(t, as("root"), "CREATE DATABASE d", `CREATE TABLE d.t (k INT) UNIQUE KEY(k) DISTRIBUTED BY HASH(k) BUCKETS 1 PROPERTIES ("store_row_column" = "true")`)
	db, err := sql.Open("mysql", "root@tcp("+w.addr+")/d?multiStatements=true")
	if err != nil {
		t.Fatal(err)
	}
	defer db.Close()
	calls := make(chan int, 1000)
	w.lookup = func(_ context.Context, _ *meta.Backend, r *bepb.LookupRequest) error {
		if calls <- len(r.Reads); len(r.Reads) == 3 {
			return errors.New("one of three fails")
		}
		return nil
	}
	selects := func(n int) string { return strings.Repeat("SELECT k FROM t WHERE k = 1;", n) + "SET @a = 1;" }
	if _, err := db.Exec(selects(130) + selects(3) + selects(4)); err != nil {
		t.Fatal(err)
	}
	var got []int
	for len(calls) > 0 {
		got = append(got, <-calls)
	}
	if want := []int{128, 2, 3, 1, 1, 1, 4}; !slices.Equal(got, want) {
		t.Errorf("calls of %v reads, want %v", got, want)
	}
}

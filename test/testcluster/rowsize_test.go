package testcluster

import (
	"strings"
	"sync/atomic"
	"testing"

	"dorisgo/be"
	"dorisgo/be/streamload"
)

func TestARowHasALargestSize(t *testing.T) {
	t.Parallel()
	var limit atomic.Int64
	limit.Store(2500)
	c := startWith(t, Options{Frontends: 1, Backends: 2, TuneBackend: func(c *be.Config) {
		c.MaxRowBytes = func() int { return int(limit.Load()) }
	}})
	s := connect(t, c, 0)
	const tooLarge, one = "max_row_bytes", ` DISTRIBUTED BY HASH(k) BUCKETS 1 PROPERTIES ("replication_num" = "1", "group_commit_interval_ms" = "10")`
	created(s, "d", "k INT, a STRING, b STRING, c STRING", "UNIQUE KEY(k)"+one)
	x := strings.Repeat("x", 1000)
	sql := strings.NewReplacer("$", "'"+x+"'").Replace
	refusedLoad := func(body string, headers ...string) {
		t.Helper()
		if err := loadOver(t, c.BEs[0], &streamload.Cache{}, body, headers...); err == nil || !strings.Contains(err.Error(), tooLarge) {
			t.Errorf("a load with %q: %v", headers, err)
		}
	}
	for _, mode := range []string{"async_mode", "sync_mode", "off_mode"} {
		s.exec("SET group_commit = " + mode)
		s.refused(sql("INSERT INTO t VALUES (1, $, $, $)"), tooLarge)
		s.exec(sql("INSERT INTO t VALUES (1, $, $, NULL), (2, $, NULL, NULL)"))
		refusedLoad("1\t"+x+"\t"+x+"\t"+x, "group_commit", mode)
	}
	s.refused("UPDATE t SET c = a WHERE k = 1", tooLarge)
	s.refused("UPDATE t SET c = a WHERE length(b) > 0", tooLarge)
	s.refused("INSERT INTO t SELECT k, a, a, a FROM t", tooLarge)

	s.exec("SET enable_unique_key_partial_update = true")
	s.exec(sql("INSERT INTO t (k, b) VALUES (1, $), (2, $), (3, $)"))
	s.refused(sql("INSERT INTO t (k, c) VALUES (2, $)"), tooLarge)
	s.refused("INSERT INTO t (k, c) SELECT k, b FROM t", tooLarge)
	s.exec(sql("INSERT INTO t (k, c) VALUES (3, $)"))

	// No stored row has what the same load brings.
	refusedLoad(`{"k":4,"a":"`+x+`"}`+"\n"+`{"k":4,"b":"`+x+`"}`+"\n"+`{"k":4,"c":"`+x+`"}`,
		"format", "json", "read_json_by_line", "true", "unique_key_update_mode", "UPDATE_FLEXIBLE_COLUMNS")

	s.exec("CREATE TABLE agg (k INT, a STRING REPLACE_IF_NOT_NULL, b STRING MAX, c STRING MIN, d STRING REPLACE) AGGREGATE KEY(k)" + one)
	s.refused(sql("INSERT INTO agg (k, a) VALUES (1, $)"), "column `a`")
	s.exec(sql("INSERT INTO agg (k, a, d) VALUES (1, 'a', $)"))

	// Stored rows that are beyond the limit can be read, shortened and deleted.
	limit.Store(1500)
	s.exec("INSERT INTO t (k, b) VALUES (2, '')")
	s.exec("SET enable_unique_key_partial_update = false")
	s.want("SELECT k, length(concat_ws('', a, b, c)) FROM t ORDER BY k", "1,2000", "2,1000", "3,2000")
	s.exec("DELETE FROM t WHERE k = 1")
	s.exec("DELETE FROM t WHERE length(c) > 0")
	s.want("SELECT k FROM t", "2")
}

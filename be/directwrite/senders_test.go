package directwrite

import (
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"dorisgo/load/record"
	"dorisgo/rpc/bepb"
)

// A request has a row for each letter: that table takes it, or blocks it after a minus. The last request is changed and judged.
func TestWhoSharesAQueue(t *testing.T) {
	for _, tt := range []struct {
		name, requests string
		change         func(*bepb.DirectHead)
		want           bool
	}{
		{"the only table", "a, -a", nil, false},
		{"some rows of the only table", "a -a", nil, false},
		{"beside another table", "a -b", nil, true},
		{"after another table", "a, -b, -b", nil, true},
		{"the last table to take rows", "a, b, -b", nil, true},
		{"all tables at once", "a b, -a -b", nil, false},
		{"all tables in turn", "a b, -a, -b", nil, false},
		{"long after another table", "a, -b", func(*bepb.DirectHead) { time.Sleep(storingTime) }, false},
		{"another connection", "a, -b", func(h *bepb.DirectHead) { h.Client = "192.0.2.1:2" }, true},
		{"another database", "a, -a", func(h *bepb.DirectHead) { h.Db = "e" }, true},
		{"another database and connection", "a, -b", func(h *bepb.DirectHead) { h.Db, h.Client = "e", "192.0.2.1:2" }, false},
		{"another host", "a, -b", func(h *bepb.DirectHead) { h.Client = "192.0.2.2:1" }, false},
		{"another user", "a, -b", func(h *bepb.DirectHead) { h.User = "v" }, false},
		{"another protocol", "a, -b", func(h *bepb.DirectHead) { h.Protocol = "influx" }, false},
		{"a protocol with several queues", "a -b", func(h *bepb.DirectHead) { h.Protocol = "otlp" }, false},
	} {
		synctest.Test(t, func(t *testing.T) {
			s, requests := senders{tables: map[senderKey][]storedTable{}}, strings.Split(tt.requests, ",")
			var got bool
			for i, rows := range requests {
				h := &bepb.DirectHead{Protocol: "bulk", Db: "d", User: "u", Client: "192.0.2.1:1"}
				if tt.change != nil && i == len(requests)-1 {
					tt.change(h)
				}
				got = s.note(h, batchOfOutcomes(rows))
			}
			if got != tt.want {
				t.Errorf("%s: the queue counts as shared: %v", tt.name, got)
			}
		})
	}
}

func batchOfOutcomes(rows string) *record.Batch {
	b, tables := &record.Batch{}, map[string]*record.Table{}
	for word := range strings.FieldsSeq(rows) {
		name, blocked := strings.CutPrefix(word, "-")
		if tables[name] == nil {
			tables[name] = &record.Table{Name: name}
			b.Tables = append(b.Tables, tables[name])
		}
		row := record.Row{Table: tables[name]}
		if blocked {
			row.Reason, row.Outcome = "blocked", record.NotCreated
		}
		row.Table.Rows = append(row.Table.Rows, int32(len(b.Rows)))
		b.Rows = append(b.Rows, row)
	}
	return b
}

package directwrite

import (
	"context"
	"fmt"
	"log/slog"
	"strings"
	"testing"
	"time"

	"dorisgo/be/catalog"
	"dorisgo/be/ingest"
	"dorisgo/be/sink"
	"dorisgo/be/write"
	"dorisgo/doriserr"
	"dorisgo/groupcommit"
	"dorisgo/load/influx"
	"dorisgo/load/loadtest"
	"dorisgo/load/record"
	"dorisgo/meta"
	"dorisgo/meta/priv"
	"dorisgo/rpc/bepb"
)

// fakeStore has one table, into which only root may load. It notes the loads, and refuses those with the value 13.
type fakeStore struct {
	t *testing.T
	ingest.Store
	table *meta.Table
	loads []string
}

func (f *fakeStore) Authorize(_ context.Context, who priv.Who, _ *priv.Rule, _ meta.Scope) error {
	if who.User != "root" {
		return doriserr.New(doriserr.NoPrivilege, "denied")
	}
	return nil
}

func (f *fakeStore) Plan(context.Context, string, string) (*write.Plan, error) {
	return &write.Plan{Table: f.table}, nil
}

func (f *fakeStore) GroupCommit(_ context.Context, l *write.GroupLoad) (groupcommit.Ack, error) {
	rows := strings.ReplaceAll(strings.Join(loadtest.Dump(f.t, l.Block), ", "), "1970-01-01 00:00:01 | ", "")
	if strings.Contains(rows, "13") {
		return groupcommit.Ack{}, doriserr.New(doriserr.DataQuality, "unlucky")
	}
	f.loads = append(f.loads, fmt.Sprintf("async=%v urgent=%v: %s", l.Async, l.Urgent, rows))
	return groupcommit.Ack{Async: l.Async, Visible: true}, nil
}

func TestWrite(t *testing.T) {
	for _, tt := range []struct{ name, user, mode, body, loads, outcome string }{
		{"async by default", "root", "", "m v=1i 1\nm v=2i 1", "async=true urgent=true: 1, 2", "0 bad"},
		{"the request's mode", "root", "sync_mode", "m v=1i 1", "async=false urgent=true: 1", "0 bad"},
		{"a bad row fails no other", "root", "", "m v=1i 1\nm v=\"a\" 1", "async=true urgent=true: 1", "1 bad"},
		{"bad rows alone begin no transaction", "root", "", "m v=9999999999i 1", "", "1 bad"},
		{"a permanent refusal makes bad rows", "root", "", "m v=13i 1", "", "1 bad"},
		{"an unknown mode", "root", "fast", "m v=1i 1", "", "found: fast"},
		{"no privilege", "u", "", "m v=1i 1", "", "denied"},
	} {
		f, outcome := &fakeStore{t: t, table: loadtest.Table(t, "time DATETIME NOT NULL, v INT")}, ""
		f.table.Props = meta.Properties{LightSchemaChange: true, GroupCommitIntervalMs: meta.DefaultIntervalMs}
		f.table.Partitions = []*meta.Partition{{}}
		w := write.NewWriter(write.Options{Tables: &write.Resolver{Catalog: catalog.New()}, Sink: &sink.Sink{}})
		err := NewService(ingest.NewPipeline(ingest.Config{Tables: f, Store: f, Logger: slog.Default()}), w).Write(t.Context(), &Request{
			Head: &bepb.DirectHead{User: tt.user, Mode: tt.mode, Length: int64(len(tt.body))}, Body: strings.NewReader(tt.body),
			Decode: func(b *record.Batch) error { return influx.Decode(b, time.Second, time.Now()) },
			Done: func(b *record.Batch) {
				bad, _ := b.Bad()
				outcome = fmt.Sprint(bad, " bad ", b.Err())
			},
		})
		if got := fmt.Sprint(outcome, err); strings.Join(f.loads, "; ") != tt.loads || !strings.Contains(got, tt.outcome) {
			t.Errorf("%s: the loads are %q, and the outcome is %s", tt.name, f.loads, got)
		}
	}
}

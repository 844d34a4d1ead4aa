package sink

import (
	"context"
	"errors"
	"testing"
	"testing/synctest"
	"time"

	"google.golang.org/grpc"

	"dorisgo/be/catalog"
	"dorisgo/block"
	"dorisgo/doriserr"
	"dorisgo/groupcommit"
	"dorisgo/groupcommit/wal"
	"dorisgo/meta"
	"dorisgo/meta/txn"
	"dorisgo/rpc/fepb"
	"dorisgo/value"
)

func catalogOf(t *testing.T, tables ...*meta.Table) *catalog.Catalog {
	t.Helper()
	ev := &fepb.CatalogEvent{Index: 1, Snapshot: true}
	for _, tb := range tables {
		b, err := meta.EncodeTable(tb)
		if err != nil {
			t.Fatal(err)
		}
		ev.Tables = append(ev.Tables, b)
	}
	c := catalog.New()
	if err := c.Apply(ev); err != nil {
		t.Fatal(err)
	}
	return c
}

func TestGroupBegin(t *testing.T) {
	tb := table(meta.DuplicateKeys, []int{0}, []int64{1})
	for _, tc := range []struct {
		intervalMs int32
		want       time.Duration
	}{{200, 600 * time.Second}, {120_000, 1200 * time.Second}} {
		tb.Props.GroupCommitIntervalMs = tc.intervalMs
		l := &leader{begin: func(r *fepb.BeginRequest) (*fepb.BeginReply, error) {
			if r.TimeoutMs != tc.want.Milliseconds() || !r.Group || !r.Async || r.Label != "group_commit_1" || r.LifeMs != 7000 ||
				r.TableEpoch != 2 || r.SchemaVersion != 4 || r.Owner.BackendId != 1 || r.Owner.BootEpoch != 5 || r.Coordinator != "BE: h" {
				t.Errorf("request %v", r)
			}
			return &fepb.BeginReply{TxnId: 9, Label: r.Label, OwnerEpoch: 1}, nil
		}}
		g := Groups{Sink: newSink(l, nil)}
		tx, err := g.Begin(t.Context(), groupcommit.BeginRequest{Table: tb, Async: true, RequestID: [16]byte{1}, Label: "group_commit_1", Lifetime: 7 * time.Second})
		if err != nil || tx != (groupcommit.Txn{ID: 9, Label: "group_commit_1", OwnerEpoch: 1, TableEpoch: tb.Epoch}) {
			t.Errorf("%+v, %v", tx, err)
		}
	}
}

func TestGroupCommit(t *testing.T) {
	for _, tc := range []struct {
		state txn.State
		bad   bool
	}{{txn.Visible, false}, {txn.Committed, false}, {txn.Aborted, true}, {txn.Prepare, true}} {
		l := &leader{commit: func(context.Context, *fepb.CommitRequest) (*fepb.CommitReply, error) {
			return &fepb.CommitReply{State: int32(tc.state), Index: 4}, nil
		}}
		out, err := Groups{Sink: newSink(l, nil)}.Commit(t.Context(), groupcommit.Txn{ID: 9}, &Written{}, 0)
		if (err != nil) != tc.bad || err == nil && out != (Outcome{State: tc.state, Index: 4}) {
			t.Errorf("%s: %+v, %v", tc.state, out, err)
		}
	}
}

// TestGroupAbort: what is unknown needs no abort.
func TestGroupAbort(t *testing.T) {
	l := &leader{abort: func(*fepb.AbortRequest) error { return doriserr.New(doriserr.TxnNotFound, "transaction [9] not found") }}
	g := Groups{Sink: newSink(l, nil)}
	if err := g.Abort(t.Context(), groupcommit.Txn{ID: 9}, "why"); err != nil {
		t.Error(err)
	}
	l.abort = func(*fepb.AbortRequest) error { return doriserr.New(doriserr.TxnState, "too late") }
	if err := g.Abort(t.Context(), groupcommit.Txn{ID: 9}, "why"); !doriserr.Is(err, doriserr.TxnState) {
		t.Error(err)
	}
}

func TestGroupTakeOver(t *testing.T) {
	for _, tc := range []struct {
		state            txn.State
		fate             fepb.TableFate
		recycled, erased bool
	}{
		{txn.Prepare, fepb.TableFate_TABLE_LIVES, false, false},
		{txn.Prepare, fepb.TableFate_TABLE_RECYCLED, true, false},
		{txn.Prepare, fepb.TableFate_TABLE_ERASED, false, true},
		{txn.Committed, fepb.TableFate_TABLE_RECYCLED, true, false},
		{txn.Visible, fepb.TableFate_TABLE_ERASED, false, true},
		{txn.Aborted, fepb.TableFate_TABLE_ERASED, false, true},
	} {
		l := &leader{takeOver: func(r *fepb.TakeOverRequest) (*fepb.TakeOverReply, error) {
			if r.DbId != 7 || r.Label != "l" || r.BackendId != 1 || r.BootEpoch != 5 {
				t.Errorf("request %v", r)
			}
			return &fepb.TakeOverReply{State: int32(tc.state), OwnerEpoch: 3, Label: "l", TxnId: 9, Table: tc.fate}, nil
		}}
		tx, state, err := Groups{Sink: newSink(l, nil)}.TakeOver(t.Context(), groupcommit.TakeOverRequest{Header: &wal.Header{DBID: 7, Label: "l"}})
		if err != nil || state != tc.state || tx != (groupcommit.Txn{ID: 9, Label: "l", OwnerEpoch: 3, Replay: true, Recycled: tc.recycled, Erased: tc.erased}) {
			t.Errorf("%s, %s: %+v, %d, %v", tc.state, tc.fate, tx, state, err)
		}
	}
	for _, tc := range []struct {
		err  error
		want doriserr.Kind
	}{
		{doriserr.New(doriserr.TxnNotFound, "transaction [9] not found"), 0},
		{doriserr.New(doriserr.Unknown, "leadership lost"), doriserr.Unknown},
		{doriserr.New(doriserr.StaleEpoch, "another incarnation"), doriserr.StaleEpoch},
	} {
		l := &leader{takeOver: func(*fepb.TakeOverRequest) (*fepb.TakeOverReply, error) { return nil, tc.err }}
		_, state, err := Groups{Sink: newSink(l, nil)}.TakeOver(t.Context(), groupcommit.TakeOverRequest{Header: &wal.Header{DBID: 7, Label: "l"}})
		if tc.want == 0 && (err != nil || state != txn.Unknown) || tc.want != 0 && !doriserr.Is(err, tc.want) {
			t.Errorf("%v: %d, %v", tc.err, state, err)
		}
	}
}

// TestGroupWrite: a group that opened before a replica moved goes to where the
// tablets are now, with the columns that it was planned on.
func TestGroupWrite(t *testing.T) {
	planned := table(meta.DuplicateKeys, []int{0}, []int64{1})
	moved := table(meta.DuplicateKeys, []int{0}, []int64{2})
	later := table(meta.DuplicateKeys, []int{0}, []int64{3})
	later.SchemaVersion++
	for _, tc := range []struct {
		now  *meta.Table
		want int64
	}{{planned, 1}, {moved, 2}, {later, 3}} {
		w := &writer{}
		g := Groups{Sink: newSink(nil, w)}
		g.Catalog = catalogOf(t, tc.now)
		if _, err := g.Write(t.Context(), groupcommit.Txn{ID: 9}, planned, blockOf(planned, row{key(1), "a"})); err != nil {
			t.Fatal(err)
		}
		if len(w.got) != 1 || w.got[tc.want].GetSchemaVersion() != planned.SchemaVersion {
			t.Errorf("written to %v, want %d", w.got, tc.want)
		}
	}
}

// TestConvert maps rows of a WAL to the present schema by unique id.
func TestConvert(t *testing.T) {
	now := table(meta.DuplicateKeys, []int{0}, []int64{1})
	now.SchemaVersion = 5
	now.Columns = []meta.Column{
		{UniqueID: 0, Name: "id", Type: value.Type{Kind: value.BigInt}, Key: true, Nullable: true}, // was INT k
		{UniqueID: 5, Name: "s", Type: value.Type{Kind: value.Int}, Nullable: true},                // another column of an old name
		{UniqueID: 3, Name: "s2", Type: value.Type{Kind: value.VarChar, Length: 30}, Nullable: true},
		{UniqueID: 4, Name: "x", Type: value.Type{Kind: value.Int}, Default: &meta.Default{Kind: meta.DefaultLiteral, Text: "5"}, Initial: new("3")},
	}
	h := &wal.Header{TableID: 7, Columns: []value.Column{{UniqueID: 0, Name: "k", Type: value.Type{Kind: value.Int}, Nullable: true}, {UniqueID: 3, Name: "s", Type: value.Type{Kind: value.VarChar, Length: 20}, Nullable: true}}}
	old := table(meta.DuplicateKeys, []int{0}, []int64{1})
	rows := blockOf(old, row{key(1), "a"}, row{nil, "b"})
	g := Groups{Sink: &Sink{Catalog: catalogOf(t, now)}}
	tb, out, err := g.Convert(t.Context(), Txn{}, h, rows)
	if err != nil {
		t.Fatal(err)
	}
	if tb.SchemaVersion != 5 || out.Rows() != 2 || out.NumCols() != 4 {
		t.Fatalf("%+v, %d rows of %d columns", tb, out.Rows(), out.NumCols())
	}
	if out.Col(0).Int64(0) != 1 || !out.Col(0).IsNull(1) || !out.Col(1).IsNull(0) || string(out.Col(2).Raw(1)) != "b" || out.Col(3).Int64(1) != 3 {
		t.Errorf("rows %v", dump(out))
	}
	// The same schema needs no work.
	g.Catalog = catalogOf(t, old)
	if _, same, err := g.Convert(t.Context(), Txn{}, h, rows); err != nil || same != rows {
		t.Errorf("%v, %v", same, err)
	}
}

// A WAL from before a heavy change deletes the key '01', which is not the new key 1.
func TestConvertAfterARewrite(t *testing.T) {
	now := table(meta.UniqueKeys, []int{0}, []int64{1})
	now.Columns = []meta.Column{{Name: "k", Type: value.Type{Kind: value.Int}, Key: true}, {UniqueID: 1, Name: meta.DeleteSignColumn, Type: value.Type{Kind: value.TinyInt}}}
	now.SchemaVersion, now.Rewritten = 2, 2
	h := &wal.Header{TableID: now.ID, SchemaVersion: 1, Columns: now.Stored()}
	h.Columns[0].Type = value.Type{Kind: value.VarChar, Length: 9}
	rows := block.New(value.Types(h.Columns))
	for _, k := range []string{"01", "2"} {
		rows.Col(0).AppendBytes([]byte(k))
		rows.Col(1).AppendInt64(1)
		rows.EndRow()
	}
	_, out, err := Groups{Sink: &Sink{Catalog: catalogOf(t, now)}}.Convert(t.Context(), Txn{}, h, rows)
	if err != nil {
		t.Fatal(err)
	}
	if out.Rows() != 1 || out.Col(0).Int64(0) != 2 {
		t.Errorf("rows %v", dump(out))
	}
}

func dump(b *block.Block) (out [][]string) {
	for i := range b.Rows() {
		var r []string
		for c := range b.NumCols() {
			r = append(r, string(value.AppendText(nil, b.Col(c).Type(), b.Col(c).Raw(i))))
		}
		out = append(out, r)
	}
	return out
}

// silentLeader never answers.
type silentLeader struct{}

func (silentLeader) Call(ctx context.Context, _ func(context.Context, fepb.FrontendClient) error) error {
	<-ctx.Done()
	return ctx.Err()
}

// TestConvertWaits: the copy of the catalog does not know the table, and the leader does not answer.
func TestConvertWaits(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
		defer cancel()
		g := Groups{Sink: &Sink{Catalog: catalogOf(t), leader: silentLeader{}}}
		if _, _, err := g.Convert(ctx, Txn{}, &wal.Header{TableID: 7}, nil); err == nil {
			t.Error("rows of an unknown table were converted")
		}
	})
}

// tableLeader answers GroupTable, and begins in turn with each of its errors.
type tableLeader struct {
	fepb.FrontendClient
	table  *meta.Table
	begins []error
}

func (l *tableLeader) Call(ctx context.Context, f func(context.Context, fepb.FrontendClient) error) error {
	err := f(ctx, l)
	for len(l.begins) > 0 {
		err = f(ctx, l)
	}
	return err
}

func (l *tableLeader) GroupTable(context.Context, *fepb.GroupTableRequest, ...grpc.CallOption) (*fepb.GroupTableReply, error) {
	b, err := meta.EncodeTable(l.table)
	return &fepb.GroupTableReply{Table: b}, err
}

func (l *tableLeader) Begin(context.Context, *fepb.BeginRequest, ...grpc.CallOption) (_ *fepb.BeginReply, err error) {
	err, l.begins = l.begins[0], l.begins[1:]
	return nil, err
}

// A witness's copy of the catalog lacks the column that the origin's rows have.
func TestConvertDropsNoNewColumn(t *testing.T) {
	old, now := table(meta.DuplicateKeys, []int{0}, []int64{1}), table(meta.DuplicateKeys, []int{0}, []int64{1})
	old.Columns, old.ModIndex, now.ModIndex = old.Columns[:1], 8, 9
	g := Groups{Sink: &Sink{Catalog: catalogOf(t, old), leader: &tableLeader{table: now}}}
	_, out, err := g.Convert(t.Context(), Txn{TableIndex: 9}, &wal.Header{TableID: now.ID, Columns: now.Stored()}, blockOf(now, row{key(1), "a"}))
	if err != nil || out.NumCols() != 2 {
		t.Fatalf("%v, %v", out, err)
	}
}

func TestARefusedBeginTellsOfAnUnansweredOne(t *testing.T) {
	refused := doriserr.New(doriserr.Conflict, "its witness has restarted")
	for first, want := range map[doriserr.Kind]bool{doriserr.Unknown: true, doriserr.NotLeader: false} {
		g := Groups{Sink: &Sink{leader: &tableLeader{begins: []error{doriserr.New(first, "first"), refused}}}}
		_, err := g.Begin(t.Context(), groupcommit.BeginRequest{Table: &meta.Table{}, Async: true})
		if !doriserr.Is(err, doriserr.Conflict) || errors.Is(err, groupcommit.ErrUnanswered) != want {
			t.Errorf("after %v: %v", first, err)
		}
	}
}

package be

import (
	"context"
	"errors"
	"io"
	"testing"
	"testing/synctest"

	"dorisgo/be/write"
	"dorisgo/block"
	"dorisgo/meta"
	"dorisgo/meta/txn"
	"dorisgo/rpc/bepb"
	"dorisgo/rpc/schema"
)

// scriptedInsert is an FE that sends some requests and then hangs up.
type scriptedInsert struct {
	bepb.Backend_InsertServer
	ctx      context.Context
	requests []*bepb.InsertRequest
}

func (s *scriptedInsert) Context() context.Context { return s.ctx }

func (s *scriptedInsert) Send(*bepb.InsertReply) error { return nil }

func (s *scriptedInsert) Recv() (*bepb.InsertRequest, error) {
	if len(s.requests) == 0 {
		return nil, io.EOF
	}
	r := s.requests[0]
	s.requests = s.requests[1:]
	return r, nil
}

// TestInsertCommitsOnlyOnOrder: rows that reached the replicas stay invisible unless the
// query ends well and the FE orders the commit.
func TestInsertCommitsOnlyOnOrder(t *testing.T) {
	const blocks = 5
	for _, tc := range []struct {
		name  string
		query error
		order []*bepb.InsertRequest
		state txn.State
		rows  int
	}{
		{"committed", nil, []*bepb.InsertRequest{{Commit: true}}, txn.Visible, blocks},
		{"the query fails late", errors.New("overflow"), []*bepb.InsertRequest{{Commit: true}}, txn.Aborted, 0},
		{"the frontend declines", nil, []*bepb.InsertRequest{{}}, txn.Aborted, 0},
		{"the frontend is gone", nil, nil, txn.Aborted, 0},
	} {
		t.Run(tc.name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				f, n := oneNode(t, "c")
				defer f.close()
				defer kill(n)
				var table *meta.Table
				f.View(func(s *meta.State) { table = s.Tables(0)[0] })
				in := write.NewInserter(n.loads, rowByRow(table, blocks, tc.query), 1)
				job := &bepb.InsertJob{Query: &bepb.QueryRequest{}, Zone: "UTC", Load: &bepb.LoadItem{
					RequestId: []byte("0123456789abcdef"), TableId: table.ID, SchemaVersion: table.SchemaVersion, Label: "l", TimeoutMs: 60_000,
				}}
				err := in.Insert(&scriptedInsert{ctx: t.Context(), requests: append([]*bepb.InsertRequest{{Job: job}}, tc.order...)})
				if (err == nil) != (tc.state == txn.Visible) {
					t.Errorf("error %v", err)
				}
				f.View(func(s *meta.State) {
					if got := s.TxnByLabel(table.DBID, "l").State; got != tc.state {
						t.Errorf("the transaction is %s, want %s", got, tc.state)
					}
				})
				if got, err := readAll(t.Context(), f, n); err != nil || len(got) != tc.rows {
					t.Errorf("rows %v, %v; want %d", got, err, tc.rows)
				}
			})
		})
	}
}

// rowByRow is a query that sends n blocks of one row and ends with end.
func rowByRow(t *meta.Table, n int, end error) write.QueryFunc {
	return func(_ context.Context, _ *bepb.QueryRequest, send func(*bepb.QueryChunk) error) error {
		err := send(&bepb.QueryChunk{Columns: schema.ToPB(t.Stored())})
		b := block.New(t.Types())
		for i := range b.NumCols() {
			err = errors.Join(err, b.Col(i).AppendText([]byte("1"), &block.ConvertOptions{}))
		}
		b.EndRow()
		for ; n > 0 && err == nil; n-- {
			err = send(&bepb.QueryChunk{Block: block.AppendEncoded(nil, b)})
		}
		return errors.Join(err, end)
	}
}

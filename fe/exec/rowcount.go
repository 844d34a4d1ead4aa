package exec

import (
	"context"

	"dorisgo/block"
	"dorisgo/doriserr"
	"dorisgo/meta"
	"dorisgo/query/plan"
	"dorisgo/rpc/bepb"
	"dorisgo/sql/translate"
)

// RowCount counts a table's visible rows.
func (s *Server) RowCount(ctx context.Context, db, table string) (int64, error) {
	if err := s.Node.CatchUp(ctx, false); err != nil {
		return 0, err
	}
	_, t, err := s.table(db, table)
	if err != nil {
		return 0, err
	}
	tr, err := translate.Select("SELECT count(*) FROM t", &translate.Env{Catalog: only{t}, DB: db})
	if err != nil {
		return 0, err
	}
	var c counter
	if err := s.read(ctx, &reading{Query: plan.Query{ID: queryID([16]byte{}), Statement: tr}}, &c); err != nil {
		return 0, err
	}
	if c.rows != 1 {
		return 0, doriserr.New(doriserr.Internal, "a count gave %d rows", c.rows)
	}
	return c.count, nil
}

// only is a catalog of one table, whose name does not matter.
type only struct{ t *meta.Table }

// Table implements translate.Catalog.
func (o only) Table(string, string) (*meta.Table, bool) { return o.t, true }

// counter takes the result of a count.
type counter struct {
	rows  int
	count int64
}

func (c *counter) columns(*bepb.QueryChunk) error { return nil }

func (c *counter) block(b *block.Block) error {
	c.rows += b.Rows()
	if b.Rows() > 0 {
		c.count = b.Col(0).Int64(0)
	}
	return nil
}

func (c *counter) end() error { return nil }

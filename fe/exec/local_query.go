package exec

import (
	"context"
	"errors"
	"fmt"
	"io"
	"sync"

	"dorisgo/block"
	"dorisgo/doriserr"
	"dorisgo/fe/dispatch"
	"dorisgo/fe/mysql"
	"dorisgo/fe/show"
	"dorisgo/meta"
	"dorisgo/query/duck"
	"dorisgo/sql/translate"
	"dorisgo/value"
)

// The frontend itself runs queries over information_schema, so that they need no backend.

// maxSchemaResult bounds the bytes of a result. The whole result is buffered, so that a slow client holds no slot of the engine.
const maxSchemaResult = 64 << 20

// localEngine is a small engine that opens at its first query.
type localEngine struct {
	mu     sync.Mutex
	db     *duck.DB
	closed bool
}

func (e *localEngine) open(s *Server) (*duck.DB, error) {
	e.mu.Lock()
	defer e.mu.Unlock()
	if e.closed {
		return nil, doriserr.New(doriserr.Stopping, "the frontend is stopping")
	}
	if e.db == nil {
		db, err := duck.Open(duck.Options{MemoryLimitBytes: 256 << 20, Threads: 1, MaxConcurrent: 4, Logger: s.Logger})
		if err != nil {
			return nil, fmt.Errorf("cannot open the frontend's engine: %w", err)
		}
		e.db = db
	}
	return e.db, nil
}

func (e *localEngine) close() error {
	e.mu.Lock()
	defer e.mu.Unlock()
	e.closed = true
	if e.db == nil {
		return nil
	}
	return e.db.Close()
}

// localQuery returns a query for a localEngine that has the result columns of tr.
func localQuery(sql string, tr *translate.Translated) *duck.Query {
	q := &duck.Query{SQL: sql}
	for _, c := range tr.Columns {
		q.Types = append(q.Types, c.Type)
	}
	return q
}

// countSchemaTables counts the tables of information_schema in a query.
func countSchemaTables(tr *translate.Translated) (n int) {
	for _, t := range tr.Tables {
		if show.SchemaTable(t.DB, t.Table.Name) != nil {
			n++
		}
	}
	return n
}

// schemaBlocks encodes the rows of a query's tables of information_schema, by their index, for backends, which have none.
func (rd *reader) schemaBlocks(ctx context.Context, tr *translate.Translated, memory *mysql.Share) (map[int][][]byte, error) {
	if countSchemaTables(tr) == 0 {
		return nil, nil
	}
	out, schema := map[int][][]byte{}, rd.srv.Show.Schema(rd.user)
	for i := range tr.Tables {
		if show.SchemaTable(tr.Tables[i].DB, tr.Tables[i].Table.Name) == nil {
			continue
		}
		_, rows := schema.Rows(ctx, &tr.Tables[i])
		out[i] = [][]byte{}
		for b, err := range rows {
			if err != nil {
				return nil, err
			}
			p := block.AppendEncoded(nil, b)
			if err := takeForSchema(memory, len(p)); err != nil {
				return nil, err
			}
			out[i] = append(out[i], p)
		}
	}
	return out, nil
}

// takeForSchema takes n bytes for rows of information_schema.
func takeForSchema(s *mysql.Share, n int) error {
	if s.Taken()+n > maxSchemaResult {
		return doriserr.New(doriserr.ExceededLimit, "the result has more than %d MB: ask for fewer rows or columns of %s", maxSchemaResult>>20, meta.InformationSchema)
	}
	return s.Take(n)
}

// querySchema runs a query over tables of information_schema alone.
func (rd *reader) querySchema(ctx context.Context, tr *translate.Translated, out dispatch.Sink) error {
	engine, err := rd.srv.schema.open(rd.srv)
	if err != nil {
		return err
	}
	q := localQuery(tr.SQL, tr)
	schema := rd.srv.Show.Schema(rd.user)
	for _, ref := range tr.Tables {
		columns, rows := schema.Rows(ctx, &ref)
		q.Tables = append(q.Tables, duck.TableInput{Name: ref.Name, Columns: columns, Rows: rows})
	}
	memory := &mysql.Share{Budget: rd.budget}
	defer memory.Release()
	columns, blocks, err := collect(rd.asUser(ctx), engine, q, memory)
	if err != nil {
		return err
	}
	if err := out.Columns(columns); err != nil {
		return err
	}
	for _, b := range blocks {
		if err := out.Block(b); err != nil {
			return err
		}
	}
	return nil
}

// collect computes a whole result over information_schema.
func collect(ctx context.Context, engine *duck.DB, q *duck.Query, memory *mysql.Share) ([]value.Column, []*block.Block, error) {
	rows, err := engine.Query(ctx, q)
	if err != nil {
		return nil, nil, err
	}
	defer rows.Close()
	var blocks []*block.Block
	for {
		b, err := rows.Next(ctx)
		if errors.Is(err, io.EOF) {
			return rows.Columns(), blocks, nil
		}
		if err != nil {
			return nil, nil, err
		}
		if err := takeForSchema(memory, b.MemSize()); err != nil {
			return nil, nil, err
		}
		blocks = append(blocks, b)
	}
}

package exec

import (
	"context"
	"fmt"

	"dorisgo/block"
	"dorisgo/doriserr"
	"dorisgo/load/parquet"
	"dorisgo/query/duck"
	"dorisgo/value"
)

// ParquetReads is how many Parquet bodies are read at a time, besides the spare slot for another user. The engine of loads
// needs more slots than that: a load that reads a file may wait for expressions.
const ParquetReads = 4

// OpenParquet opens a Parquet file of a load, in one of the engine's directories.
// ctx is the load's.
func (e *Expressions) OpenParquet(ctx context.Context, path string) (parquet.File, error) {
	db, err := e.engine()
	if err != nil {
		return nil, err
	}
	waiting, cancel := context.WithCancelCause(ctx)
	defer cancel(nil)
	defer context.AfterFunc(e.lifetime, func() { cancel(stopping()) })()
	leave, err := e.reads.Enter(waiting)
	if err != nil {
		return nil, fmt.Errorf("the load waited for other Parquet loads: %w", err)
	}
	f, err := db.OpenForeign(ctx, path, "the body")
	if err != nil {
		leave()
		return nil, err
	}
	return &parquetFile{leave: leave, ctx: ctx, f: f}, nil
}

// parquetFile is used by one load alone, whose context it carries.
type parquetFile struct {
	leave func()
	ctx   context.Context //nolint:containedctx // it lives as long as its load
	f     *duck.ForeignFile
}

func (p *parquetFile) Columns() []string { return p.f.Columns() }

func (p *parquetFile) FirstCut(column int) (string, error) {
	text, err := p.f.FirstCut(p.ctx, column)
	return text, advised(err)
}

func (p *parquetFile) Kind(column int) value.Kind { return p.f.ScalarKind(column) }

func (p *parquetFile) Read(columns []int, wanted []value.Type) (parquet.Rows, error) {
	rows, err := p.f.ReadValues(p.ctx, columns, wanted)
	if err != nil {
		return nil, advised(err)
	}
	return parquetRows{p.ctx, rows}, nil
}

func (p *parquetFile) Close() error {
	p.leave()
	return nil
}

type parquetRows struct {
	ctx  context.Context //nolint:containedctx // it lives as long as its load
	rows *duck.ForeignRows
}

func (r parquetRows) Next() (*block.Block, error) {
	b, err := r.rows.Next(r.ctx)
	return b, advised(err)
}

func (r parquetRows) Close() error { return r.rows.Close() }

// advised says what to do about a body that does not fit into memory.
func advised(err error) error {
	if !doriserr.Is(err, doriserr.ExceededLimit) {
		return err
	}
	return doriserr.Wrap(doriserr.ExceededLimit, err, "cannot read the Parquet body: write it with smaller row groups, or raise load_memory_limit and mem_limit")
}

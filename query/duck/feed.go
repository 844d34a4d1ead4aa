package duck

/*
#include <stdlib.h>

void dorisgo_feed_bind(void *);
void dorisgo_feed_init(void *);
void dorisgo_feed(void *, void *);
*/
import "C"

import (
	"context"
	"errors"
	"fmt"
	"runtime"
	"sync"
	"sync/atomic"
	"unsafe"

	"github.com/duckdb/duckdb-go/v2/mapping"

	"dorisgo/block"
	"dorisgo/block/extsort"
	"dorisgo/value"
)

// feed gives rows to one COPY statement, as the table function feed(number). Unlike a scan of
// a table it cuts chunks by bytes, and DuckDB ends a row group only with a chunk.
type feed struct {
	cols []value.Column
	most int

	// mu orders the calls, which come one after the other from any thread of the engine.
	mu   sync.Mutex
	next extsort.Source
	// rows are given from row at on. pins hold the texts of the last chunk.
	rows *block.Block
	at   int
	pins runtime.Pinner
	err  error
}

// feeds are those of running statements, by number.
var (
	feeds    sync.Map
	lastFeed atomic.Uint64
)

// copyRows writes the rows of s to a Parquet file. query selects from "rows", which has cols,
// and options are further ones of COPY.
func (c *conn) copyRows(ctx context.Context, s *extsort.Sorter, pieceBytes int, cols []value.Column, query, path, options string) error {
	next, err := s.Rows()
	if err != nil {
		return err
	}
	f, number := &feed{cols: cols, most: pieceBytes, next: next}, lastFeed.Add(1)
	feeds.Store(number, f)
	defer feeds.Delete(number)
	// DuckDB limits row groups by bytes only if it need not keep the order. It does all the
	// same, since a feed is read by one task.
	err = c.exec(ctx, fmt.Sprintf(`SET SESSION preserve_insertion_order=false; COPY (WITH "rows" AS (FROM feed(%d::UBIGINT)) %s) TO %s `+
		"(FORMAT parquet, USE_TMP_FILE false, ROW_GROUP_SIZE_BYTES %d, %s)", number, query, quoteString(path), pieceBytes, options))
	f.mu.Lock()
	defer f.mu.Unlock()
	f.pins.Unpin()
	if f.err != nil {
		return f.err
	}
	return err
}

func registerFeed(c *conn) error {
	f, number := mapping.CreateTableFunction(), mapping.CreateLogicalType(mapping.TypeUBigInt)
	defer mapping.DestroyTableFunction(&f)
	defer mapping.DestroyLogicalType(&number)
	mapping.TableFunctionSetName(f, "feed")
	mapping.TableFunctionAddParameter(f, number)
	mapping.TableFunctionSetBind(f, C.dorisgo_feed_bind)
	mapping.TableFunctionSetInit(f, C.dorisgo_feed_init)
	mapping.TableFunctionSetFunction(f, C.dorisgo_feed)
	if mapping.RegisterTableFunction(c.raw, f) == mapping.StateError {
		return errors.New("duck: cannot register function feed")
	}
	return nil
}

//export dorisgo_feed_bind
func dorisgo_feed_bind(info unsafe.Pointer) {
	bind := mapping.BindInfo{Ptr: info}
	arg := mapping.BindGetParameter(bind, 0)
	defer mapping.DestroyValue(&arg)
	number := (*uint64)(C.malloc(8))
	*number = mapping.GetUInt64(arg)
	mapping.BindSetBindData(bind, unsafe.Pointer(number), C.free)
	f, ok := feeds.Load(*number)
	if !ok {
		mapping.BindSetError(bind, "there is no such feed")
		return
	}
	for _, col := range f.(*feed).cols {
		t := logicalType(col.Type)
		mapping.BindAddResultColumn(bind, col.Name, t)
		mapping.DestroyLogicalType(&t)
	}
}

//export dorisgo_feed_init
func dorisgo_feed_init(info unsafe.Pointer) {
	mapping.InitSetMaxThreads(mapping.InitInfo{Ptr: info}, 1)
}

//export dorisgo_feed
func dorisgo_feed(info, output unsafe.Pointer) {
	call := mapping.FunctionInfo{Ptr: info}
	found, ok := feeds.Load(*(*uint64)(mapping.FunctionGetBindData(call)))
	if !ok {
		mapping.FunctionSetError(call, "the feed has ended")
		return
	}
	f := found.(*feed)
	f.mu.Lock()
	defer f.mu.Unlock()
	if f.err = f.fill(mapping.DataChunk{Ptr: output}); f.err != nil {
		mapping.FunctionSetError(call, "the feed has failed")
	}
}

// fill leaves the chunk empty at the end.
func (f *feed) fill(chunk mapping.DataChunk) (err error) {
	defer func() {
		if p := recover(); p != nil { // it must not pass DuckDB's frames
			err = fmt.Errorf("BUG: reading rows for a file panicked: %v", p)
		}
	}()
	f.pins.Unpin()
	if f.rows == nil || f.at == f.rows.Rows() {
		if f.rows, err = f.next(); f.rows == nil {
			return err
		}
		f.at = 0
	}
	width := extsort.RowWidths(f.rows)
	n := extsort.Fitting(min(f.rows.Rows()-f.at, vectorSize), f.most, func(i int) int { return width(f.at + i) })
	fillChunk(chunk, &f.pins, f.rows, f.at, f.at+n)
	f.at += n
	return nil
}

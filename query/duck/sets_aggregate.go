package duck

/*
#include <stdint.h>
#include <stdlib.h>

void *duckdb_create_aggregate_function();
void duckdb_destroy_aggregate_function(void **function);
void duckdb_aggregate_function_set_name(void *function, const char *name);
void duckdb_aggregate_function_add_parameter(void *function, void *type);
void duckdb_aggregate_function_set_return_type(void *function, void *type);
void duckdb_aggregate_function_set_functions(void *function, void *size, void *init, void *update, void *combine, void *finalize);
void duckdb_aggregate_function_set_destructor(void *function, void *destroy);
void duckdb_aggregate_function_set_extra_info(void *function, void *extra, void *destroy);
void *duckdb_aggregate_function_get_extra_info(void *info);
void duckdb_aggregate_function_set_error(void *info, const char *text);
int duckdb_register_aggregate_function(void *connection, void *function);

void dorisgo_release(void *);
uint64_t dorisgo_set_size(void *);
void dorisgo_set_init(void *, void *);
void dorisgo_set_update(void *, void *, void *);
void dorisgo_set_combine(void *, void *, void *, uint64_t);
void dorisgo_set_finalize(void *, void *, void *, uint64_t, uint64_t);
void dorisgo_set_destroy(void *, uint64_t);
*/
import "C"

import (
	"errors"
	"fmt"
	"runtime/cgo"
	"sync"
	"sync/atomic"
	"unsafe"

	"github.com/duckdb/duckdb-go/v2/mapping"

	"dorisgo/value/sets"
)

// setAggregate makes one set of many. It ignores NULL, and returns NULL if there is nothing else.
// In a window it needs DISTINCT: otherwise DuckDB may pass one state where its C interface promises one for each row.
type setAggregate struct {
	name  string
	start func() sets.Accumulator
	// idempotent says that a repeated value changes nothing.
	idempotent bool
	// limit is that of setBytes in the instance, or 0.
	limit int64
}

var setAggregates = []setAggregate{
	{name: "bitmap_union", start: func() sets.Accumulator { return new(sets.Bitmap) }, idempotent: true},
	{name: "hll_union", start: func() sets.Accumulator { return new(sets.HLL) }, idempotent: true},
	{name: "bitmap_intersect", start: func() sets.Accumulator { return &sets.Reduction{Op: sets.And} }, idempotent: true},
	{name: "group_bitmap_xor", start: func() sets.Accumulator { return &sets.Reduction{Op: sets.Xor} }},
}

// setBytes is the memory of all setStates, which DuckDB can neither count nor spill.
var setBytes atomic.Int64

const noMemoryForSets = "the BITMAP and HLL values of its groups do not fit: select fewer groups at a time"

// setState is the set of one group. DuckDB holds its cgo.Handle, which is 0 before the first value.
type setState struct {
	// mu serializes appendState, since the threads of a window share finished states.
	mu  sync.Mutex
	set sets.Accumulator
	// bytes is the state's part of setBytes.
	bytes int64
}

// CanFold reports whether a relation may get more Runs, with so many bytes. Beyond that, its unions might not fit into memory.
func (db *DB) CanFold(in *TableInput, bytes int64) bool {
	const share = 32 // a small set takes many times its stored size
	return !in.unites() || in.runBytes()+bytes <= db.opts.MemoryLimitBytes/share
}

func registerSetAggregate(c *conn, a setAggregate) error {
	f, name := C.duckdb_create_aggregate_function(), C.CString(a.name)
	defer C.duckdb_destroy_aggregate_function(&f)
	defer C.free(unsafe.Pointer(name))
	text := mapping.CreateLogicalType(mapping.TypeVarchar)
	defer mapping.DestroyLogicalType(&text)
	a.limit = c.in.memory / 2
	C.duckdb_aggregate_function_set_extra_info(f, hold(&a), C.dorisgo_release)
	C.duckdb_aggregate_function_set_name(f, name)
	C.duckdb_aggregate_function_add_parameter(f, text.Ptr)
	C.duckdb_aggregate_function_set_return_type(f, text.Ptr)
	C.duckdb_aggregate_function_set_functions(f, C.dorisgo_set_size, C.dorisgo_set_init, C.dorisgo_set_update, C.dorisgo_set_combine, C.dorisgo_set_finalize)
	C.duckdb_aggregate_function_set_destructor(f, C.dorisgo_set_destroy)
	if C.duckdb_register_aggregate_function(c.raw.Ptr, f) != 0 {
		return fmt.Errorf("duck: cannot register function %s", a.name)
	}
	return nil
}

func aggregateOf(info unsafe.Pointer) *setAggregate {
	return held(C.duckdb_aggregate_function_get_extra_info(info)).(*setAggregate)
}

func handleAt(states unsafe.Pointer, i int) *cgo.Handle { return *at[*cgo.Handle](states, i) }

// appendState appends nothing for a state without a value.
func appendState(dst []byte, h *cgo.Handle) []byte {
	if *h == 0 {
		return dst
	}
	s := h.Value().(*setState)
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.set.AppendTo(dst)
}

// addToStates adds the text of each row to the row's state. An empty text stands for NULL.
func addToStates(info, states unsafe.Pointer, rows int, textOf func(row int) []byte) {
	f := aggregateOf(info)
	for i := range rows {
		if err := f.add(handleAt(states, i), textOf(i)); err != nil {
			failAggregate(info, err.Error())
			return
		}
	}
}

func (f *setAggregate) add(h *cgo.Handle, text []byte) error {
	if len(text) == 0 {
		return nil
	}
	if *h == 0 {
		*h = cgo.NewHandle(&setState{set: f.start()})
	}
	s := h.Value().(*setState)
	if err := s.set.Add(text); err != nil {
		return fmt.Errorf("%s cannot read a value: %w", f.name, err)
	}
	const overhead = 200 // of the state and its handle
	growth := int64(s.set.Bytes()) + overhead - s.bytes
	if growth == 0 {
		return nil
	}
	s.bytes += growth
	total := setBytes.Add(growth)
	if f.limit > 0 && total > f.limit {
		return errors.New(noMemoryForSets)
	}
	return nil
}

func failAggregate(info unsafe.Pointer, message string) {
	text := C.CString(message)
	defer C.free(unsafe.Pointer(text))
	C.duckdb_aggregate_function_set_error(info, text)
}

//export dorisgo_set_size
func dorisgo_set_size(_ unsafe.Pointer) C.uint64_t { return C.uint64_t(unsafe.Sizeof(cgo.Handle(0))) }

//export dorisgo_set_init
func dorisgo_set_init(_, state unsafe.Pointer) { *(*cgo.Handle)(state) = 0 }

//export dorisgo_set_update
func dorisgo_set_update(info, input, states unsafe.Pointer) {
	chunk := mapping.DataChunk{Ptr: input}
	texts := vectorOf(chunk, 0)
	type addition struct {
		state *cgo.Handle
		text  textAddress
	}
	added := map[addition]bool{}
	idempotent := aggregateOf(info).idempotent
	addToStates(info, states, int(mapping.DataChunkGetSize(chunk)), func(row int) []byte {
		if texts.null(row) {
			return nil
		}
		text := bytesAt(texts.data, row)
		if idempotent && len(text) >= longSet {
			a := addition{handleAt(states, row), addressOf(text)}
			if added[a] {
				return nil
			}
			added[a] = true
		}
		return text
	})
}

//export dorisgo_set_combine
func dorisgo_set_combine(info, sources, targets unsafe.Pointer, count C.uint64_t) {
	var text []byte
	addToStates(info, targets, int(count), func(row int) []byte {
		text = appendState(text[:0], handleAt(sources, row))
		return text
	})
}

//export dorisgo_set_finalize
func dorisgo_set_finalize(info, states, result unsafe.Pointer, count, offset C.uint64_t) {
	out := writable(mapping.Vector{Ptr: result})
	var text []byte
	for i := range int(count) {
		row := int(offset) + i
		text = appendState(text[:0], handleAt(states, i))
		if len(text) == 0 {
			out.setNull(row)
			continue
		}
		if ok := assign(mapping.Vector{Ptr: result}, row, unsafe.String(&text[0], len(text))); !ok {
			failAggregate(info, noMemory)
			return
		}
	}
}

//export dorisgo_set_destroy
func dorisgo_set_destroy(states unsafe.Pointer, count C.uint64_t) {
	for i := range int(count) {
		if h := handleAt(states, i); *h != 0 {
			setBytes.Add(-h.Value().(*setState).bytes)
			h.Delete()
			*h = 0
		}
	}
}

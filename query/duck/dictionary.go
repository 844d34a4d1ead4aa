package duck

/*
#include <stdbool.h>
#include <stdint.h>

void *dorisgo_new_dictionary(void *type, uint64_t size);
void dorisgo_free_dictionary(void *shared);
void *dorisgo_dictionary_values(void *shared);
bool dorisgo_set_codes(void *vector, void *shared, const int32_t *codes, uint64_t count);
*/
import "C"

import (
	"context"
	"runtime"
	"unsafe"

	"github.com/duckdb/duckdb-go/v2/mapping"

	"dorisgo/block"
)

// CodedReader is a UnitReader whose columns may have dictionaries, by which the engine groups faster.
type CodedReader interface {
	UnitReader
	// ReadCoded is Read, except for each column i whose codes[i] is not empty. That column has only a
	// dictionary, and codes[i] has each row's place in it.
	ReadCoded(ctx context.Context, unit int) (b *block.Block, codes [][]int32, err error)
}

// dictionaries are the engine's copies of those of a unit, which all its chunks share.
type dictionaries map[*block.Column]unsafe.Pointer

func (d dictionaries) free() {
	for _, shared := range d {
		C.dorisgo_free_dictionary(shared)
	}
	clear(d)
}

var errNoMemory = &engineError{"Out of Memory Error: " + noMemory}

// fill gives a vector the values that some codes name. pins must last as long as the unit.
func (d dictionaries) fill(vec mapping.Vector, pins *runtime.Pinner, values *block.Column, codes []int32) error {
	if d[values] == nil {
		t := mapping.VectorGetColumnType(vec)
		defer mapping.DestroyLogicalType(&t)
		d[values] = C.dorisgo_new_dictionary(t.Ptr, C.uint64_t(values.Len()))
		if d[values] == nil {
			return errNoMemory
		}
		fillVector(mapping.Vector{Ptr: C.dorisgo_dictionary_values(d[values])}, pins, values, 0, values.Len())
	}
	if done := C.dorisgo_set_codes(vec.Ptr, d[values], (*C.int32_t)(&codes[0]), C.uint64_t(len(codes))); !done {
		return errNoMemory
	}
	return nil
}

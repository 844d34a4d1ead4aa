package duck

/*
#include <stdbool.h>
#include <stdint.h>

bool dorisgo_set_codes(void *vector, uint64_t values, const int32_t *codes, uint64_t count);
*/
import "C"

import (
	"context"
	"fmt"
	"runtime"

	"github.com/duckdb/duckdb-go/v2/mapping"

	"dorisgo/block"
)

// CodedReader is a UnitReader whose columns may have small dictionaries, by which the engine groups faster.
type CodedReader interface {
	UnitReader
	// ReadCoded is Read, except for each column i whose codes[i] is not empty. That column has only a
	// dictionary of at most 2,048 values, and codes[i] has each row's place in it.
	ReadCoded(ctx context.Context, unit int) (b *block.Block, codes [][]int32, err error)
}

// fillCoded gives a vector the values of a dictionary that some codes name.
func fillCoded(vec mapping.Vector, pins *runtime.Pinner, dictionary *block.Column, codes []int32) error {
	if dictionary.Len() > vectorSize {
		return fmt.Errorf("BUG: a dictionary of %d values does not fit into a vector", dictionary.Len())
	}
	fillVector(vec, pins, dictionary, 0, dictionary.Len())
	if done := C.dorisgo_set_codes(vec.Ptr, C.uint64_t(dictionary.Len()), (*C.int32_t)(&codes[0]), C.uint64_t(len(codes))); !done {
		return &engineError{"Out of Memory Error: " + noMemory}
	}
	return nil
}

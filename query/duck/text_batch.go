package duck

/*
#include <stdbool.h>
#include <stdint.h>

bool dorisgo_assign_all(void *vector, const char *texts, const uint32_t *places, uint64_t count);
*/
import "C"

import (
	"sync"
	"unsafe"

	"github.com/duckdb/duckdb-go/v2/mapping"
)

// maxBatchedBytes is the size of a text up to which a copy costs less than a call into C.
const maxBatchedBytes = 256

// textBatch collects the short texts of a vector, so that one call assigns them all.
type textBatch struct {
	texts []byte
	// places has the row and the size of each text.
	places []C.uint32_t
	// failed says that the engine had no memory for a long text.
	failed bool
}

var textBatches = sync.Pool{New: func() any { return &textBatch{texts: make([]byte, 0, maxBatchedBytes)} }}

func (b *textBatch) reset() { *b = textBatch{texts: b.texts[:0], places: b.places[:0]} }

func (b *textBatch) add(v mapping.Vector, row int, text []byte) {
	if len(text) > maxBatchedBytes {
		b.failed = !assign(v, row, unsafe.String(&text[0], len(text)))
		return
	}
	b.texts = append(b.texts, text...)
	b.places = append(b.places, C.uint32_t(row), C.uint32_t(len(text)))
}

// flush reports whether there was memory for all texts.
func (b *textBatch) flush(v mapping.Vector) bool {
	texts := (*C.char)(unsafe.Pointer(unsafe.SliceData(b.texts)))
	assigned := C.dorisgo_assign_all(v.Ptr, texts, unsafe.SliceData(b.places), C.uint64_t(len(b.places)/2))
	return bool(assigned) && !b.failed
}

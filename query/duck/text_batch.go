package duck

/*
#include <stdbool.h>
#include <stdint.h>

bool dorisgo_assign_all(void *vector, const char *texts, const uint32_t *places, uint64_t count);
bool dorisgo_resize_list(void *vector, uint64_t size);
*/
import "C"

import (
	"encoding/binary"
	"sync"
	"unicode/utf8"
	"unsafe"

	"github.com/duckdb/duckdb-go/v2/mapping"
)

// maxBatchedBytes is the size of a text up to which a copy costs less than a call into C.
const maxBatchedBytes = 256

// textBatch collects the short texts of a vector, so that one call assigns them all.
type textBatch struct {
	vector mapping.Vector
	data   unsafe.Pointer
	texts  []byte
	// places has the row and the size of each text.
	places []C.uint32_t
	// failed says that the engine had no memory for a long text or a list.
	failed bool
}

var textBatches = sync.Pool{New: func() any { return &textBatch{texts: make([]byte, 0, maxBatchedBytes)} }}

func newTextBatch(v mapping.Vector) *textBatch {
	b := textBatches.Get().(*textBatch)
	*b = textBatch{vector: v, data: mapping.VectorGetData(v), texts: b.texts[:0], places: b.places[:0]}
	return b
}

func (b *textBatch) add(row int, text []byte) {
	switch {
	case len(text) <= stringInline && inline(at[[stringWidth]byte](b.data, row), text):
	case len(text) > maxBatchedBytes:
		b.failed = b.failed || !assign(b.vector, row, unsafe.String(&text[0], len(text)))
	default:
		b.texts = append(b.texts, text...)
		b.places = append(b.places, C.uint32_t(row), C.uint32_t(len(text)))
	}
}

// inline writes a short text into the vector itself, and reports whether it is ASCII. The engine must check any other.
func inline(slot *[stringWidth]byte, text []byte) (ascii bool) {
	*slot = [stringWidth]byte{}
	binary.LittleEndian.PutUint32(slot[:], uint32(len(text)))
	var all byte
	for i, c := range text {
		slot[stringWidth-stringInline+i] = c
		all |= c
	}
	return all < utf8.RuneSelf
}

// resize is for a batch of the members of lists. It first assigns those that wait, which keeps the batch small.
func (b *textBatch) resize(lists mapping.Vector, members int) {
	b.flush()
	b.failed = b.failed || !bool(C.dorisgo_resize_list(lists.Ptr, C.uint64_t(members)))
	b.vector = mapping.ListVectorGetChild(lists)
	b.data = mapping.VectorGetData(b.vector)
}

func (b *textBatch) flush() {
	texts := (*C.char)(unsafe.Pointer(unsafe.SliceData(b.texts)))
	b.failed = b.failed || !bool(C.dorisgo_assign_all(b.vector.Ptr, texts, unsafe.SliceData(b.places), C.uint64_t(len(b.places)/2)))
	b.texts = b.texts[:0]
	b.places = b.places[:0]
}

// finish gives the batch back, and fails the function if there was no memory for all texts.
func (b *textBatch) finish(c call) {
	b.flush()
	if b.failed {
		c.fail(noMemory)
	}
	textBatches.Put(b)
}

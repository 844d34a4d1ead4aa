package duck

/*
#cgo LDFLAGS: -Wl,--wrap=open -Wl,--wrap=pread -Wl,--wrap=close
#include <stdlib.h>
#include "reads_linux.h"
*/
import "C"

import (
	"context"
	"unsafe"

	"dorisgo/internal/filesum"
)

// This does not compile if C has another size of blocks.
var _ [filesum.BlockBytes]struct{} = [C.DUCK_BLOCK]struct{}{}

// watch has each of DuckDB's reads of a file checked, until stop.
type watch struct {
	file   *C.struct_watched
	before C.int
	trace  trace
}

func startWatch(ctx context.Context, f *File) (watch, error) {
	sums, err := f.Source.Sums(ctx)
	if err != nil {
		return watch{}, err
	}
	path := C.CString(f.Path)
	defer C.free(unsafe.Pointer(path))
	file := C.duck_watch(path, C.int64_t(sums.Size), unsafe.Pointer(unsafe.SliceData(sums.Blocks)), C.size_t(len(sums.Blocks)))
	if file == nil {
		return watch{}, errNoMemory
	}
	var ranges []C.int64_t
	for _, e := range f.trace.extents {
		ranges = append(ranges, C.int64_t(e.From), C.int64_t(e.To))
	}
	traced := C.duck_trace(file, unsafe.SliceData(ranges), C.size_t(len(f.trace.extents)))
	if traced == 0 {
		C.duck_unwatch(file)
		return watch{}, errNoMemory
	}
	return watch{file, C.duck_failures(file), f.trace}, nil
}

// failed reports whether a read has met damage.
func (w watch) failed() bool { return C.duck_failures(w.file) != w.before }

func (w watch) stop() {
	for i, e := range w.trace.extents {
		if C.duck_was_read(w.file, C.size_t(i)) != 0 {
			w.trace.note(e)
		}
	}
	C.duck_unwatch(w.file)
}

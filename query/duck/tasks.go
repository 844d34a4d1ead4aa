package duck

/*
#include <unistd.h>

void *dorisgo_submit(void *connection, const char *sql, size_t size);
*/
import "C"

import (
	"context"
	"unsafe"

	bindings "github.com/duckdb/duckdb-go-bindings"
	"github.com/duckdb/duckdb-go/v2/mapping"
)

// submit plans a statement, whose error runTasks reports. The result is nil if there was no memory.
func submit(c mapping.Connection, sql string) mapping.PendingResult {
	return mapping.PendingResult{Ptr: C.dorisgo_submit(c.Ptr, (*C.char)(unsafe.Pointer(unsafe.StringData(sql))), C.size_t(len(sql)))}
}

// runTasks works on a statement until its first rows are ready. When other threads have
// all the tasks it sleeps, where DuckDB's own loop would spin.
func runTasks(ctx context.Context, pending mapping.PendingResult, t *turn) error {
	defer t.end()
	const shortest, longest = 20, 1000 // microseconds; time.Sleep is too coarse
	for pause := shortest; ; {
		t.await(ctx)
		switch bindings.PendingExecuteTask(pending) {
		case bindings.PendingStateResultReady:
			return nil
		case bindings.PendingStateError:
			return &engineError{mapping.PendingError(pending)}
		case bindings.PendingStateNoTasksAvailable:
			t.end()
			C.usleep(C.useconds_t(pause))
			pause = min(2*pause, longest)
		default:
			pause = shortest
		}
	}
}

package duck

/*
#include <stdint.h>
void duck_cap(int64_t bytes);
int duck_cap_allocators(void *client);
void duck_pass_cap(int more);
void duck_raise_cap(int more);
void duck_release(void);
*/
import "C"

import (
	"errors"
	"runtime"

	"github.com/duckdb/duckdb-go/v2/mapping"
)

// CapProcess sets how much memory this process may have, all of it: Go's, each
// instance's and what functions make of texts, which no instance counts. An
// allocation of DuckDB's that would go beyond fails its query. 0 is no limit.
func CapProcess(bytes int64) { C.duck_cap(C.int64_t(bytes)) }

// capAllocators puts the connection's instance under CapProcess.
func (c *conn) capAllocators() error {
	var client mapping.ClientContext
	mapping.ConnectionGetClientContext(c.raw, &client)
	defer mapping.DestroyClientContext(&client)
	if C.duck_cap_allocators(client.Ptr) == 0 {
		return errors.New("BUG: DuckDB's allocator has another layout than cap_linux.c expects")
	}
	return nil
}

// ReleaseMemory gives the pages that DuckDB and C have freed back to the system.
func ReleaseMemory() { C.duck_release() }

// passCap exempts the calls of this goroutine from CapProcess, until it calls done.
func passCap() (done func()) {
	runtime.LockOSThread()
	C.duck_pass_cap(1)
	return func() {
		C.duck_pass_cap(-1)
		runtime.UnlockOSThread()
	}
}

// raiseCap lets the calls of this goroutine go a sixteenth beyond CapProcess, until it calls done.
func raiseCap() (done func()) {
	runtime.LockOSThread()
	C.duck_raise_cap(1)
	return func() {
		C.duck_raise_cap(-1)
		runtime.UnlockOSThread()
	}
}

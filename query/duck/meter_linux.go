package duck

/*
#include <stdint.h>
void duck_meter_begin(void *client);
int64_t duck_meter_end(void *client);
void duck_meter_open(void *client);
void duck_meter_close(void *client, int64_t *cpu, int64_t *peak);
*/
import "C"

import (
	"runtime"
	"unsafe"

	"github.com/duckdb/duckdb-go/v2/mapping"
)

// measure counts the work of this goroutine for a client, which may be nil, until end returns its nanoseconds.
func measure(client unsafe.Pointer) (end func() int64) {
	runtime.LockOSThread()
	C.duck_meter_begin(client)
	return func() int64 {
		defer runtime.UnlockOSThread()
		return int64(C.duck_meter_end(client))
	}
}

// openMeter has the connection's work counted, and returns the function that reads the result.
func (c *conn) openMeter() (read func() (cpuNanos, peakBytes int64)) {
	var client mapping.ClientContext
	mapping.ConnectionGetClientContext(c.raw, &client)
	defer mapping.DestroyClientContext(&client)
	c.client = *(*unsafe.Pointer)(client.Ptr)
	C.duck_meter_open(c.client)
	return func() (int64, int64) {
		var cpu, peak C.int64_t
		C.duck_meter_close(c.client, &cpu, &peak)
		return int64(cpu), int64(peak)
	}
}

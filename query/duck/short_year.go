package duck

/*
#include <stdlib.h>

void dorisgo_free(void *);
void dorisgo_connection_bind(void *);
void *dorisgo_connection_copy(void *);
*/
import "C"

import (
	"sync"
	"unsafe"

	"github.com/duckdb/duckdb-go/v2/mapping"
)

// DuckDB has no warnings. So function moment leaves a date such as 03/09/24 here, under the
// connection that it works for.

// connKey identifies a connection: the handle of its instance, and its id there.
type connKey struct {
	db unsafe.Pointer
	id mapping.IdxT
}

// shortYears has the first such text of a connection, until that is closed.
var shortYears sync.Map

// ShortYear is the first date so far that was read with its year first, but may begin with a day
// or a month. It is empty if there is none.
func (r *Rows) ShortYear() string {
	found, _ := shortYears.Load(r.conn.key())
	text, _ := found.(string)
	return text
}

func (c *conn) key() connKey {
	var client mapping.ClientContext
	mapping.ConnectionGetClientContext(c.raw, &client)
	defer mapping.DestroyClientContext(&client)
	return connKey{c.in.db.Ptr, mapping.ClientContextGetConnectionId(client)}
}

// bindConnection is the option of a function that asks for its caller.
func bindConnection(f mapping.ScalarFunction) {
	mapping.ScalarFunctionSetBind(f, C.dorisgo_connection_bind)
}

// caller is the connection that makes the call.
func (c call) caller() connKey {
	return connKey{c.db, *(*mapping.IdxT)(mapping.ScalarFunctionGetBindData(c.info))}
}

//export dorisgo_connection_bind
func dorisgo_connection_bind(info unsafe.Pointer) {
	bind := mapping.BindInfo{Ptr: info}
	var client mapping.ClientContext
	mapping.ScalarFunctionGetClientContext(bind, &client)
	defer mapping.DestroyClientContext(&client)
	id := mapping.ClientContextGetConnectionId(client)
	mapping.ScalarFunctionSetBindData(bind, dorisgo_connection_copy(unsafe.Pointer(&id)), C.dorisgo_free)
	mapping.ScalarFunctionSetBindDataCopy(bind, C.dorisgo_connection_copy)
}

//export dorisgo_connection_copy
func dorisgo_connection_copy(id unsafe.Pointer) unsafe.Pointer {
	return C.CBytes(unsafe.Slice((*byte)(id), unsafe.Sizeof(mapping.IdxT(0))))
}

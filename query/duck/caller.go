package duck

/*
void dorisgo_release(void *);
void dorisgo_connection_bind(void *);
void *dorisgo_connection_copy(void *);
*/
import "C"

import (
	"sync"
	"unsafe"

	"github.com/duckdb/duckdb-go/v2/mapping"
)

// connKey identifies a connection: the handle of its instance, and its id there.
type connKey struct {
	db unsafe.Pointer
	id mapping.IdxT
}

// conns has the open connections by their keys. A function finds only the one that calls it, so no query
// can reach the relations of another.
var conns sync.Map

// conn is the connection with the key, or an empty one if that is closed.
func (k connKey) conn() *conn {
	if c, open := conns.Load(k); open {
		return c.(*conn)
	}
	return new(conn)
}

// publish adds the connection to conns.
func (c *conn) publish() {
	var client mapping.ClientContext
	mapping.ConnectionGetClientContext(c.raw, &client)
	defer mapping.DestroyClientContext(&client)
	c.key = connKey{c.in.db.Ptr, mapping.ClientContextGetConnectionId(client)}
	conns.Store(c.key, c)
}

// bindConnection is the option of a function that asks for its caller.
func bindConnection(f mapping.ScalarFunction) {
	mapping.ScalarFunctionSetBind(f, C.dorisgo_connection_bind)
}

// caller is the connection that makes the call.
func (c call) caller() *conn { return held(mapping.ScalarFunctionGetBindData(c.info)).(*conn) }

//export dorisgo_connection_bind
func dorisgo_connection_bind(info unsafe.Pointer) {
	bind := mapping.BindInfo{Ptr: info}
	var client mapping.ClientContext
	mapping.ScalarFunctionGetClientContext(bind, &client)
	defer mapping.DestroyClientContext(&client)
	key := connKey{held(mapping.ScalarFunctionBindGetExtraInfo(bind)).(*function).db, mapping.ClientContextGetConnectionId(client)}
	mapping.ScalarFunctionSetBindData(bind, hold(key.conn()), C.dorisgo_release)
	mapping.ScalarFunctionSetBindDataCopy(bind, C.dorisgo_connection_copy)
}

//export dorisgo_connection_copy
func dorisgo_connection_copy(p unsafe.Pointer) unsafe.Pointer { return hold(held(p)) }

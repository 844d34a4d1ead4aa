package duck

/*
#cgo CXXFLAGS: -std=c++23
#include <stdlib.h>

void dorisgo_feed_replace(void *, char *, void *);
void dorisgo_feed_bind(void *);
void dorisgo_feed_init(void *);
void dorisgo_feed_init_thread(void *);
void dorisgo_feed(void *, void *);
void dorisgo_release(void *);
*/
import "C"

import (
	"errors"
	"fmt"
	"runtime"
	"runtime/cgo"
	"unsafe"

	"github.com/duckdb/duckdb-go/v2/mapping"
)

// registerFeed adds the table function feed(name), which scans a fedRelation of the calling connection.
// The engine calls it for each table that its catalog lacks.
func registerFeed(c *conn) error {
	f, name := mapping.CreateTableFunction(), mapping.CreateLogicalType(mapping.TypeVarchar)
	defer mapping.DestroyTableFunction(&f)
	defer mapping.DestroyLogicalType(&name)
	mapping.TableFunctionSetName(f, "feed")
	mapping.TableFunctionAddParameter(f, name)
	mapping.TableFunctionSetExtraInfo(f, c.in.db.Ptr, nil)
	mapping.TableFunctionSupportsProjectionPushdown(f, true)
	mapping.TableFunctionSetBind(f, C.dorisgo_feed_bind)
	mapping.TableFunctionSetInit(f, C.dorisgo_feed_init)
	mapping.TableFunctionSetLocalInit(f, C.dorisgo_feed_init_thread)
	mapping.TableFunctionSetFunction(f, C.dorisgo_feed)
	if mapping.RegisterTableFunction(c.raw, f) == mapping.StateError {
		return errors.New("duck: cannot register function feed")
	}
	mapping.AddReplacementScan(c.in.db, C.dorisgo_feed_replace, nil, nil)
	return nil
}

// hold gives the engine a reference to a Go value, which it ends with dorisgo_release.
func hold(v any) unsafe.Pointer {
	p := C.malloc(C.size_t(unsafe.Sizeof(cgo.Handle(0))))
	*(*cgo.Handle)(p) = cgo.NewHandle(v)
	return p
}

func held(p unsafe.Pointer) any { return (*cgo.Handle)(p).Value() }

//export dorisgo_release
func dorisgo_release(p unsafe.Pointer) {
	if t, ok := held(p).(*feedThread); ok {
		t.close()
	}
	(*cgo.Handle)(p).Delete()
	C.free(p)
}

//export dorisgo_feed_replace
func dorisgo_feed_replace(info unsafe.Pointer, table *C.char, _ unsafe.Pointer) {
	scan, name := mapping.ReplacementScanInfo{Ptr: info}, mapping.CreateVarchar(C.GoString(table))
	defer mapping.DestroyValue(&name)
	mapping.ReplacementScanSetFunctionName(scan, "feed")
	mapping.ReplacementScanAddParameter(scan, name)
}

//export dorisgo_feed_bind
func dorisgo_feed_bind(info unsafe.Pointer) {
	bind := mapping.BindInfo{Ptr: info}
	var client mapping.ClientContext
	mapping.TableFunctionGetClientContext(bind, &client)
	defer mapping.DestroyClientContext(&client)
	arg := mapping.BindGetParameter(bind, 0)
	defer mapping.DestroyValue(&arg)
	name := mapping.GetVarchar(arg)
	r, ok := connKey{mapping.BindGetExtraInfo(bind), mapping.ClientContextGetConnectionId(client)}.conn().fed[name]
	if !ok {
		mapping.BindSetError(bind, fmt.Sprintf("relation %q does not exist", name))
		return
	}
	mapping.BindSetBindData(bind, hold(r), C.dorisgo_release)
	mapping.BindSetCardinality(bind, mapping.IdxT(r.fedRows()), false)
	for _, col := range r.Columns {
		t := logicalType(col.Type)
		mapping.BindAddResultColumn(bind, col.Name, t)
		mapping.DestroyLogicalType(&t)
	}
}

//export dorisgo_feed_init
func dorisgo_feed_init(info unsafe.Pointer) {
	start := mapping.InitInfo{Ptr: info}
	s := &feedScan{fedRelation: held(mapping.InitGetBindData(start)).(*fedRelation)}
	for i := range mapping.InitGetColumnCount(start) {
		pick := mapping.InitGetColumnIndex(start, i)
		if pick >= mapping.IdxT(len(s.Columns)) {
			mapping.InitSetError(start, "BUG: a feed has no virtual columns")
			return
		}
		s.picks, s.picked = append(s.picks, int(pick)), append(s.picked, s.Columns[pick])
	}
	if s.fedInParallel() {
		threads := s.units()
		if s.Feed.Remote {
			threads = min(threads, max(runtime.GOMAXPROCS(0)/2, 2))
		}
		mapping.InitSetMaxThreads(start, mapping.IdxT(max(threads, 1)))
	}
	mapping.InitSetInitData(start, hold(s), C.dorisgo_release)
}

//export dorisgo_feed_init_thread
func dorisgo_feed_init_thread(info unsafe.Pointer) {
	mapping.InitSetInitData(mapping.InitInfo{Ptr: info}, hold(&feedThread{shared: dictionaries{}}), C.dorisgo_release)
}

//export dorisgo_feed
func dorisgo_feed(info, output unsafe.Pointer) {
	call := mapping.FunctionInfo{Ptr: info}
	s, t := held(mapping.FunctionGetInitData(call)).(*feedScan), held(mapping.FunctionGetLocalInitData(call)).(*feedThread)
	if err := t.fill(s, mapping.DataChunk{Ptr: output}); err != nil {
		s.conn.feedErr.CompareAndSwap(nil, new(err))
		mapping.FunctionSetError(call, "the feed has failed")
	}
}

package duck

/*
void dorisgo_is_live(void *, void *, void *);
*/
import "C"

import (
	"fmt"
	"slices"
	"strconv"
	"strings"
	"unsafe"

	"github.com/duckdb/duckdb-go/v2/mapping"

	"dorisgo/value"
)

// scanLive is the SELECT over files without the rows in their Dead.
func (c *conn) scanLive(cols []value.Column, files []File) string {
	if !slices.ContainsFunc(files, func(f File) bool { return f.Dead != nil }) {
		return scanFiles(cols, files, false)
	}
	// Other names inside, so that no column hides one of the reader's own.
	inner, names := slices.Clone(cols), make([]string, len(cols))
	for i := range inner {
		inner[i].Name = fmt.Sprint("c", i)
		names[i] = inner[i].Name + " AS " + quoteIdent(cols[i].Name)
	}
	var scans []string
	scan := func(files []File, index string, virtual ...string) {
		list := len(c.offers)
		c.offer(deadListName(list), files)
		scans = append(scans, fmt.Sprintf("SELECT %s FROM (%s) WHERE is_live(%d, %s, file_row_number)",
			strings.Join(names, ", "), scanFiles(inner, files, false, virtual...), list, index))
	}
	var whole []File
	for _, f := range files {
		if f.skipped == nil {
			whole = append(whole, f)
		} else {
			scan([]File{f}, "0", "file_row_number")
		}
	}
	if whole != nil {
		scan(whole, "file_index", "file_index", "file_row_number")
	}
	return strings.Join(scans, " UNION ALL ")
}

func deadListName(list int) string { return ":dead:" + strconv.Itoa(list) }

// liveFunction is is_live(list, file, position), for a file in a list that scanLive has offered.
func liveFunction() function {
	return function{
		name: "is_live", call: C.dorisgo_is_live,
		args: []mapping.LogicalType{
			mapping.CreateLogicalType(mapping.TypeInteger), mapping.CreateLogicalType(mapping.TypeUBigInt), mapping.CreateLogicalType(mapping.TypeBigInt),
		},
		result:  mapping.CreateLogicalType(mapping.TypeBoolean),
		options: []func(mapping.ScalarFunction){bindConnection},
	}
}

//export dorisgo_is_live
func dorisgo_is_live(info, input, output unsafe.Pointer) {
	call, chunk := mapping.FunctionInfo{Ptr: info}, mapping.DataChunk{Ptr: input}
	n := int(mapping.DataChunkGetSize(chunk))
	if n == 0 {
		return
	}
	files, _ := offered(callerOf(call), deadListName(int(*at[int32](vectorOf(chunk, 0).data, 0)))).([]File)
	indexes, positions := unsafe.Slice((*uint64)(vectorOf(chunk, 1).data), n), unsafe.Slice((*int64)(vectorOf(chunk, 2).data), n)
	live := unsafe.Slice((*bool)(mapping.VectorGetData(mapping.Vector{Ptr: output})), n)
	for i := 0; i < n; {
		file := indexes[i]
		if file >= uint64(len(files)) {
			mapping.ScalarFunctionSetError(call, "BUG: the dead rows of a file are unknown")
			return
		}
		for dead := files[file].Dead; i < n && indexes[i] == file; i++ {
			live[i] = !dead.Has(int(positions[i]))
		}
	}
}

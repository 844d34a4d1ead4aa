package duck

// void dorisgo_moment(void *, void *, void *);
import "C"

import (
	"fmt"
	"strconv"
	"time"
	"unsafe"

	"github.com/duckdb/duckdb-go/v2/mapping"

	"dorisgo/value"
)

// momentFunction is moment(text, zone): the TIMESTAMP that a text means by
// the rules of package value, NULL for one that means none. DuckDB's own casts
// know other spellings and no zones. The zone, to which texts with a zone of their
// own are converted, is the same in all rows: a name, or seconds east of UTC.
func momentFunction() function {
	return function{
		name: "moment", call: C.dorisgo_moment,
		args:   []mapping.LogicalType{mapping.CreateLogicalType(mapping.TypeVarchar), mapping.CreateLogicalType(mapping.TypeVarchar)},
		result: mapping.CreateLogicalType(mapping.TypeTimestamp),
		// NULL comes of texts as well.
		options: []func(mapping.ScalarFunction){mapping.ScalarFunctionSetSpecialHandling},
	}
}

//export dorisgo_moment
func dorisgo_moment(info, input, output unsafe.Pointer) {
	chunk, out := mapping.DataChunk{Ptr: input}, mapping.Vector{Ptr: output}
	n := int(mapping.DataChunkGetSize(chunk))
	if n == 0 {
		return
	}
	loc, err := location(string(bytesAt(mapping.VectorGetData(mapping.DataChunkGetVector(chunk, 1)), 0)))
	if err != nil {
		mapping.ScalarFunctionSetError(mapping.FunctionInfo{Ptr: info}, err.Error())
		return
	}
	texts := mapping.DataChunkGetVector(chunk, 0)
	data, valid := mapping.VectorGetData(texts), mapping.VectorGetValidity(texts)
	mapping.VectorEnsureValidityWritable(out)
	result, resultValid := mapping.VectorGetData(out), mapping.VectorGetValidity(out)
	for i := range n {
		if valid == nil || *at[uint64](valid, i/64)&(1<<(i%64)) != 0 {
			if v, err := value.ParseDateTime(bytesAt(data, i), value.MaxDateTimeScale, loc); err == nil {
				*at[int64](result, i) = v
				continue
			}
		}
		*at[uint64](resultValid, i/64) &^= 1 << (i % 64)
	}
}

func location(zone string) (*time.Location, error) {
	if seconds, err := strconv.Atoi(zone); err == nil {
		return time.FixedZone("", seconds), nil
	}
	loc, err := value.ParseZone(zone)
	if err != nil {
		return nil, fmt.Errorf("time zone %s: %w", zone, err)
	}
	return loc, nil
}

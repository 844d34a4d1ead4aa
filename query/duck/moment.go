package duck

import "C"

import (
	"fmt"
	"strconv"
	"time"
	"unsafe"

	"github.com/duckdb/duckdb-go/v2/mapping"

	"dorisgo/value"
)

// moment(text, zone) is the TIMESTAMP that a text means by the rules of package value, NULL for
// one that means none. DuckDB's own casts know other spellings and no zones. The zone, to which
// texts with a zone of their own are converted, is a name, or seconds east of UTC, and the same in all rows.
//
//export dorisgo_moment
func dorisgo_moment(info, input, output unsafe.Pointer) {
	zone := clockOf(info, input).Zone
	parseEach(info, input, output, func(text []byte, scale uint8) (int64, error) { return value.ParseDateTime(text, scale, zone) })
}

// parse_instant(text, zone) is moment for an instant.
//
//export dorisgo_parse_instant
func dorisgo_parse_instant(info, input, output unsafe.Pointer) {
	clock := clockOf(info, input)
	parseEach(info, input, output, clock.Parse)
}

func parseEach(info, input, output unsafe.Pointer, parse func(text []byte, scale uint8) (int64, error)) {
	doubted := false
	eachWord(input, output, func(text []byte) (int64, bool) {
		v, err := parse(text, value.MaxDateTimeScale)
		if err == nil && !doubted && value.MayBeginWithDay(text) {
			doubted = true
			shortYears.LoadOrStore(callerOf(mapping.FunctionInfo{Ptr: info}), string(text))
		}
		return v, err == nil
	})
}

// sharedArgument is the second argument of the first row, if there is a row.
func sharedArgument(input unsafe.Pointer) (string, bool) {
	chunk := mapping.DataChunk{Ptr: input}
	if mapping.DataChunkGetSize(chunk) == 0 {
		return "", false
	}
	return string(bytesAt(mapping.VectorGetData(mapping.DataChunkGetVector(chunk, 1)), 0)), true
}

// eachWord calls read for the first arguments that are not NULL. The result has values of 8 bytes.
func eachWord(input, output unsafe.Pointer, read func(text []byte) (word int64, ok bool)) {
	chunk := mapping.DataChunk{Ptr: input}
	texts, out := vectorOf(chunk, 0), writable(output)
	for i := range int(mapping.DataChunkGetSize(chunk)) {
		if !texts.null(i) {
			if v, ok := read(bytesAt(texts.data, i)); ok {
				*at[int64](out.data, i) = v
				continue
			}
		}
		out.setNull(i)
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

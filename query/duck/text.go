package duck

/*
#include <stdbool.h>
#include <stdint.h>

bool dorisgo_assign(void *, uint64_t, const char *, uint64_t);
*/
import "C"

import (
	"cmp"
	"encoding/hex"
	"math"
	"net/netip"
	"strconv"
	"strings"
	"time"
	"unsafe"

	"github.com/duckdb/duckdb-go/v2/mapping"

	"dorisgo/value"
)

// textFunctions make a text of texts, NULL if an argument is NULL or means nothing:
// ip_hex(address) is "7F000001", 32 digits for IPv6; ip_text(digits) leads back;
// conv(number, from, to) is MySQL's; and convert_zone(timestamp, from, to) gives the time
// in another zone. digest(algorithm, text, seed) is a hash; compress_hex and uncompress_hex
// take and give hexadecimal digits; form_decode, initcap and json_includes are Doris'
// url_decode, initcap and json_contains. The rest are described where they are defined.
func textFunctions() []function {
	var out []function
	for _, f := range []struct {
		name string
		args int
		run  func(call)
	}{
		{"ip_hex", 1, byText(ipHex)}, {"ip_text", 1, byText(ipText)}, {"conv", 3, byText(convBase)}, {"convert_zone", 3, convertZone},
		{"digest", 3, byText(digestOf)}, {"compress_hex", 1, compress}, {"uncompress_hex", 1, uncompress},
		{"form_decode", 1, byText(formDecode)}, {"initcap", 1, byText(initcap)}, {"json_includes", 2, jsonIncludes},
		{"nested_tokens", 2, nestedTokens}, {"nested_plain", 1, byBytes(nestedPlain)}, {"nested_token", 3, nestedToken},
		{"nested_at", 2, nestedAt}, {"nested_get", 2, byBytes(nestedGet)}, {"nested_find", 3, nestedFind}, {"url_part", 2, byBytes(urlPart)},
		{"time_micros", 2, byText(timeMicros)}, {"json_compact", 1, byText(jsonCompact)}, {"json_edit", 4, editJSON},
		{"array_cum_sum", 2, byBytes(arrayCumSum)}, {"histogram_buckets", 2, byBytes(histogramBuckets)}, {"window_funnel", 3, byBytes(windowFunnel)},
		{"number_key", 1, keyOfNumber}, {"nested_json", 2, nestedJSON}, {"nested_by_name", 3, nestedByName},
		{"variant_at", 2, variantAt}, {"variant_element", 2, byBytes(variantElement)}, {"variant_parse", 1, variantParse},
		{"variant_text", 1, byBytes(variantText)}, {"variant_key", 1, variantKey}, {"variant_of_key", 1, byBytes(variantOfKey)},
		{"set_call", 4, callOnSets}, {"sequence_count", 2, sequenceCount},
	} {
		out = append(out, ofTexts(f.name, f.args, mapping.TypeVarchar, f.run))
	}
	return append(out, listFunction("nested_list", mapping.TypeVarchar, nestedList), listFunction("nested_integers", mapping.TypeBigInt, nestedIntegers))
}

func ipHex(a []string) (string, bool) {
	ip, err := netip.ParseAddr(a[0])
	return strings.ToUpper(hex.EncodeToString(ip.AsSlice())), err == nil && ip.Zone() == ""
}

func ipText(a []string) (string, bool) {
	raw, err := hex.DecodeString(a[0])
	ip, ok := netip.AddrFromSlice(raw)
	return ip.String(), err == nil && ok
}

func convBase(a []string) (string, bool) {
	from, err1 := strconv.Atoi(a[1])
	to, err2 := strconv.Atoi(a[2])
	if err1 != nil || err2 != nil {
		return "", false
	}
	return conv(a[0], from, to)
}

func convertZone(c call) {
	zones := map[string]*time.Location{} // of these rows: to read one takes long
	zone := func(name string) *time.Location {
		loc, known := zones[name]
		if !known {
			loc, _ = value.ParseZone(name) // nil for none
			zones[name] = loc
		}
		return loc
	}
	c.eachText(func(a []string) (string, bool) {
		from, to := zone(a[1]), zone(a[2])
		if from == nil || to == nil {
			return "", false
		}
		clock, err := value.ParseDateTime([]byte(a[0]), value.MaxDateTimeScale, nil)
		seconds := time.UnixMicro(clock).Unix()
		utc := (&value.Clock{Zone: from}).Instant(seconds * 1e6)
		clock += utc + (&value.Clock{Zone: to}).Offset(utc) - seconds*1e6
		return string(value.AppendDateTime(nil, clock, value.MaxDateTimeScale)), err == nil && clock >= value.MinDateTime && clock <= value.MaxDateTime
	})
}

// conv writes a number of one base in another. It is an unsigned one of 64 bits unless
// to is negative, and ends where the digits do.
func conv(text string, from, to int) (string, bool) {
	base := func(n int) bool { return n >= 2 && n <= 36 }
	if text == "" || !base(max(from, -from)) || !base(max(to, -to)) {
		return "", false
	}
	digits, minus := strings.CutPrefix(strings.TrimLeft(text, " "), "-")
	if !minus {
		digits = strings.TrimPrefix(digits, "+")
	}
	end := strings.IndexFunc(digits, func(c rune) bool {
		d, err := strconv.ParseUint(string(c), 36, 8)
		return err != nil || int(d) >= max(from, -from)
	})
	if end >= 0 {
		digits = digits[:end]
	}
	n := uint64(0)
	if digits != "" {
		var err error
		if n, err = strconv.ParseUint(digits, max(from, -from), 64); err != nil {
			n, minus = math.MaxUint64, false
		}
	}
	if minus {
		n = -n
	}
	if to < 0 {
		return strings.ToUpper(strconv.FormatInt(int64(n), -to)), true
	}
	return strings.ToUpper(strconv.FormatUint(n, to)), true
}

// byText is the function that calls eachText with f, which keeps nothing from row to row.
func byText(f func(args []string) (string, bool)) func(call) {
	return func(c call) { c.eachText(f) }
}

// byBytes is byText for eachBytes.
func byBytes(f func(args [][]byte) ([]byte, bool)) func(call) {
	return func(c call) { c.eachBytes(f) }
}

// eachText calls f for the rows without a NULL. What f gets is good for one call.
func (c call) eachText(f func(args []string) (string, bool)) {
	var texts []string
	c.eachBytes(func(args [][]byte) ([]byte, bool) {
		texts = texts[:0]
		for _, a := range args {
			texts = append(texts, string(a))
		}
		s, ok := f(texts)
		return unsafe.Slice(unsafe.StringData(s), len(s)), ok
	})
}

// eachBytes is eachText without copies: f gets the engine's own memory, and may return a part of it.
func (c call) eachBytes(f func(args [][]byte) ([]byte, bool)) {
	results := newTextBatch(c.output)
	c.eachRow(func(row int, args [][]byte) bool {
		if results.failed {
			return false
		}
		s, ok := f(args)
		if ok {
			results.add(row, s)
		}
		return ok
	})
	results.finish(c)
}

// eachRow calls f for the rows without a NULL among their texts. The others become NULL, as do those that f refuses.
func (c call) eachRow(f func(row int, args [][]byte) bool) {
	out := writable(c.output)
	args := make([][]byte, mapping.DataChunkGetColumnCount(c.input))
	vectors := make([]vector, len(args))
	for n := range vectors {
		vectors[n] = c.arg(n)
	}
	for i := range c.rows {
		ok := true
		for n, v := range vectors {
			if ok = ok && !v.null(i); ok {
				args[n] = bytesAt(v.data, i)
			}
		}
		if !ok || !f(i, args) {
			out.setNull(i)
		}
	}
}

// assign copies a text into a vector and reports whether there was memory for it.
func assign(v mapping.Vector, row int, s string) bool {
	text := unsafe.StringData(cmp.Or(s, " ")) // never nil
	return bool(C.dorisgo_assign(v.Ptr, C.uint64_t(row), (*C.char)(unsafe.Pointer(text)), C.uint64_t(len(s))))
}

package duck

/*
#include <stdbool.h>
#include <stdint.h>

bool dorisgo_assign(void *, uint64_t, const char *, uint64_t);
void dorisgo_array_cum_sum(void *, void *, void *);
void dorisgo_histogram_buckets(void *, void *, void *);
void dorisgo_window_funnel(void *, void *, void *);
void dorisgo_sequence_count(void *, void *, void *);
void dorisgo_ip_hex(void *, void *, void *);
void dorisgo_ip_text(void *, void *, void *);
void dorisgo_conv(void *, void *, void *);
void dorisgo_convert_zone(void *, void *, void *);
void dorisgo_digest(void *, void *, void *);
void dorisgo_compress(void *, void *, void *);
void dorisgo_uncompress(void *, void *, void *);
void dorisgo_form_decode(void *, void *, void *);
void dorisgo_initcap(void *, void *, void *);
void dorisgo_json_includes(void *, void *, void *);
void dorisgo_json_compact(void *, void *, void *);
void dorisgo_json_edit(void *, void *, void *);
void dorisgo_nested_tokens(void *, void *, void *);
void dorisgo_nested_at(void *, void *, void *);
void dorisgo_nested_find(void *, void *, void *);
void dorisgo_nested_get(void *, void *, void *);
void dorisgo_nested_integers(void *, void *, void *);
void dorisgo_nested_list(void *, void *, void *);
void dorisgo_url_part(void *, void *, void *);
void dorisgo_nested_by_name(void *, void *, void *);
void dorisgo_nested_json(void *, void *, void *);
void dorisgo_nested_plain(void *, void *, void *);
void dorisgo_nested_token(void *, void *, void *);
void dorisgo_number_key(void *, void *, void *);
void dorisgo_set_call(void *, void *, void *);
void dorisgo_time_micros(void *, void *, void *);
void dorisgo_variant_at(void *, void *, void *);
void dorisgo_variant_element(void *, void *, void *);
void dorisgo_variant_key(void *, void *, void *);
void dorisgo_variant_of_key(void *, void *, void *);
void dorisgo_variant_parse(void *, void *, void *);
void dorisgo_variant_text(void *, void *, void *);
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
		call unsafe.Pointer
	}{
		{"ip_hex", 1, C.dorisgo_ip_hex}, {"ip_text", 1, C.dorisgo_ip_text}, {"conv", 3, C.dorisgo_conv}, {"convert_zone", 3, C.dorisgo_convert_zone},
		{"digest", 3, C.dorisgo_digest}, {"compress_hex", 1, C.dorisgo_compress}, {"uncompress_hex", 1, C.dorisgo_uncompress},
		{"form_decode", 1, C.dorisgo_form_decode}, {"initcap", 1, C.dorisgo_initcap}, {"json_includes", 2, C.dorisgo_json_includes},
		{"nested_tokens", 2, C.dorisgo_nested_tokens}, {"nested_plain", 1, C.dorisgo_nested_plain}, {"nested_token", 3, C.dorisgo_nested_token},
		{"nested_at", 2, C.dorisgo_nested_at}, {"nested_get", 2, C.dorisgo_nested_get}, {"nested_find", 3, C.dorisgo_nested_find}, {"url_part", 2, C.dorisgo_url_part},
		{"time_micros", 2, C.dorisgo_time_micros}, {"json_compact", 1, C.dorisgo_json_compact}, {"json_edit", 4, C.dorisgo_json_edit},
		{"array_cum_sum", 2, C.dorisgo_array_cum_sum}, {"histogram_buckets", 2, C.dorisgo_histogram_buckets}, {"window_funnel", 3, C.dorisgo_window_funnel},
		{"number_key", 1, C.dorisgo_number_key}, {"nested_json", 2, C.dorisgo_nested_json}, {"nested_by_name", 3, C.dorisgo_nested_by_name},
		{"variant_at", 2, C.dorisgo_variant_at}, {"variant_element", 2, C.dorisgo_variant_element}, {"variant_parse", 1, C.dorisgo_variant_parse},
		{"variant_text", 1, C.dorisgo_variant_text}, {"variant_key", 1, C.dorisgo_variant_key}, {"variant_of_key", 1, C.dorisgo_variant_of_key},
		{"set_call", 4, C.dorisgo_set_call}, {"sequence_count", 2, C.dorisgo_sequence_count},
	} {
		out = append(out, ofTexts(f.name, f.args, mapping.TypeVarchar, f.call))
	}
	return append(out, listFunction("nested_list", mapping.TypeVarchar, C.dorisgo_nested_list), listFunction("nested_integers", mapping.TypeBigInt, C.dorisgo_nested_integers))
}

//export dorisgo_ip_hex
func dorisgo_ip_hex(info, input, output unsafe.Pointer) {
	eachText(info, input, output, func(a []string) (string, bool) {
		ip, err := netip.ParseAddr(a[0])
		return strings.ToUpper(hex.EncodeToString(ip.AsSlice())), err == nil && ip.Zone() == ""
	})
}

//export dorisgo_ip_text
func dorisgo_ip_text(info, input, output unsafe.Pointer) {
	eachText(info, input, output, func(a []string) (string, bool) {
		raw, err := hex.DecodeString(a[0])
		ip, ok := netip.AddrFromSlice(raw)
		return ip.String(), err == nil && ok
	})
}

//export dorisgo_conv
func dorisgo_conv(info, input, output unsafe.Pointer) {
	eachText(info, input, output, func(a []string) (string, bool) {
		from, err1 := strconv.Atoi(a[1])
		to, err2 := strconv.Atoi(a[2])
		if err1 != nil || err2 != nil {
			return "", false
		}
		return conv(a[0], from, to)
	})
}

//export dorisgo_convert_zone
func dorisgo_convert_zone(info, input, output unsafe.Pointer) {
	zones := map[string]*time.Location{} // of these rows: to read one takes long
	zone := func(name string) *time.Location {
		loc, known := zones[name]
		if !known {
			loc, _ = value.ParseZone(name) // nil for none
			zones[name] = loc
		}
		return loc
	}
	eachText(info, input, output, func(a []string) (string, bool) {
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

// eachText calls f for the rows without a NULL. What f gets is good for one call.
func eachText(info, input, output unsafe.Pointer, f func(args []string) (string, bool)) {
	var texts []string
	eachBytes(info, input, output, func(args [][]byte) ([]byte, bool) {
		texts = texts[:0]
		for _, a := range args {
			texts = append(texts, string(a))
		}
		s, ok := f(texts)
		return unsafe.Slice(unsafe.StringData(s), len(s)), ok
	})
}

// eachBytes is eachText without copies: f gets the engine's own memory, and may return a part of it.
func eachBytes(info, input, output unsafe.Pointer, f func(args [][]byte) ([]byte, bool)) {
	results := newTextBatch(mapping.Vector{Ptr: output})
	eachRow(input, output, func(row int, args [][]byte) bool {
		if results.failed {
			return false
		}
		s, ok := f(args)
		if ok {
			results.add(row, s)
		}
		return ok
	})
	results.finish(info)
}

// eachRow calls f for the rows without a NULL among their texts. The others become NULL, as do those that f refuses.
func eachRow(input, output unsafe.Pointer, f func(row int, args [][]byte) bool) {
	chunk, out := mapping.DataChunk{Ptr: input}, writable(output)
	args := make([][]byte, mapping.DataChunkGetColumnCount(chunk))
	vectors := make([]vector, len(args))
	for c := range vectors {
		vectors[c] = vectorOf(chunk, c)
	}
	for i := range int(mapping.DataChunkGetSize(chunk)) {
		ok := true
		for c, v := range vectors {
			if ok = ok && !v.null(i); ok {
				args[c] = bytesAt(v.data, i)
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

package duck

import (
	"bytes"
	"fmt"
	"slices"
	"strings"
	"unsafe"

	"github.com/duckdb/duckdb-go/v2/mapping"

	"dorisgo/internal/bitmap"
	"dorisgo/value"
)

// scanLive returns the SELECTs over files without the rows in their Dead.
func (c *conn) scanLive(cols []value.Column, files []File) (scans []string) {
	// Other names inside, so that no column hides one of the reader's own.
	inner, names := slices.Clone(cols), make([]string, len(cols))
	for i := range inner {
		inner[i].Name = fmt.Sprint("c", i)
		names[i] = inner[i].Name + " AS " + quoteIdent(cols[i].Name)
	}
	scan := func(files []File, index string, virtual ...string) {
		// The engine selects rows faster by a comparison than by a BOOLEAN.
		scans = append(scans, fmt.Sprintf("SELECT %s FROM (%s) WHERE is_dead(CAST(%s + %d AS UINTEGER), file_row_number) = 0",
			strings.Join(names, ", "), scanFiles(inner, files, false, virtual...), index, len(c.dead)))
		for _, f := range files {
			c.dead = append(c.dead, f.Dead)
		}
	}
	var clean, whole []File
	for _, f := range files {
		switch {
		case f.Dead == nil:
			clean = append(clean, f)
		case f.skipped == nil:
			whole = append(whole, f)
		default:
			scan([]File{f}, "0", "file_row_number")
		}
	}
	if whole != nil {
		scan(whole, "file_index", "file_index", "file_row_number")
	}
	if clean != nil {
		scans = append(scans, scanFiles(cols, clean, false))
	}
	return scans
}

// is_dead(file, position) gives 0 or 1. file is an index in conn.dead.
func isDead(c call) {
	n, first := c.rows, c.arg(0).data
	dead := c.caller().dead
	files, positions := unsafe.Slice((*uint32)(first), n), unsafe.Slice((*int64)(c.arg(1).data), n)
	out := unsafe.Slice((*bool)(mapping.VectorGetData(c.output)), n)
	step := 1
	if raw := unsafe.Slice((*byte)(first), 4*n); n > 0 && bytes.Equal(raw[4:], raw[:len(raw)-4]) {
		step = n // all rows are of one file
	}
	for i := 0; i < n; i += step {
		if int(files[i]) >= len(dead) {
			c.fail("BUG: the dead rows of a file are unknown")
			return
		}
		lookUp(out[i:i+step], dead[files[i]], positions[i:i+step])
	}
}

// bitsOf has the bits of each byte, the lowest first.
var bitsOf = func() (table [256][8]bool) {
	for i := range 256 * 8 {
		table[i/8][i%8] = i/8>>(i%8)&1 != 0
	}
	return table
}()

// lookUp tells for each position whether it is in the set. It takes eight at a time where they are consecutive.
func lookUp(out []bool, set bitmap.Bitmap, positions []int64) {
	for i := 0; i < len(positions); {
		p := positions[i]
		if p&7 == 0 && i+8 <= len(positions) && uint64(p>>6) < uint64(len(set)) && consecutive((*[8]int64)(positions[i:])) {
			*(*[8]bool)(out[i:]) = bitsOf[byte(set[p>>6]>>(p&63))]
			i += 8
			continue
		}
		out[i] = set.Has(int(p))
		i++
	}
}

func consecutive(p *[8]int64) bool {
	n := p[0]
	return p[1] == n+1 && p[2] == n+2 && p[3] == n+3 && p[4] == n+4 && p[5] == n+5 && p[6] == n+6 && p[7] == n+7
}

package json

import (
	"context"
	"errors"
	"fmt"
	"io"
	"runtime"
	"slices"
	"strings"
	"testing"

	"dorisgo/block"
	"dorisgo/load"
	"dorisgo/load/loadtest"
)

// TestMemoryIsBounded: a body of any size takes no more memory than its window
// and one block.
func TestMemoryIsBounded(t *testing.T) {
	m, err := load.NewMapping(loadtest.Table(t, loadtest.T3), load.MappingOptions{})
	if err != nil {
		t.Fatal(err)
	}
	const row, rows = `{"id": 1234567, "s": "some text of a row", "n": 42}` + "\n", 1 << 18
	var before, after runtime.MemStats
	runtime.ReadMemStats(&before)
	in := load.NewInput(loadtest.Repeat(row, rows), -1, 0)
	defer in.Close()
	r := load.NewRows(m, load.RowOptions{})
	b := block.New(m.Types())
	d := NewDecoder(in, m, Options{ByLine: true})
	r.Start(b)
	for err == nil {
		b.Reset()
		err = d.Decode(r, 256<<10)
		if b.Bytes() > 512<<10 {
			t.Fatalf("a block of %d bytes", b.Bytes())
		}
	}
	runtime.ReadMemStats(&after)
	if c := r.Counts(); !errors.Is(err, io.EOF) || c.Loaded != rows {
		t.Fatalf("%v, %+v", err, c)
	}
	if used := after.TotalAlloc - before.TotalAlloc; used > 4<<20 {
		t.Errorf("%d bytes were allocated for a body of %d", used, len(row)*rows)
	}
}

// TestSmallBodiesThatExpand: blocks stay near their size however much a few bytes of a body stand for,
// and a row that outgrows its limit is filtered before it is complete.
func TestSmallBodiesThatExpand(t *testing.T) {
	const blockBytes, maxRow, mostBlock = 256 << 10, 2 << 20, 4 << 20
	long := strings.Repeat("x", 60_000)
	times := func(text string, n int) string { return strings.TrimSuffix(strings.Repeat(text+",", n), ",") }
	numbered := func(format, separator string, n int) string {
		list := make([]string, n)
		for i := range list {
			list[i] = fmt.Sprintf(format, i)
		}
		return strings.Join(list, separator)
	}
	canal := func(kind, typ, rest string) string {
		return `{"database":"a","table":"t","type":"` + kind + `","mysqlType":{"v":"` + typ + `"},` + rest + "}"
	}
	debezium := func(items, value string) string {
		return `{"schema":{"fields":[{"field":"after","fields":[{"field":"v","items":` + items + `}]}]},"payload":{"op":"c","after":{"k":1,"v":` + value + "}}}"
	}
	const decimals = `{"type":"bytes","name":"Decimal","parameters":{"scale":"1000"}}`
	rows, wide := times(`{"k":1,"v":"1"}`, 200), numbered("v%d STRING", ", ", 100)
	structs := "ARRAY<STRUCT<" + numbered("f%d"+long[:200]+":INT", ",", 50) + ">>"
	shared := append([]Path{{{Member: true, Key: "k"}}}, slices.Repeat([]Path{{{Member: true, Key: "v"}}}, 100)...)
	for name, test := range map[string]struct {
		columns, body    string
		o                Options
		loaded, tooLarge int64
	}{
		"a member of an ENUM":         {"v STRING", canal("INSERT", "enum('"+long+"')", `"data":[`+rows+"]"), Options{Feed: Canal}, 200, 0},
		"a member of a SET, by line":  {"v VARIANT", canal("INSERT", "set('"+long+"')", `"data":[`+rows+"]"), Options{Feed: Canal, ByLine: true}, 200, 0},
		"old rows with other keys":    {"v STRING", canal("UPDATE", "enum('"+long+"')", `"data":[`+rows+`],"old":[`+times(`{"k":2}`, 200)+"]"), Options{Feed: Canal}, 400, 0},
		"a member for many fields":    {wide, canal("INSERT", "enum('"+long+"')", `"data":[{"k":1,"v":"1"},{"k":2,"v":"0"}]`), Options{Feed: Canal, Paths: shared}, 1, 1},
		"some decimals":               {"v ARRAY<DECIMAL(9,2)>", strings.Repeat(debezium(decimals, "["+times(`"AQ=="`, 100)+"]"), 3), Options{Feed: Debezium}, 3, 0},
		"too many decimals":           {"v ARRAY<DECIMAL(9,2)>", debezium(decimals, "["+times(`"AQ=="`, 300_000)+"]"), Options{Feed: Debezium}, 0, 1},
		"too many in nested arrays":   {"v STRING", debezium(decimals, "["+times(`[["AQ=="]]`, 300_000)+"]"), Options{Feed: Debezium}, 0, 1},
		"bytes that need escapes":     {"v STRING", debezium(`{"type":"bytes"}`, `"`+strings.Repeat("A", 2_000_000)+`"`), Options{Feed: Debezium}, 1, 0},
		"the same in an array":        {"v STRING", debezium(`{"type":"bytes"}`, `["`+strings.Repeat("A", 2_000_000)+`"]`), Options{Feed: Debezium}, 0, 1},
		"a default, in lines":         {"v STRING DEFAULT " + long, strings.Repeat(`{"k":1}`+"\n", 200), Options{ByLine: true}, 200, 0},
		"a default, in one line":      {"v STRING DEFAULT " + long, strings.Repeat(`{"k":1}`, 200), Options{ByLine: true}, 200, 0},
		"a default, in a line's list": {"v STRING DEFAULT " + long, "[" + times(`{"k":1}`, 200) + "]", Options{ByLine: true, StripOuterArray: true}, 200, 0},
		"a default, below a root":     {"v STRING DEFAULT " + long, `{"v":[` + times(`{"k":1}`, 200) + "]}", Options{Root: shared[1], StripOuterArray: true}, 200, 0},
		"omitted fields of a STRUCT":  {"v " + structs, strings.Repeat(`{"k":1,"v":[`+times("{}", 10)+"]}", 100), Options{}, 100, 0},
		"a value for many columns":    {wide, `{"k":1,"v":"` + long + `"}{"k":2,"v":"x"}`, Options{Paths: shared}, 1, 1},
		"the same with an escape":     {wide, `{"k":1,"v":"\n` + long + `"}{"k":2,"v":"x"}`, Options{Paths: shared}, 1, 1},
	} {
		table := feedMapping(t, test.columns).Table()
		m, err := load.NewMapping(table, load.MappingOptions{CheckKeys: true, MaxRow: maxRow})
		if err != nil {
			t.Fatal(err)
		}
		d, r, b := NewDecoder(load.InputOf([]byte(test.body), 1), m, test.o), load.NewRows(m, load.RowOptions{}), block.New(m.Types())
		r.Start(b)
		largest := 0
		for ; err == nil; b.Reset() {
			err = d.Decode(r, blockBytes)
			largest = max(largest, b.Bytes())
		}
		c := r.Counts()
		if !errors.Is(err, io.EOF) || largest > mostBlock || c.Loaded != test.loaded || c.Filtered != test.tooLarge || c.Filtered > 0 && !strings.Contains(r.FirstError(), m.TooLarge()) {
			t.Errorf("%s: %v, a block of %d bytes, %+v, %.200s", name, err, largest, c, r.FirstError())
		}
	}
}

// TestCanceledWithinMessage: bad rows fill no block, so only the decoder can notice that their load has ended.
func TestCanceledWithinMessage(t *testing.T) {
	m := feedMapping(t, "v INT")
	r := load.NewRows(m, load.RowOptions{Canceled: func() error { return context.Canceled }})
	r.Start(block.New(m.Types()))
	d := NewDecoder(load.InputOf([]byte(`{"type":"INSERT","data":[7,7,7]}`), 1), m, Options{Feed: Canal})
	if err := d.Decode(r, 1<<20); !errors.Is(err, context.Canceled) || r.Counts().Total != 1 {
		t.Errorf("%v, %+v", err, r.Counts())
	}
}

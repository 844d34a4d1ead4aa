package insert

import (
	"fmt"
	"math"
	"math/rand/v2"
	"reflect"
	"slices"
	"strings"
	"testing"
	"time"

	"dorisgo/block"
	"dorisgo/meta"
	"dorisgo/sql/partition"
	"dorisgo/test/effort"
	"dorisgo/value"
)

// sender adds one parameter to a packet.
type sender func(*packet)

func sendBytes(typ, flag byte, b ...byte) sender { return func(p *packet) { p.add(typ, flag, b...) } }

func sendTexts(texts ...string) (all []sender) {
	for _, s := range texts {
		all = append(all, func(p *packet) { p.str(s) })
	}
	return all
}

var (
	someIntegers = append(sendTexts("7", "-12", " 3", "1.5"), sendBytes(typeTiny, 0, 0xff), sendBytes(typeBool, 0, 1), sendBytes(typeLongLong, 0x80, le(8, 99)...))
	someNumbers  = append(sendTexts("1.25", "-0", "0.005", "1e2"), sendBytes(typeLong, 0, le(4, 5)...), func(p *packet) { p.double(2.5) })
	someDates    = append(sendTexts("2024-02-29", "2024-03-31 02:30:00.1235", "2024-01-01T01:02:03Z"),
		sendBytes(typeNewDate, 0, 4, 0xe8, 7, 2, 29), sendBytes(typeDateTime, 0, 11, 0xe8, 7, 2, 29, 1, 2, 3, 1, 2, 3, 0))
	// oddParams are refused, changed or warned of by some column, or damage the packet.
	oddParams = append(sendTexts("", "x", "03/09/24", "04/09/24", "0000-00-00", "2024-00-10", "1999-01-01", "99999", "\xc3", "\xa9", strings.Repeat("é", 200)),
		(*packet).nul, func(p *packet) { p.double(math.NaN()) }, func(p *packet) { p.add(0xfd, 0); p.null[len(p.null)-1] = true },
		sendBytes(typeNull, 0), sendBytes(typeLongLong, 0x80, le(8, math.MaxUint64)...), sendBytes(typeDate, 0, 0), sendBytes(typeDate, 0, 2, 1, 1),
		sendBytes(typeTime, 0, 8, 0, 0, 0, 0, 0, 1, 2, 3), sendBytes(0x20, 0, 1), sendBytes(0xfd, 0, 0xfb), sendBytes(0xfd, 0, 0xfd, 0xff, 0xff, 0xff))
)

// batchColumns pairs columns with parameters that they take.
var batchColumns = []struct {
	typ      value.Type
	declared string
	good     []sender
}{
	{value.Type{Kind: value.Date}, "", someDates},
	{value.Type{Kind: value.DateTime, Scale: 3}, "", someDates},
	{value.Type{Kind: value.DateTime, Precision: 1}, "", someDates},
	{value.Type{Kind: value.Time}, "", sendTexts("01:02:03")},
	{value.Type{Kind: value.Boolean}, "", sendTexts("true", "0")},
	{value.Type{Kind: value.TinyInt}, "", someIntegers},
	{typeInt, "", someIntegers},
	{value.Type{Kind: value.BigInt}, "bit(9)", someIntegers},
	{value.Type{Kind: value.LargeInt}, "", someIntegers},
	{value.Type{Kind: value.Float}, "", someNumbers},
	{value.Type{Kind: value.Double}, "", someNumbers},
	{value.Type{Kind: value.Decimal, Precision: 5, Scale: 2}, "", someNumbers},
	{varchar(5), "", slices.Concat(someNumbers, sendTexts("", "éé"))},
	{varchar(5), "enum('a','b')", append(sendTexts("a"), sendBytes(typeTiny, 0, 2))},
	{value.Type{Kind: value.String}, "blob", sendTexts("", "é", strings.Repeat("x", 300))},
	{value.Type{Kind: value.JSON}, "", sendTexts(`{"a": 1}`, "[]")},
}

func oneOf[T any](r *rand.Rand, some ...T) T { return some[r.IntN(len(some))] }

// randomTarget has a date as its first column, and a default in its last. good has parameters for each of its values.
func randomTarget(t *testing.T, r *rand.Rand) (_ *Target, good [][]sender) {
	tab := table()
	var names []string
	for i := range 1 + r.IntN(4) {
		c := batchColumns[min(i, 1)*r.IntN(len(batchColumns))]
		tab.Columns = append(tab.Columns, meta.Column{Name: fmt.Sprint("c", i), Type: c.typ, Declared: c.declared, Nullable: r.IntN(3) > 0})
		at := r.IntN(i + 1)
		names, good = slices.Insert(names, at, tab.Columns[i].Name), slices.Insert(good, at, c.good[:1+r.IntN(len(c.good))])
	}
	tab.Columns = append(tab.Columns, meta.Column{Name: "omitted", Type: varchar(3), Default: &meta.Default{Kind: meta.DefaultLiteral, Text: "abc"}})
	if r.IntN(3) == 0 {
		tab.Partitioning = meta.Partitioning{Kind: meta.ByRange, Columns: []int{0}}
		tab.Props.Dynamic = meta.Dynamic{Enable: true, Unit: "YEAR", End: 1, Prefix: "p", Zone: "UTC"}
		due, err := partition.Due(tab, testNow)
		if err != nil || len(due) == 0 {
			t.Fatal(due, err)
		}
		tab.Partitions = due
	}
	g, err := NewTarget(tab, names, testNow, time.FixedZone("", 3600), r.IntN(2) == 0)
	if err != nil {
		t.Fatal(err)
	}
	return g, good
}

// randomRows are mostly sound, and mostly spelled alike.
func randomRows(r *rand.Rand, good [][]sender) (sql string, pk *packet) {
	pk = &packet{}
	comma, rarity := oneOf(r, ",", ", ", " ,\n\t"), oneOf(r, 20, 200, 2000)
	rows := make([]string, 1+r.IntN(200))
	for i := range rows {
		first := "?"
		if r.IntN(4*rarity) == 0 {
			first = oneOf(r, " ?", "(?)", "/*)*/?", "?,?", "? ?", "NULL", "")
		}
		rows[i] = "(" + first + strings.Repeat(comma+"?", len(good)-1) + ")"
		for _, from := range good {
			if r.IntN(rarity) == 0 {
				from = oddParams
			}
			oneOf(r, from...)(pk)
		}
	}
	if r.IntN(20) == 0 {
		pk.values = pk.values[:r.IntN(len(pk.values)+1)]
	}
	return strings.Join(rows, comma) + oneOf(r, "", "", "", "", ";", " ON DUPLICATE KEY UPDATE c0 = (1)", comma+rows[0], ",(?"), pk
}

func compareBatchesWithRows(t *testing.T, seed uint64) {
	r := rand.New(rand.NewPCG(seed, 0))
	g, good := randomTarget(t, r)
	byColumn := Decoder{
		Expressions: r.IntN(2) == 0, MaxBytes: oneOf(r, 0, 0, 0, 2000),
		Rejected: oneOf(r, nil, t3), Dump: oneOf(r, nil, func() bool { return true }),
	}
	byRow := byColumn
	byRow.noBatches = true
	got, want := block.New(g.table.Types()), block.New(g.table.Types())
	for range 2 { // the second statement finds a used decoder and block
		sql, pk := randomRows(r, good)
		p, base := pk.params(), got.Rows()
		if r.IntN(20) == 0 {
			p.long = [][]byte{[]byte("2024-01-01")}
		}
		res, err := byColumn.Decode([]byte(sql), 0, p, g, got)
		checkBlock(t, got, base, res, err)
		wantRes, wantErr := byRow.Decode([]byte(sql), 0, p, g, want)
		if !reflect.DeepEqual(err, wantErr) || !reflect.DeepEqual(res, wantRes) || dump(got) != dump(want) {
			t.Fatalf("seed %d:\n got %+v, %v, %q\nwant %+v, %v, %q", seed, res, err, dump(got), wantRes, wantErr, dump(want))
		}
	}
}

func TestBatchesAgreeWithRows(t *testing.T) {
	for seed := range effort.Pick[uint64](50, 300, 5000) {
		compareBatchesWithRows(t, seed)
	}
}

func FuzzBatches(f *testing.F) {
	f.Add(uint64(1))
	f.Fuzz(compareBatchesWithRows)
}

func TestBatchWithACharacterAcrossTwoRows(t *testing.T) {
	pk := &packet{}
	for _, s := range []string{"a", "é", "", "b\xc3", "", "\xa9", "c", ""} {
		pk.str(s)
	}
	tab := table(col("s", varchar(9), true))
	_, err := new(Decoder).Decode([]byte(strings.Repeat(",(?)", 8)[1:]), 0, pk.params(), newTarget(t, tab, nil), block.New(tab.Types()))
	if err == nil || !strings.Contains(err.Error(), "UTF-8") || !strings.Contains(err.Error(), "row=4") {
		t.Error(err)
	}
}

func TestPlainRowsAreBatchedWithoutAllocations(t *testing.T) {
	const rows = 50
	pk := &packet{}
	for i := range int32(rows) {
		pk.long(i)
		pk.str(fmt.Sprint("é", i))
		pk.nul()
	}
	p, g := pk.params(), newTarget(t, t3, nil)
	for _, row := range []string{"(?,?,?)", "(?, ?, ?) ", "( ?,\n\t?, ? )\n"} {
		sql, b := []byte(strings.Repeat(","+row, rows)[1:]), block.New(t3.Types())
		p.rewind()
		d := Decoder{src: sql, params: p, target: g}
		if batched := d.readBatch(b); !batched || b.Rows() != rows {
			t.Errorf("%q: a batch of %d rows", row, b.Rows())
		}
		allocations := testing.AllocsPerRun(10, func() {
			b.Reset()
			if res, err := d.Decode(sql, 0, p, g, b); err != nil || res.Loaded != rows {
				t.Fatal(res, err)
			}
		})
		if allocations > 0 {
			t.Errorf("%q: %v allocations", row, allocations)
		}
	}
}

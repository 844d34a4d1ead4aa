package pk_test

import (
	"bytes"
	"encoding/hex"
	"errors"
	"maps"
	"math"
	"math/rand/v2"
	"slices"
	"testing"

	"github.com/cockroachdb/pebble/v2"
	"github.com/cockroachdb/pebble/v2/vfs"

	"dorisgo/block"
	"dorisgo/storage/keyrun"
	"dorisgo/storage/pk"
	"dorisgo/storage/record"
	"dorisgo/storage/storagetest"
	"dorisgo/value"
)

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

func TestKeyGolden(t *testing.T) {
	for typ, vectors := range map[value.Type]map[string]string{
		{Kind: value.Int}: {
			"NULL": "00", "0": "80", "1": "8101", "255": "81ff", "256": "820100", "-1": "7f", "-2": "7efe",
			"-256": "7e00", "-257": "7dfeff", "2147483647": "847fffffff", "-2147483648": "7b80000000",
		},
		{Kind: value.BigInt}:                          {"1": "8101", "9223372036854775807": "887fffffffffffffff", "-9223372036854775808": "778000000000000000"},
		{Kind: value.LargeInt}:                        {"-2": "7efe", "-170141183460469231731687303715884105728": "6f80000000000000000000000000000000"},
		{Kind: value.Boolean}:                         {"true": "8101"},
		{Kind: value.Double}:                          {"0": "80", "-0": "80", "2": "884000000000000000", "-2": "77c000000000000000"},
		{Kind: value.Date}:                            {"2024-01-01": "824d0b"},
		{Kind: value.DateTime}:                        {"2024-01-01 00:00:00": "87060dd710212000"},
		{Kind: value.Decimal, Precision: 9, Scale: 2}: {"19.99": "8207cf"},
		{Kind: value.VarChar, Length: 9}:              {"": "020001", "a": "02610001", "a\x00b": "026100ff620001", "가": "02eab0800001"},
	} {
		for text, want := range vectors {
			b := block.New([]value.Type{typ})
			if text == "NULL" {
				b.Col(0).AppendNull()
			} else {
				must(t, b.Col(0).AppendText([]byte(text), &block.ConvertOptions{}))
			}
			b.EndRow()
			if got := hex.EncodeToString(b.AppendKey(nil, []int{0}, 0)); got != want {
				t.Errorf("%s %q: got %s, want %s", typ, text, got, want)
			}
			checkDecode(t, b, []int{0})
		}
	}
}

func checkDecode(t *testing.T, b *block.Block, all []int) {
	key, back := b.AppendKey(nil, all, 0), block.New(b.Types())
	if err := pk.DecodeKey(back, key); err != nil || !bytes.Equal(back.AppendKey(nil, all, 0), key) {
		t.Errorf("%x is read as %v, %v", key, back, err)
	}
	if pk.DecodeKey(back, key[:len(key)-1]) == nil {
		t.Errorf("%x is read without its last byte", key)
	}
}

func FuzzKeyOrder(f *testing.F) {
	f.Add("a", "a\x00", int64(0), int64(-1), uint64(1), uint64(1))
	f.Add("", "", int64(-1), int64(-1), uint64(0), uint64(1<<63))
	f.Add("b", "ab", int64(1), int64(0), uint64(0), uint64(256))
	f.Fuzz(func(t *testing.T, s0, s1 string, hi0, hi1 int64, lo0, lo1 uint64) {
		b := block.New([]value.Type{{Kind: value.String}, {Kind: value.LargeInt}})
		b.Col(0).AppendBytes([]byte(s0))
		b.Col(0).AppendBytes([]byte(s1))
		b.Col(1).AppendInt128(value.Int128{Hi: hi0, Lo: lo0})
		b.Col(1).AppendInt128(value.Int128{Hi: hi1, Lo: lo1})
		b.EndRows(2)
		checkDecode(t, b, []int{0, 1})
		for _, cols := range [][]int{{0, 1}, {1, 0}} {
			x, y := b.AppendKey(nil, cols, 0), b.AppendKey(nil, cols, 1)
			if want := b.CompareRows(cols, 0, 1); bytes.Compare(x, y) != want || want != 0 && bytes.HasPrefix(x, y) {
				t.Errorf("%x and %x should compare as %d", x, y, want)
			}
		}
	})
}

func newIndex(t *testing.T) pk.Index {
	db, err := pebble.Open("", &pebble.Options{FS: vfs.NewMem()})
	must(t, err)
	t.Cleanup(func() { db.Close() })
	return pk.Index{DB: db, Prefix: []byte("x"), Apply: func(b *pebble.Batch) error { return b.Commit(pebble.NoSync) }}
}

func begin(t *testing.T, x pk.Index, v pk.Version, parts []*block.Block, sequence bool) *pk.Publish {
	publish := x.Publish
	if x.Runs != nil {
		publish = x.PublishRun
	}
	p, err := publish(v)
	must(t, err)
	for _, b := range parts {
		must(t, p.Add(storagetest.UniqueColumns(sequence), b, 0))
		p.EndPart()
	}
	return p
}

func finish(t *testing.T, x pk.Index, p *pk.Publish) {
	defer p.Close()
	b := &record.Batch{Batch: x.DB.NewBatch()}
	defer b.Close()
	must(t, p.Finish(b))
	must(t, errors.Join(x.Apply(b.Batch), b.RunThen()))
}

func export(t *testing.T, x pk.Index) []byte {
	var buf bytes.Buffer
	x = x.Pin()
	defer x.Unpin()
	n, err := x.Export(x.DB, &buf)
	if err != nil || n != int64(buf.Len()) {
		t.Fatalf("exported %d bytes, reported %d: %v", buf.Len(), n, err)
	}
	return buf.Bytes()
}

func emptyRuns(x pk.Index, lender *pebble.Cache) *keyrun.Set {
	return storagetest.Runs(x.DB, x.Prefix, keyrun.NewCache(lender), storagetest.RunDir{FS: vfs.NewMem()}, 300)
}

// FuzzImportIntoRun: whatever is accepted can be read again.
func FuzzImportIntoRun(f *testing.F) {
	const entry = "\x05\x00\x05\x00\x00\x00"
	f.Add("\x02ka" + entry + "\x0ah\x00\x00\x00\x00\x00\x00\x00\x05a" + entry)
	f.Add("\x02kb" + entry + "\x02ka" + entry)
	f.Add("\x01h" + entry)
	f.Add("\x02ka\x00")
	f.Add("\x00\x04\x00\x00\x00\x00")
	f.Fuzz(func(t *testing.T, data string) {
		x, lender := newIndex(t), pebble.NewCache(1<<20)
		defer lender.Unref()
		x.Runs = emptyRuns(x, lender)
		if x.Import(bytes.NewBufferString(data)) == nil {
			export(t, x)
		} else if x.Runs.Len() > 0 {
			t.Error("a run is left after an error")
		}
	})
}

// TestModel publishes random histories, with publishes that are cut off and with copies
// of the index, and wants exactly the rows marked that a map loses, and the map's
// rows at earlier versions. With the later seeds, the index changes to runs.
func TestModel(t *testing.T) {
	lender := pebble.NewCache(1 << 20)
	defer lender.Unref()
	for seed := range uint64(40) {
		rng, sequence := rand.New(rand.NewPCG(seed, 0)), seed%2 == 0
		x, live, history := newIndex(t), map[pk.Row]int64{}, storagetest.History(rng, 50, sequence)
		values, oldest := map[pk.Row]int64{}, int64(0)
		for n, u := range history {
			for rng.IntN(3) == 0 {
				begin(t, x, u.Version, history[rng.IntN(len(history))].Parts, sequence).Close()
			}
			if x.Runs != nil {
				_, err := x.MergeRuns(keyrun.Lane(rng.IntN(4)/3)*(keyrun.Lanes-1), math.MaxInt64, func() error { return nil })
				must(t, err)
			} else if seed >= 20 && rng.IntN(3) == 0 {
				x.Runs = emptyRuns(x, lender)
			}
			if rng.IntN(10) == 0 {
				data, intoRun := export(t, x), x.Runs.Complete() && n%3 > 0
				x.Prefix, x.Runs = []byte{byte(rng.IntN(3))}, nil
				if intoRun {
					x.Runs = emptyRuns(x, lender)
				}
				must(t, x.Import(bytes.NewReader(data)))
				if intoRun && !bytes.Equal(export(t, x), data) {
					t.Fatalf("seed %d, version %d: the copy differs", seed, u.Number)
				}
			}
			if rng.IntN(5) == 0 {
				to := max(0, u.Number-1-rng.Int64N(10))
				trim(t, x, to)
				oldest = max(oldest, to)
			}
			if n > 0 {
				checkView(t, x, history[n-1-rng.IntN(min(n, 15))], oldest, values)
			}
			finish(t, x, begin(t, x, u.Version, u.Parts, sequence))
			for part, b := range u.Parts {
				for i := range b.Rows() {
					live[pk.At(u.Number, uint32(part), i)] = b.Col(0).Int64(i)
				}
			}
			maps.Copy(values, live)
			must(t, x.Dead(x.DB, u.Number, u.Number, func(row pk.Row, _ int64) {
				if live[row] == 0 {
					t.Errorf("seed %d, version %d: %v is marked but was not alive", seed, u.Number, row)
				}
				delete(live, row)
			}))
			if got := slices.Sorted(maps.Values(live)); !slices.Equal(got, u.Live) {
				t.Fatalf("seed %d, version %d: got %v, want %v", seed, u.Number, got, u.Live)
			}
		}
	}
}

// TestDeleteLeavesNothing follows one delete: its bytes, damage to a copy, and its end.
func TestDeleteLeavesNothing(t *testing.T) {
	x := newIndex(t)
	b := block.New(value.Types(storagetest.UniqueColumns(true)))
	for i, v := range []int64{0, 7, 9, 1} {
		b.Col(i).AppendInt64(v)
	}
	b.EndRow()
	finish(t, x, begin(t, x, pk.Version{Number: 5, CountsAs: 3}, []*block.Block{b}, true))
	data := export(t, x)
	const want = "0d62000000000000000500000000" + "020500" + "0b6400000000000000058107" + "00" + "036b8107" + "0701050002028109" + "0004"
	if got := hex.EncodeToString(data[:len(data)-4]); got != want {
		t.Errorf("the format changed: got %s", got)
	}
	other := newIndex(t)
	for i := range data {
		bad := bytes.Clone(data)
		bad[i] ^= 1
		if other.Import(bytes.NewReader(bad)) == nil || other.Import(bytes.NewReader(data[:i])) == nil {
			t.Errorf("damage at byte %d was not noticed", i)
		}
	}
	trim(t, x, 5)
	finish(t, x, begin(t, x, pk.Version{Number: 6, Forget: 5}, nil, true))
	must(t, x.Sweep(6, func(pk.Row, int64) bool { return true }))
	const bookmarks = "0166" + "0a00000000000000058107" + "016f" + "0105" + "0004"
	if got := export(t, x); hex.EncodeToString(got[:len(got)-4]) != bookmarks {
		t.Errorf("%x is left", got)
	}
}

func TestSort(t *testing.T) {
	rng := rand.New(rand.NewPCG(1, 0))
	for _, versions := range []int64{1, 300, 1 << 40} {
		rows := make([]pk.Row, 1000)
		for i := range rows {
			rows[i] = pk.At(2+rng.Int64N(versions), rng.Uint32N(3), rng.IntN(70_000))
		}
		want := slices.SortedFunc(slices.Values(rows), pk.Row.Compare)
		pk.Sort(rows)
		if !slices.Equal(rows, want) {
			t.Errorf("rows of %d versions are out of order", versions)
		}
	}
}

package keyrun

import (
	"encoding/hex"
	"fmt"
	"slices"
	"testing"

	"github.com/cockroachdb/pebble/v2"

	"dorisgo/storage/mend"
)

func TestGolden(t *testing.T) {
	w := (&Set{InlineBytes: 1 << 10}).newWriter()
	w.add([]byte("ab"), Entry{1, 7}, 3)
	w.add([]byte("ab"), Entry{0, 5, 9}, 0)
	w.add([]byte("ac"), Entry{0, 6}, 0)
	r, err := w.finish()
	const want = "0002026162010702000300050901010263000600" + // the block
		"010000000000000000006361000000000000000014000000828816160200000061632040808000a4812000" + // the section
		"01000000000000000000636114000000000000002b000000ece8f1e902000000616300" + // the root
		" 000000000000000000000000000000006223abfe9e9403070d0504"
	if got := hex.EncodeToString(r.held) + " " + hex.EncodeToString(r.encode()); err != nil || got != want {
		t.Errorf("the format changed: got %s, %v", got, err)
	}
}

// FuzzPages reads a block and a section that match their checksums, whatever they hold.
func FuzzPages(f *testing.F) {
	block := appendItem(appendItem(nil, 0, []byte("ab"), Entry{0, 2}), 1, []byte("c"), make(Entry, 200))
	var section children
	section.add([]byte("ac"), ref{0, uint32(len(block) + 1), mend.Checksum(append(block, pagePlain))})
	f.Add(block, section.moveTo(nil), []byte("ab"))
	f.Add(block[:9], []byte{1, 0, 0, 0}, []byte("b"))
	lender := pebble.NewCache(1 << 20)
	defer lender.Unref()
	f.Fuzz(func(t *testing.T, block, section, key []byte) {
		w := (&Set{InlineBytes: 1 << 30, Cache: NewCache(lender)}).newWriter()
		w.block, w.items, w.last, w.keys = block, blockBytes, []byte("ac"), []fingerprint{fingerprintOf(key)}
		w.endBlock()
		w.endSection()
		w.root.add([]byte("z"), w.put(section, pagePlain))
		run, _ := w.finish()
		run.corrected.Store(true)
		r := List{run}.Read(Scan)
		defer r.Close()
		if e, _ := r.Get(key, 5); e != nil && e.Version() > 5 {
			t.Errorf("got version %d", e.Version())
		}
		for _, descending := range []bool{false, true} {
			r.Start(key, descending)
			for range 5 {
				r.Next(5)
			}
		}
	})
}

func TestFilter(t *testing.T) {
	const n = blockItems * sectionBlocks
	for _, format := range []string{"%d", "%020d", "%d and a long common suffix"} {
		var keys []fingerprint
		for i := range 11 * n {
			keys = append(keys, fingerprintOf(fmt.Appendf(nil, format, i)))
		}
		f := filter(appendFilter(nil, keys[:n]))
		if passed := 10*n - len(slices.DeleteFunc(keys[n:], f.mayHave)); passed > 10*n/70 {
			t.Errorf("%s: %d of %d absent keys pass", format, passed, 10*n)
		}
	}
}

// TestPolicy: runs stay few and entries are rarely rewritten, whatever the sizes of the versions.
func TestPolicy(t *testing.T) {
	for name, size := range map[string]func(i int64) int64{
		"equal":       func(int64) int64 { return 1 << 15 },
		"alternating": func(i int64) int64 { return 100 + i%2<<20 },
		"ruler":       func(i int64) int64 { return (i & -i) * (i & -i) << 12 },
		"shrinking":   func(i int64) int64 { return 1 << 40 >> (i % 40) },
	} {
		var l List
		var rewritten int64
		for i := range int64(2000) {
			l = append(l, &Run{size: size(i + 1)})
			for inputs := l.due(0, 1<<62); inputs != nil; inputs = l.due(0, 1<<62) {
				l, rewritten = l.with(inputs, &Run{size: inputs.size()}), rewritten+inputs.size()
			}
			if len(l) > Crowd || rewritten > 6*l.size() {
				t.Fatalf("%s: version %d leaves %d runs, and rewrote %d bytes for %d", name, i, len(l), rewritten, l.size())
			}
		}
	}
}

// Used returns the memory and the number of open files.
func (c *Cache) Used() (bytes int64, files int) { return c.bytes.Load(), len(c.open) }

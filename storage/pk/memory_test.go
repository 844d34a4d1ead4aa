package pk_test

import (
	"fmt"
	"testing"

	"github.com/cockroachdb/pebble/v2"
	"github.com/cockroachdb/pebble/v2/vfs"

	"dorisgo/block"
	"dorisgo/storage/keyrun"
	"dorisgo/storage/pk"
	"dorisgo/storage/storagetest"
	"dorisgo/value"
)

// Each part begins at low keys again, and those wait in memory until they fill a batch.
func TestLongKeysFillABatch(t *testing.T) {
	lender, fs, x := pebble.NewCache(1<<20), vfs.NewMem(), newIndex(t)
	defer lender.Unref()
	x.Runs = storagetest.Runs(x.DB, x.Prefix, keyrun.NewCache(lender), storagetest.RunDir{FS: fs}, 64<<10)
	cols := storagetest.UniqueColumns(false)
	cols[1].Type = value.Type{Kind: value.String}
	p, err := x.PublishRun(pk.Version{Number: 2})
	must(t, err)
	for _, keys := range [][2]int{{1200, 1201}, {0, 1200}} {
		b := block.New(value.Types(cols))
		for k := keys[0]; k < keys[1]; k++ {
			b.Col(1).AppendBytes(fmt.Appendf(nil, "%04d%4092s", k, ""))
			for _, i := range []int{0, 2, 3} {
				b.Col(i).AppendInt64(0)
			}
			b.EndRow()
		}
		must(t, p.Add(cols, b, 0))
		p.EndPart()
	}
	files, err := fs.List("")
	if err != nil || len(files) == 0 {
		t.Errorf("all keys are still in memory: files %v, %v", files, err)
	}
	finish(t, x, p)
}

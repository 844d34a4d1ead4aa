package export_test

import (
	"errors"
	"strings"
	"testing"

	"dorisgo/block/blocktest"
	"dorisgo/storage"
	"dorisgo/storage/storagetest"
	"dorisgo/value"
)

// A table may be larger than the disks, so neither split documents nor added defaults may need its cold rows.
func TestColdFilesAreNotCopied(t *testing.T) {
	for _, model := range []string{"duplicate", "unique"} {
		bucket := new(storagetest.Bucket)
		p := newPlainTablet(t, model, 0, func(o *options) {
			o.Objects, o.Files.GroupBytes, o.Splits = bucket.Client(), 64<<10, func(int64) bool { return true }
		})
		p.add(value.Type{Kind: value.Variant}, nil)
		p.load(3000, func(i int) int { return i })
		_, err := p.e.Cool(t.Context(), 1, storage.TabletReplica{TabletID: 1}, p.version, storagetest.Location)
		p.must(errors.Join(err, p.close()))
		p.options.Objects = bucket.Client() // without what the upload has left in memory
		p.start()
		check := func() {
			t.Helper()
			before := bucket.Gets.Load()
			release(p.files())
			if n := bucket.Gets.Load() - before; n > 0 {
				t.Errorf("%s: %d requests for a list of files with %d columns", model, n, len(p.columns()))
			}
			release(p.compare(p.request()))
		}
		check()
		for _, typ := range blocktest.Types {
			c := blocktest.Random(p.rng, []value.Column{{Type: typ}}, 1).Col(0)
			p.add(typ, new(string(value.AppendText(nil, typ, c.Raw(0)))))
		}
		p.add(value.Type{Kind: value.String}, new(strings.Repeat("long", 100)))
		check()
	}
}

package repair_test

import (
	"bytes"
	"errors"
	"log/slog"
	"math/rand/v2"
	"slices"
	"testing"

	"github.com/cockroachdb/pebble/v2/vfs"

	"dorisgo/storage/disk"
	"dorisgo/storage/mend"
	"dorisgo/storage/record"
	"dorisgo/storage/repair"
)

// TestCloseGaps loses some keys of a root with two tablets, of which only 11 is touched.
func TestCloseGaps(t *testing.T) {
	for _, tc := range []struct {
		name string
		lost []byte
		// want is what is left of the record of tablet 11, nil for nothing.
		want    *record.Tablet
		forgets bool
	}{
		{"nothing of it", record.Key(record.KeyOwner), &record.Tablet{PartitionID: 1, Base: 1}, false},
		{"its record", record.Key(record.KeyTablet, 11), nil, true},
		{"its rowsets", record.Key(record.KeyLive, 11), &record.Tablet{PartitionID: 1, Base: 1, Hole: 2, Added: true}, false},
	} {
		t.Run(tc.name, func(t *testing.T) {
			must := func(err error) {
				t.Helper()
				if err != nil {
					t.Fatal(err)
				}
			}
			o := disk.Options{FS: vfs.NewMem(), Logger: slog.New(slog.DiscardHandler), Rand: rand.NewChaCha8([32]byte{}), MinFreeBytes: -1, Repair: repair.CloseGaps}
			r, err := disk.Open(t.Context(), "/r", o)
			must(err)
			sound := record.Tablet{PartitionID: 1, Base: 1}
			damage := disk.Damage{Kept: "damaged-1", Gaps: mend.Gaps{{From: tc.lost, To: append(slices.Clone(tc.lost), 0)}}}
			must(r.SetSync(record.Key(record.KeyTablet, 11), sound.Encode()))
			must(r.SetSync(record.Key(record.KeyTablet, 12), sound.Encode()))
			must(errors.Join(r.NoteDamage(damage), r.Close()))

			r, err = disk.Open(t.Context(), "/r", o)
			must(err)
			defer r.Close()
			for id, want := range map[int64]*record.Tablet{11: tc.want, 12: &sound} {
				got, err := r.Get(record.Key(record.KeyTablet, id))
				must(err)
				if want == nil && got != nil || want != nil && !bytes.Equal(got, want.Encode()) {
					t.Errorf("tablet %d is %x, want %+v", id, got, want)
				}
			}
			var loss repair.Loss
			loss.Add(r.Damage())
			if loss.Forgets() != tc.forgets || loss.Tablet(11) != tc.forgets || loss.Tablet(12) {
				t.Errorf("the loss is %+v", loss)
			}
		})
	}
}

package retention

import (
	"errors"
	"testing"

	"dorisgo/meta"
)

func TestSize(t *testing.T) {
	scenario(t, "today is never erased", func(w *world) {
		w.create(meta.Dynamic{RetentionBytes: 1}, -2)
		w.round()
		w.keeps(0)
		w.says("9 bytes above", 1)
	})
	scenario(t, "dead rows do not count", func(w *world) {
		w.create(meta.Dynamic{RetentionBytes: 10}, 0)
		w.Report(w.parts[0], 100, 90, 0)
		w.round()
		w.says("", 0)
	})
}

// Days -4 and -3 are in S3, and have late rows that exceed the bound. The three local days just fit.
func TestColdPartitionsAreSpared(t *testing.T) {
	all := []int{-4, -3, -2, -1, 0}
	for _, c := range []struct {
		name string
		// reported says that the reports know of S3, as they do not just after a tablet has cooled.
		reported bool
		edit     func(backend int, a *answer) error
		left     []int
		status   string
	}{
		{name: "reported", reported: true, left: all, status: "erases no cold partition"},
		{name: "true answers", left: all, status: "has just cooled"},
		{name: "a smaller replica that has not cooled", left: all, status: "has just cooled", edit: func(backend int, a *answer) error {
			if backend == 0 {
				a.Local, a.Bytes = true, a.Bytes-1
			}
			return nil
		}},
		{name: "a burst while the cold tablets are silent", left: []int{-4, -3, -1, 0}, status: "no answer", edit: func(_ int, a *answer) error {
			if !a.Local {
				return errors.New("no answer")
			}
			a.Bytes = 12
			return nil
		}},
	} {
		scenario(t, c.name, func(w *world) {
			w.Do(&meta.PutResource{Resource: meta.Resource{Name: "r", Location: "s3://b"}})
			w.Do(&meta.PutStoragePolicy{Policy: meta.StoragePolicy{Name: "p", Resource: "r"}})
			w.fill(w.Create(meta.UniqueKeys, meta.Properties{StoragePolicy: "p", Dynamic: meta.Dynamic{RetentionBytes: 30}}, -4, 0).ID, -4)
			if c.reported {
				w.Report(w.parts[-4], 100, 0, 1000)
				w.Report(w.parts[-3], 100, 0, 1000)
			}
			w.measure = func(day, backend int, a *answer) error {
				if day < -2 {
					a.Local, a.Bytes = false, 100
				}
				if c.edit == nil {
					return nil
				}
				return c.edit(backend, a)
			}
			w.round()
			w.keeps(c.left...)
			w.says(c.status, 1)
		})
	}
}

package export_test

import (
	"errors"
	"log/slog"
	"os"
	"path/filepath"
	"testing"
	"testing/synctest"
	"time"

	"github.com/cockroachdb/pebble/v2/vfs"

	"dorisgo/be/pins"
	"dorisgo/rpc/bepb"
	"dorisgo/rpc/schema"
	"dorisgo/storage/export"
)

// slowDerivedDisk takes its time for each derived file.
type slowDerivedDisk struct {
	vfs.FS
	takes time.Duration
}

func (d slowDerivedDisk) MkdirAll(dir string, perm os.FileMode) error {
	if filepath.Base(dir) == "derived" {
		time.Sleep(d.takes)
	}
	return d.FS.MkdirAll(dir, perm)
}

// A reader that tries again asks for a newer version, which needs as much work. So that work is
// awaited, and the backend sends heartbeats to the frontend meanwhile.
func TestBusyTabletsAreListed(t *testing.T) {
	const rows = 2000
	fewKeys := func(p *plainTablet) { p.load(rows, func(i int) int { return rows + i%5 }) }
	manyKeys := func(p *plainTablet) { p.load(rows, func(i int) int { return i }) }
	deletes := func(p *plainTablet) { fewKeys(p); (&plainModel{plainTablet: p}).delete() }
	for _, tc := range []struct {
		name, model string
		write       func(*plainTablet)
	}{
		{"new rows are folded", "aggregate", fewKeys},
		{"all rows are folded", "aggregate", manyKeys},
		{"rows are replaced", "unique", manyKeys},
		{"rows are deleted", "duplicate", func(p *plainTablet) { deletes(p); p.must(p.e.Flush(p.Context(), 1)) }},
	} {
		t.Run(tc.name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				p := newPlainTablet(t, tc.model, 0, func(o *options) {
					o.FS, o.LargeWorkBytes = slowDerivedDisk{vfs.Default, 10 * time.Second}, 2<<10
				})
				manyKeys(p)
				p.compact()
				release(p.files()) // which verifies the file
				r := pins.New(1, p.e, p.x, func() pins.Limits {
					return pins.Limits{Keep: time.Hour, MaxKeep: time.Hour, Files: 99, RetiredBytes: func(int64) int64 { return 1 << 30 }}
				}, slog.New(slog.DiscardHandler))
				defer r.Close()
				for range 3 {
					tc.write(p)
					listBusyTablet(p, r)
				}
			})
		})
	}
}

func listBusyTablet(p *plainTablet, r *pins.Registry) {
	q := &bepb.PinFilesRequest{
		User: "ann", TableId: 1, Moment: uint64(p.version), Columns: schema.ToPB(p.columns()),
		Tablets: []*bepb.ScanTablet{{PartitionId: 1, TabletId: 1, Version: p.version}},
	}
	heard, rows := time.Now(), 0
	err := r.Pin(p.Context(), q, func(reply *bepb.PinFilesReply) error {
		if silence := time.Since(heard); silence > 2*time.Second {
			p.Errorf("the backend was silent for %s", silence)
		}
		heard = time.Now()
		for _, tablet := range reply.Tablets {
			for _, f := range tablet.Files {
				rows += int(f.Rows - f.Deletes.GetRows())
			}
		}
		return nil
	})
	if want := len(p.selected(p.request())); err != nil || rows != want {
		p.Errorf("version %d has %d rows, want %d: %v", p.version, rows, want, err)
	}
}

func TestTheWaitForABusyTabletEnds(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		p := newPlainTablet(t, "duplicate", 0, func(o *options) { o.FS, o.LargeWorkBytes = slowDerivedDisk{vfs.Default, time.Hour}, 500 })
		p.load(200, func(i int) int { return i })
		req, began := p.request(), time.Now()
		_, err := p.x.Files(t.Context(), req)
		if e, ok := errors.AsType[*export.PreparingError](err); !ok || !e.Recurring || time.Since(began) != 100*time.Second {
			t.Errorf("got %v after %s", err, time.Since(began))
		}
		if work := p.x.LargeWork(); len(work) != 1 || !work[req.TableID].Equal(began) {
			t.Errorf("the work that goes on is listed as %v", work)
		}
		gone := errors.New("the frontend is gone")
		req.Progress = func() error { return gone }
		if _, err := p.x.Files(t.Context(), req); !errors.Is(err, gone) {
			t.Errorf("got %v", err)
		}
	})
}

func TestTablesTakeTurnsAndEndWhenDropped(t *testing.T) {
	const flooder, other, tablets, takes = 1, 2, 12, time.Minute
	synctest.Test(t, func(t *testing.T) {
		p := newPlainTablet(t, "duplicate", 0, func(o *options) { o.FS, o.LargeWorkBytes = slowDerivedDisk{vfs.Default, takes}, 500 })
		for p.tablet = 1; p.tablet <= tablets; p.tablet++ {
			p.version = 1
			p.load(200, func(i int) int { return i })
		}
		ask := func(table, tablet int64) error {
			req := plainRequest(tablet, tablet, p.version, p.columns())
			req.TableID = table
			files, err := p.x.Files(t.Context(), req)
			release(files)
			return err
		}
		for tablet := range int64(tablets - 1) {
			go ask(flooder, tablet+1)
		}
		synctest.Wait()
		began := time.Now()
		if err := ask(other, tablets); err != nil || time.Since(began) > takes {
			t.Errorf("the other table got %v after %s", err, time.Since(began))
		}
		time.Sleep(takes) // the flooder's callers have given up
		p.x.EndDropped(func(id int64) bool { return id != flooder })
		time.Sleep(takes) // for those that are at the disk
		synctest.Wait()
		if work := p.x.LargeWork(); len(work) != 0 {
			t.Errorf("the work on a dropped table goes on: %v", work)
		}
		if err := ask(flooder, tablets-1); err != nil {
			t.Errorf("a recovered table got %v", err)
		}
	})
}

package pins

import (
	"context"
	"fmt"
	"io"
	"log/slog"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"dorisgo/block/parquet"
	"dorisgo/doriserr"
	"dorisgo/internal/filesum"
	"dorisgo/internal/s3serve"
	"dorisgo/rpc/bepb"
	"dorisgo/storage"
	"dorisgo/storage/export"
)

const (
	table    = 100
	fileSize = 10
)

// world is a registry over tablets whose files are names. A name "a+d" is a data file a with the
// delete file d, and a file's content is its name.
type world struct {
	*Registry
	t *testing.T

	mu      sync.Mutex
	limit   Limits
	live    map[int64][]string
	version int64
	short   bool
	// failures answer for some tablets; asked counts the calls, held the handles that are out.
	failures    map[int64]error
	asked, held int
	// opening is called once, by the next Open of a handle.
	opening func()
}

// inWorld runs a test on a fake clock, and checks that it leaves no handle behind.
func inWorld(t *testing.T, test func(w *world)) {
	synctest.Test(t, func(t *testing.T) {
		w := &world{t: t, live: map[int64][]string{}, failures: map[int64]error{}}
		w.setLimits(1000, 1000*fileSize)
		w.Registry = newRegistry(7, w, func() Limits {
			defer w.lock()()
			return w.limit
		}, slog.New(slog.DiscardHandler))
		go w.Run(t.Context())
		w.pass(time.Millisecond) // so that no step coincides with a sweep
		test(w)
		if w.Close(); w.held != 0 {
			t.Errorf("%d handles are left", w.held)
		}
	})
}

func (w *world) lock() func() {
	w.mu.Lock()
	return w.mu.Unlock
}

func (w *world) setLimits(files int, bytes int64) {
	defer w.lock()()
	w.limit = Limits{Keep: 10 * time.Minute, MaxKeep: time.Hour, Files: files, RetiredBytes: func(int64) int64 { return bytes }}
}

func (w *world) pass(d time.Duration) {
	time.Sleep(d)
	synctest.Wait()
}

// set makes a new version, in which a tablet has these files.
func (w *world) set(tablet int64, names ...string) {
	defer w.lock()()
	w.live[tablet] = names
	w.version++
}

// request asks for tablets at the current version, which is also its moment.
func (w *world) request(user string, tablets ...int64) *bepb.PinFilesRequest {
	q := &bepb.PinFilesRequest{User: user, TableId: table, Moment: uint64(w.version), Columns: []*bepb.ColumnDesc{{UniqueId: 1}}, Known: map[int64]uint64{}}
	for _, id := range tablets {
		q.Tablets = append(q.Tablets, &bepb.ScanTablet{TabletId: id, Version: w.version, Alternatives: true})
	}
	return q
}

// ask returns the files that are sent, and notes the digests in q as a frontend would.
func (w *world) ask(q *bepb.PinFilesRequest) (files []*bepb.PinnedFile, err error) {
	known := map[int64]uint64{}
	err = w.Pin(w.t.Context(), q, func(r *bepb.PinFilesReply) error {
		for _, t := range r.Tablets {
			files, known[t.TabletId] = append(files, t.Files...), t.Digest
		}
		return nil
	})
	q.Known = known
	return files, err
}

// pin returns the moment.
func (w *world) pin(user string, tablets ...int64) uint64 {
	w.t.Helper()
	q := w.request(user, tablets...)
	if _, err := w.ask(q); err != nil {
		w.t.Fatal(err)
	}
	return q.Moment
}

func (w *world) refused(user string, tablet int64, text string) {
	w.t.Helper()
	_, err := w.ask(w.request(user, tablet))
	if _, placed := doriserr.PlaceOf(err); placed || !doriserr.Is(err, doriserr.ExceededLimit) || !strings.Contains(err.Error(), text) {
		w.t.Errorf("error %v, want a limit with %q", err, text)
	}
}

func (w *world) reads(name string) bool {
	w.t.Helper()
	o, err := w.Open(w.t.Context(), s3serve.Path{Table: table, Node: s3serve.BackendNode(7), Name: name})
	if err != nil {
		if !doriserr.Is(err, doriserr.VersionGone) {
			w.t.Errorf("%s: %v", name, err)
		}
		return false
	}
	defer o.Close()
	if got, err := io.ReadAll(io.NewSectionReader(o, 0, o.Size())); err != nil || strings.TrimSpace(string(got)) != name {
		w.t.Errorf("%s has %q, %v", name, got, err)
	}
	return true
}

// want reads files, of which those with a minus must be gone.
func (w *world) want(names ...string) {
	w.t.Helper()
	for _, name := range names {
		if name, gone := strings.CutPrefix(name, "-"); w.reads(name) == gone {
			w.t.Errorf("%s can be read: %t", name, gone)
		}
	}
}

func (w *world) WaitPublished(ctx context.Context, _, _ int64) error {
	<-ctx.Done()
	return &storage.NotYetError{}
}

func (w *world) space() (int64, bool) {
	defer w.lock()()
	return 1 << 30, w.short
}

func (w *world) files(_ context.Context, req export.Request) (files []dataFile, err error) {
	defer w.lock()()
	if w.asked++; w.failures[req.TabletID] != nil {
		return nil, w.failures[req.TabletID]
	}
	for _, entry := range w.live[req.TabletID] {
		hold := func(name string) file {
			if name == "" {
				return file{}
			}
			w.held++
			return file{&fakeHandle{w: w, tablet: req.TabletID, name: name}, name, 1, fileSize}
		}
		data, deletes, _ := strings.Cut(entry, "+")
		files = append(files, dataFile{file: hold(data), deletes: hold(deletes), columns: []parquet.ColumnStats{{UniqueID: 1, NaNs: -1, Lower: []byte{}, Upper: []byte("z")}}})
	}
	return files, nil
}

type fakeHandle struct {
	w        *world
	tablet   int64
	name     string
	released bool
}

type fakeFile struct {
	io.ReaderAt
	io.Closer
}

func (h *fakeHandle) Open() (filesum.File, error) {
	if f := h.w.opening; f != nil {
		h.w.opening = nil
		f()
	}
	defer h.w.lock()()
	if h.released {
		return nil, doriserr.New(doriserr.VersionGone, "released")
	}
	return fakeFile{strings.NewReader(fmt.Sprintf("%*s", fileSize, h.name)), io.NopCloser(nil)}, nil
}

func (h *fakeHandle) Retired() bool {
	defer h.w.lock()()
	for _, entry := range h.w.live[h.tablet] {
		if data, deletes, _ := strings.Cut(entry, "+"); data == h.name || deletes == h.name {
			return false
		}
	}
	return true
}

func (h *fakeHandle) Release() {
	defer h.w.lock()()
	if h.released {
		h.w.t.Errorf("%s is released twice", h.name)
	}
	h.released = true
	h.w.held--
}

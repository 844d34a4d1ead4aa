package pins

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"google.golang.org/protobuf/proto"

	"dorisgo/doriserr"
	"dorisgo/rpc/bepb"
	"dorisgo/storage"
	"dorisgo/storage/export"
	"dorisgo/storage/replica"
)

func TestWhatAFileSays(t *testing.T) {
	inWorld(t, func(w *world) {
		w.set(1, "a+d")
		files, err := w.ask(w.request("ann", 1))
		want := &bepb.PinnedFile{
			TabletId: 1, Name: "a", Rows: 1, Bytes: fileSize, Deletes: &bepb.PinnedDeletes{Name: "d", Rows: 1, Bytes: fileSize},
			Columns: []*bepb.ColumnStats{{UniqueId: 1, Nulls: new(int64(0)), Lower: []byte{}, Upper: []byte("z")}},
		}
		if err != nil || len(files) != 1 || !proto.Equal(files[0], want) {
			w.t.Errorf("%v, %v, want %v", files, err, want)
		}
	})
}

func TestOnlyChangesCost(t *testing.T) {
	for name, tc := range map[string]struct {
		change      func(*world, *bepb.PinFilesRequest)
		asked, sent int
	}{
		"nothing":                {func(*world, *bepb.PinFilesRequest) {}, 0, 0},
		"a version without rows": {func(_ *world, q *bepb.PinFilesRequest) { q.Tablets[0].Version++ }, 1, 0},
		"a delete":               {func(w *world, q *bepb.PinFilesRequest) { w.set(2, "c+d"); q.Tablets[1].Version++ }, 1, 1},
		"a compaction":           {func(w *world, _ *bepb.PinFilesRequest) { w.set(1, "merged") }, 1, 1},
		"a column":               {func(_ *world, q *bepb.PinFilesRequest) { q.Columns[0].UniqueId++ }, 2, 3},
		"another user":           {func(_ *world, q *bepb.PinFilesRequest) { q.User = "bob" }, 2, 0},
		"another frontend":       {func(_ *world, q *bepb.PinFilesRequest) { q.Known = nil }, 2, 3},
		"the pins have ended":    {func(w *world, _ *bepb.PinFilesRequest) { w.pass(time.Hour) }, 2, 0},
	} {
		inWorld(t, func(w *world) {
			w.set(1, "a", "b")
			w.set(2, "c")
			q := w.request("ann", 1, 2)
			w.ask(q)
			w.pass(reuseFor / 2)
			tc.change(w, q)
			w.asked = 0
			if files, err := w.ask(q); err != nil || w.asked != tc.asked || len(files) != tc.sent || len(q.Known) != 2 {
				w.t.Errorf("%s: %d tablets were asked and %d files sent, want %d and %d: %v", name, w.asked, len(files), tc.asked, tc.sent, err)
			}
			w.pass(10*time.Minute - time.Second)
			w.want("c")
		})
	}
}

func TestManyFilesComeInSeveralReplies(t *testing.T) {
	inWorld(t, func(w *world) {
		var names []string
		for i := range replyStats + 1 {
			names = append(names, fmt.Sprint(i))
		}
		w.setLimits(len(names), 0)
		w.set(1, names...)
		var sizes []int
		err := w.Pin(w.t.Context(), w.request("ann", 1), func(r *bepb.PinFilesReply) error {
			sizes = append(sizes, len(r.Tablets[0].Files))
			return nil
		})
		if err != nil || fmt.Sprint(sizes) != fmt.Sprint([]int{replyStats, 1}) {
			w.t.Errorf("%v, %v", sizes, err)
		}
	})
}

func TestFailuresOfATablet(t *testing.T) {
	for _, tc := range []struct {
		err    error
		kind   doriserr.Kind
		placed bool
		text   string
		// goesOn says that the other tablets are asked too.
		goesOn bool
	}{
		{&replica.BehindError{TabletID: 1}, doriserr.VersionGone, true, "tablet 1 on backend 7", false},
		{&storage.NotYetError{}, doriserr.NotPublished, true, "timed out after 1s", false},
		{&export.PreparingError{TabletID: 1, Work: "a copy"}, doriserr.Blocked, false, "a copy", true},
		{&export.PreparingError{TabletID: 1, Work: "a step", Recurring: true}, doriserr.Blocked, false, "a step", false},
	} {
		inWorld(t, func(w *world) {
			var tablets []int64
			for id := range int64(3 * listers) {
				tablets, w.failures[id+1] = append(tablets, id+1), tc.err
			}
			_, err := w.ask(w.request("ann", tablets[:1]...))
			err = doriserr.FromStatus(doriserr.ToStatus(err))
			if _, placed := doriserr.PlaceOf(err); placed != tc.placed || !doriserr.Is(err, tc.kind) || !strings.Contains(err.Error(), tc.text) {
				w.t.Errorf("%v became %v, with a place: %t", tc.err, err, placed)
			}
			w.asked = 0
			if w.ask(w.request("ann", tablets...)); (w.asked == len(tablets)) != tc.goesOn {
				w.t.Errorf("%d tablets were asked despite %v", w.asked, tc.err)
			}
		})
	}
}

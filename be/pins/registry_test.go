package pins

import (
	"testing"
	"time"

	"dorisgo/doriserr"
	"dorisgo/internal/s3serve"
	"dorisgo/rpc/bepb"
)

func TestOnlyPinnedFilesOfTheTableOpen(t *testing.T) {
	inWorld(t, func(w *world) {
		w.set(1, "a+d")
		w.set(2, "b")
		w.want("-a")
		w.pin("ann", 1)
		w.want("a", "d", "-b", "-../a", "-")
		if _, err := w.Open(w.t.Context(), s3serve.Path{Table: table + 1, Node: s3serve.BackendNode(7), Name: "a"}); !doriserr.Is(err, doriserr.VersionGone) {
			w.t.Errorf("a file of another table: %v", err)
		}
	})
}

func TestPinsOutlastTheirFilesAndExpire(t *testing.T) {
	inWorld(t, func(w *world) {
		w.set(1, "a+d")
		w.pin("ann", 1)
		w.set(1, "merged")
		w.pass(10*time.Minute - time.Second)
		if got, want := w.Stats(), (Stats{Pins: 2, Bytes: 2 * fileSize, RetiredBytes: 2 * fileSize}); got != want || w.held != 2 {
			w.t.Errorf("%+v with %d handles, want %+v", got, w.held, want)
		}
		w.pass(time.Second)
		w.want("-a", "-d")
		w.pass(sweepEvery)
		if got := w.Stats(); got != (Stats{}) || w.held+len(w.users)+len(w.tables) != 0 {
			w.t.Errorf("%+v, %d handles, %d users and %d tables are left", got, w.held, len(w.users), len(w.tables))
		}
	})
}

// An engine reads one file after the other, so each read has to keep the rest.
func TestAReadKeepsItsMomentUpToTheMaximum(t *testing.T) {
	inWorld(t, func(w *world) {
		w.set(1, "earlier")
		w.set(2, "unread")
		w.pin("ann", 1, 2)
		w.set(1, "read")
		w.pin("ann", 1, 2)
		w.set(1, "later")
		w.pin("ann", 1, 2)
		for range 6 {
			w.pass(9 * time.Minute)
			w.want("read")
		}
		w.want("-earlier", "-later")
		w.pass(6*time.Minute - time.Second)
		w.want("unread", "read")
		w.pass(time.Second)
		w.want("-unread", "-read")
	})
}

func TestRenewal(t *testing.T) {
	inWorld(t, func(w *world) {
		renew := func(user string, moment uint64, want time.Duration) {
			w.t.Helper()
			reply := w.Renew(&bepb.RenewFilesRequest{User: user, TableId: table, Moment: moment})
			if got := time.Duration(reply.GetKeepMs()) * time.Millisecond; got != want || (reply.KeepMs == nil) != (want == 0) {
				w.t.Errorf("%s renews moment %d: %v, want %v", user, moment, reply, want)
			}
		}
		var moments []uint64
		for _, name := range []string{"a", "b", "c"} {
			w.set(1, name)
			moments = append(moments, w.pin("ann", 1))
		}
		renew("bob", moments[0], 0)
		for range 5 {
			w.pass(9 * time.Minute)
			renew("ann", moments[0], 10*time.Minute)
			renew("ann", 0, 10*time.Minute)
		}
		renew("ann", moments[1], 0)
		w.pass(9 * time.Minute)
		renew("ann", moments[0], 6*time.Minute)
		w.want("a", "-b", "c")
	})
}

func TestAFileOpensWhileItIsListedAgain(t *testing.T) {
	inWorld(t, func(w *world) {
		w.set(1, "a")
		w.pin("ann", 1)
		w.opening = func() { w.pin("ann", 1) }
		w.want("a")
	})
}

func TestAClosedRegistryPinsNothing(t *testing.T) {
	inWorld(t, func(w *world) {
		w.set(1, "a")
		w.pin("ann", 1)
		w.Close()
		if _, err := w.ask(w.request("ann", 1)); !doriserr.Is(err, doriserr.Stopping) {
			w.t.Error(err)
		}
		w.want("-a")
	})
}

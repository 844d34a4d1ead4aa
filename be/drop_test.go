package be

import (
	"io"
	"log/slog"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"dorisgo/meta"
	"dorisgo/storage"
)

// lines counts the log lines that have a text.
type lines struct {
	text string
	mu   sync.Mutex
	n    int
}

func (l *lines) Write(b []byte) (int, error) {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.n += strings.Count(string(b), l.text)
	return len(b), nil
}

func (l *lines) count() int {
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.n
}

// TestADroppedPartitionGoesOnce: only a backend that has seen it in the catalog skips the trash.
func TestADroppedPartitionGoesOnce(t *testing.T) {
	for text, away := range map[string]bool{"a dropped partition was erased": false, "a dropped partition was moved to the trash": true} {
		synctest.Test(t, func(t *testing.T) {
			log := &lines{text: text}
			l := startLogged(t, slog.New(slog.NewTextHandler(log, nil)))
			if _, err := l.n.Writer.TxnCommit(t.Context(), normalLoad(l.f, "mine", 1, 1, io.EOF)); err != nil {
				t.Fatal(err)
			}
			if away {
				if err := l.n.Stop(t.Context()); err != nil {
					t.Fatal(err)
				}
			}
			if _, err := l.f.Propose(t.Context(), &meta.DropTable{DB: "d", Name: "t", Force: true}); err != nil {
				t.Fatal(err)
			}
			if away {
				l.port = secondPort
				l.start()
			}
			time.Sleep(3 * dropEvery)
			soon := log.count()
			time.Sleep(2 * askEvery)
			l.end()
			if soon != 1 || log.count() != 1 {
				t.Errorf("%q was logged %d times soon and %d in all, want once", text, soon, log.count())
			}
		})
	}
}

func TestADroppedReplicaMakesWayForItsSuccessor(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		l := startLogged(t, slog.New(slog.DiscardHandler))
		defer l.end()
		table := theTable(l.f)
		p := table.Partitions[0]
		var dropped []storage.TabletReplica
		for _, tablet := range p.Tablets {
			// The tablet's id stands for one that was given out before the replica's.
			dropped = append(dropped, storage.TabletReplica{TabletID: tablet.ID, ReplicaID: tablet.ID, FromClone: true})
		}
		if _, err := l.n.Engine.Jump(t.Context(), p.ID, 0, dropped); err != nil {
			t.Fatal(err)
		}
		if _, err := l.n.Writer.TxnCommit(t.Context(), normalLoad(l.f, "mine", 1, 1, io.EOF)); err != nil {
			t.Fatal(err)
		}
	})
}

package sim

import (
	"fmt"
	"math/rand/v2"
	"strings"
	"sync"
	"syscall"
	"time"

	"github.com/cockroachdb/pebble/v2/vfs/errorfs"
)

// ioErrors lets some calls pass, and then fails some in a row.
type ioErrors struct {
	mu         sync.Mutex
	pass, fail int
}

func (e *ioErrors) set(pass, fail int) {
	e.mu.Lock()
	defer e.mu.Unlock()
	e.pass, e.fail = pass, fail
}

func (e *ioErrors) next() (fails bool) {
	e.mu.Lock()
	defer e.mu.Unlock()
	if e.pass > 0 {
		e.pass--
		return false
	}
	e.fail--
	return e.fail >= 0
}

func (l *incarnation) injectIOError(op errorfs.Op) error {
	n := l.node
	if op.Kind == errorfs.OpGetDiskUsage || !strings.HasPrefix(op.Path, n.root()) || l.over() || !n.ioErrors.next() {
		return nil
	}
	if !l.metIOError.Swap(true) {
		n.c.note("fault", "the disk of %s fails a call of kind %d on %s", n.name, op.Kind, op.Path)
	}
	return fmt.Errorf("%s: %w", op.Path, syscall.EIO)
}

// failStorage has a backend's storage root fail for a moment, while it runs or while it starts.
func failStorage(c *cluster, rng *rand.Rand) {
	n, pass := oneOf(rng, c.be...), rng.IntN(20)
	restart := rng.IntN(2) == 0
	if restart {
		oneOf(rng, (*node).kill, (*node).powerOff)(n)
		pass = rng.IntN(200)
	}
	n.ioErrors.set(pass, oneOf(rng, 1, 1, 3, 30))
	if restart {
		n.start()
	}
	time.Sleep(upTo(rng, 3*time.Second))
	n.ioErrors.set(0, 0)
}

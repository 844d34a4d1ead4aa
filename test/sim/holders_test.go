package sim

import (
	"bytes"
	"errors"
	"path"
	"slices"
	"strings"
	"time"

	"github.com/cockroachdb/pebble/v2/vfs"

	"dorisgo/meta"
	"dorisgo/meta/txn"
)

// takeOverTime is how long after a backend's death its acknowledged rows may be invisible.
const takeOverTime = 8 * time.Second

// longGroups have the default interval: a group outlasts the time in which its origin counts as dead.
var longGroups = func() settings {
	s := defaults
	s.interval = "10000"
	return s
}()

// group is an async one, with the backends that hold its WAL.
type group struct {
	c               *cluster
	label           string
	origin, witness *node
}

// to is an async load for a backend: of the table latest if it has keys, or else of events.
func to(n *node, keys ...int64) *load { return &load{mode: async, stream: true, at: n, keys: keys} }

// open sends a load, and returns the group that has acknowledged it.
func (c *cluster) open(l *load) *group {
	c.t.Helper()
	c.client().mustSend(l)
	g := c.newest(l.table())
	if g == nil || g.witness == nil {
		c.t.Fatalf("%s is in no open group with a witness", l)
	}
	return g
}

// newest is the last undecided group of a table, nil if there is none.
func (c *cluster) newest(table string) (g *group) {
	c.view(func(st *meta.State) {
		if open := st.OpenGroups(st.TableByName(st.DatabaseByName("d").ID, table).ID); len(open) > 0 {
			t := open[len(open)-1]
			g = &group{c, t.Label, c.nodeOf(st, t.Origin()), c.nodeOf(st, t.Witness())}
		}
	})
	return g
}

func (c *cluster) nodeOf(st *meta.State, backendID int64) *node {
	for _, n := range c.be {
		if b := st.Backend(backendID); b != nil && b.Host == n.ip.String() {
			return n
		}
	}
	return nil
}

// pair returns an origin and its witness, which it stays with, when their first group has ended.
func (c *cluster) pair() (origin, witness *node) {
	c.t.Helper()
	g := c.open(to(c.be[0]))
	c.awaitQuiet()
	return g.origin, g.witness
}

// awaitQuiet waits until all nodes are up, and no group has a WAL.
func (c *cluster) awaitQuiet() {
	c.t.Helper()
	c.until(time.Minute, "all nodes are up and no WAL is left", func() (quiet bool) {
		c.view(func(st *meta.State) {
			quiet = !slices.ContainsFunc(st.Backends(), func(b *meta.Backend) bool { return st.GroupCount(b.ID) > 0 })
		})
		return quiet && c.up()
	})
}

// record is the group's transaction and its owner, nil if the leader has none.
func (g *group) record() (t *txn.Txn, owner *node) {
	g.c.view(func(st *meta.State) {
		if t = st.TxnByLabel(st.DatabaseByName("d").ID, g.label); t != nil {
			owner = g.c.nodeOf(st, t.Owner.BackendID)
		}
	})
	return t, owner
}

// await waits until the group is in a state, with an owner.
func (g *group) await(within time.Duration, state txn.State, owner *node) {
	g.c.t.Helper()
	g.c.until(within, "the group is "+state.String()+" and belongs to "+owner.name, func() bool {
		t, at := g.record()
		return t != nil && t.State == state && at == owner
	})
}

// file is the path of a holder's copy on a disk.
func (g *group) file(fs vfs.FS) string {
	g.c.t.Helper()
	for _, name := range filesIn(fs, walDir) {
		if isWAL(name) && strings.Contains(path.Base(name), g.label) {
			return name
		}
	}
	g.c.t.Fatalf("there is no file of %s", g.label)
	return ""
}

// read returns the copy of a holder that runs.
func (g *group) read(n *node) []byte {
	g.c.t.Helper()
	disk := n.present().disk
	data, err := readFile(disk, g.file(disk))
	if err != nil {
		g.c.t.Fatal(err)
	}
	return data
}

// spoil replaces the copy of a holder that does not run by what harm makes of it; nil removes it.
func (g *group) spoil(n *node, harm func([]byte) []byte) {
	g.c.t.Helper()
	name := g.file(n.files)
	data, err := readFile(n.files, name)
	err = errors.Join(err, n.files.Remove(name))
	if data = harm(data); data != nil && err == nil {
		err = writeFile(n.files, name, data)
	}
	if err == nil {
		n.files, err = syncedCopy(n.files)
	}
	if err != nil {
		g.c.t.Fatal(err)
	}
	g.c.note("fault", "%s of %s is harmed", name, n.name)
}

func writeFile(fs vfs.FS, name string, data []byte) error {
	f, err := fs.Create(name, vfs.WriteCategoryUnspecified)
	if err != nil {
		return err
	}
	_, err = f.Write(data)
	return errors.Join(err, f.Close())
}

// unpadded is a WAL file up to the end of its last frame.
func unpadded(data []byte) []byte { return bytes.TrimRight(data, "\x00") }

func removed([]byte) []byte { return nil }

// awaitVisible waits until those of some loads that were acknowledged are visible.
func (c *cluster) awaitVisible(within time.Duration, loads ...*load) {
	c.t.Helper()
	end := time.Now().Add(within)
	for _, l := range loads {
		c.until(time.Until(end), l.String()+" is visible", func() bool { return !l.acked || c.visible(l) })
	}
}

// sendLater sends a load from a client of its own, which is patient.
func (c *cluster) sendLater(l *load) <-chan error {
	cl, answer := c.client(), make(chan error, 1)
	cl.maxWait = time.Minute
	go func() { answer <- cl.send(l) }()
	return answer
}

// truncate empties the table events, which has these loads.
func (c *cluster) truncate(loads ...*load) {
	c.t.Helper()
	admin := c.client()
	admin.maxWait = time.Minute
	admin.mustExec("TRUNCATE TABLE d.events")
	c.note(admin.name, "has truncated the table events")
	for _, l := range loads {
		l.truncated = true
	}
}

// cutFromFrontends leaves a backend its clients and the other backends.
func (c *cluster) cutFromFrontends(n *node) {
	c.cut(n, c.fe...)
	for _, f := range c.fe {
		c.cut(f, n)
	}
}

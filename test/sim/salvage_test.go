package sim

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"dorisgo/fe/admin"
	"dorisgo/internal/fsutil"
	"dorisgo/meta"
	"dorisgo/rpc/bepb"
	"dorisgo/storage/storagetest"
	"dorisgo/test/effort"
)

// repairTime is enough for the leader to notice damage, and to order the clones that it can.
const repairTime = 6 * time.Second

// damagedTablet has three files, with one, two and four rows, so the number of rows that are left
// says which files were given up. At first, file i is damaged on backend i.
type damagedTablet struct {
	c     *cluster
	table string
	id    int64
	be    []*node
	// paths are by backend and file.
	paths [3][]string
	// frontend takes the statements.
	frontend int
}

// elsewhere is the tablet as a second operator reaches it.
func (d *damagedTablet) elsewhere() *damagedTablet {
	other := *d
	other.frontend++
	return &other
}

func withFiles(s settings) settings {
	s.buckets, s.beKeys = 1, []string{"inline_rowset_max_bytes=1"}
	// The nightly comparison would repair replicas that differ, and so hide them.
	s.feKeys = []string{"consistency_check_start_time=12", "consistency_check_end_time=13"}
	return s
}

func (c *cluster) damagedTablet(name, model string) *damagedTablet {
	cl := c.client()
	cl.mustExec(fmt.Sprintf("CREATE TABLE d.%s (k BIGINT NOT NULL, n BIGINT) %s KEY(k) DISTRIBUTED BY HASH(k) %s)", name, model, c.tableProperties()))
	for _, rows := range []string{"(1, 1)", "(2, 2), (3, 2)", "(4, 3), (5, 3), (6, 3), (7, 3)"} {
		cl.mustExec("INSERT INTO d." + name + " VALUES " + rows)
	}
	time.Sleep(time.Second) // for the slowest replica
	table, version := c.table(name)
	p := table.Partitions[0]
	d := &damagedTablet{c: c, table: name, id: p.Tablets[0].ID, be: c.nodes()[len(c.fe):]}
	d.be = slices.DeleteFunc(d.be, func(n *node) bool {
		return !slices.ContainsFunc(p.Tablets[0].Replicas, func(r meta.Replica) bool { return r.BackendID == n.backend().ID })
	})
	for i, n := range d.be {
		s, err := n.backend().Engine.Snapshot(c.users.ctx, p.ID, d.id, version)
		d.must(err)
		for _, f := range storagetest.Files(s.Live) {
			d.paths[i] = append(d.paths[i], f.Path)
		}
		d.must(s.Close())
		d.flip(i, i)
	}
	return d
}

func (d *damagedTablet) must(err error) {
	d.c.t.Helper()
	if err != nil {
		d.c.t.Fatal(err)
	}
}

// flip damages a file, or makes it sound again, unless a salvage has set it aside.
func (d *damagedTablet) flip(backend, file int) {
	fs, path := d.be[backend].present().disk, d.paths[backend][file]
	if b, err := readFile(fs, path); err == nil {
		b[30] ^= 1
		d.must(fsutil.WriteFile(fs, path, b))
	}
}

func (d *damagedTablet) salvage(accept bool) error {
	cl := d.c.clientOf(d.c.fe[d.frontend])
	cl.maxWait = 5 * time.Minute
	return cl.exec(fmt.Sprintf(`ADMIN SALVAGE TABLET %d PROPERTIES ("accept_loss" = "%t")`, d.id, accept))
}

// steppedBackends stops after each call of a salvage, until it is told the call's error.
type steppedBackends struct {
	admin.Backends
	called chan struct{}
	result chan error
}

func (b steppedBackends) Salvage(ctx context.Context, be *meta.Backend, r *bepb.SalvageRequest) (*bepb.SalvageReply, error) {
	reply, err := b.Backends.Salvage(ctx, be, r)
	b.called <- struct{}{}
	if lost := <-b.result; lost != nil {
		return nil, lost
	}
	return reply, err
}

// salvageWith runs a fault after the n-th call of a salvage. An error of the fault takes the place of that call's reply.
func (d *damagedTablet) salvageWith(n int, fault func(*damagedTablet) error) error {
	server := d.c.fe[d.frontend].frontend().Admin
	b, done := steppedBackends{server.Backends, make(chan struct{}), make(chan error)}, make(chan error, 1)
	server.Backends = b
	defer func() { server.Backends = b.Backends }()
	go func() { done <- d.salvage(true) }()
	for call := 1; ; call++ {
		select {
		case err := <-done:
			if call <= n {
				d.c.problem("the salvage ends after %d calls: %v", call-1, err)
			}
			return err
		case <-b.called:
		}
		var err error
		if call == n {
			err = fault(d)
		}
		b.result <- err
	}
}

// wantRows waits until all replicas are healthy. They must be equal, and have one of some numbers of rows.
func (d *damagedTablet) wantRows(counts ...int) {
	d.c.t.Helper()
	d.c.until(3*time.Minute, "all replicas of "+d.table+" can be read", func() bool {
		table, version := d.c.table(d.table)
		replicas := table.Partitions[0].Tablets[0].Replicas
		return len(replicas) == len(d.be) && !slices.ContainsFunc(replicas, func(r meta.Replica) bool {
			_, err := d.c.replica(r.BackendID, table, d.id, version)
			return err != nil
		})
	})
	if rows := d.c.rows(d.table, d.c.problem); !slices.Contains(counts, len(rows)) {
		d.c.problem("%s has %v, want one of %v rows", d.table, rows, counts)
	}
}

func (d *damagedTablet) wantRefusal(err error, text string) {
	d.c.t.Helper()
	if err == nil || !strings.Contains(err.Error(), text) {
		d.c.problem("the salvage is %s, want %q", describe(err), text)
	}
}

func loseReply(*damagedTablet) error { return errors.New("the reply is lost") }

// No replica keeps rows that the others have given up, and a salvage that failed can be repeated.
func TestASalvageIsInterruptedAtEveryStep(t *testing.T) {
	effort.Needs(t, effort.Broad)
	for name, tc := range map[string]struct {
		fault func(*damagedTablet) error
		// harmless says that the statement must succeed.
		harmless bool
		rows     []int
	}{
		"clones run meanwhile": {harmless: true, rows: []int{6}, fault: func(*damagedTablet) error {
			time.Sleep(repairTime)
			return nil
		}},
		"a reply is lost": {rows: []int{6}, fault: loseReply},
		"the backends lose power": {rows: []int{6}, fault: func(d *damagedTablet) error {
			for _, n := range d.be {
				n.powerOff()
				n.start()
			}
			d.c.until(time.Minute, "all nodes are up", d.c.up)
			time.Sleep(repairTime)
			return nil
		}},
		"another replica's file is put back": {rows: []int{6, 7}, fault: func(d *damagedTablet) error {
			d.flip(1, 1)
			time.Sleep(repairTime)
			return nil
		}},
		"the chosen replica is destroyed": {rows: []int{5}, fault: func(d *damagedTablet) error {
			d.be[0].destroy()
			d.c.replace(d.be[0])
			d.c.awaitRepair()
			return nil
		}},
		"the chosen replica's file reads well for a while": {rows: []int{6, 7}, fault: func(d *damagedTablet) error {
			d.flip(0, 0)
			time.Sleep(2 * repairTime)
			d.flip(0, 0)
			return nil
		}},
		"the chosen replica gets more damage": {rows: []int{5}, fault: func(d *damagedTablet) error {
			d.flip(0, 2)
			return nil
		}},
		"a second salvage chooses another replica": {rows: []int{5}, fault: func(d *damagedTablet) error {
			d.flip(0, 2)
			d.must(d.elsewhere().salvage(true))
			return nil
		}},
	} {
		t.Run(name, func(t *testing.T) {
			simulate(t, withFiles(defaults), func(c *cluster) {
				// Three calls list the damage, six supersede the replicas, and the last gives up the rows.
				// After the seventh and the eighth, the replicas are as they were after the sixth, but for the ids.
				steps := map[string][]int{"DUPLICATE": {3, 4, 5, 6, 9, 10}, "UNIQUE": {9}}
				if effort.Below(effort.Full) {
					steps = map[string][]int{"UNIQUE": {9}}
				}
				for model, calls := range steps {
					for _, n := range calls {
						d := c.damagedTablet(fmt.Sprint(model, n), model)
						err := d.salvageWith(n, tc.fault)
						if tc.harmless {
							d.must(err)
						}
						time.Sleep(repairTime)
						d.must(d.salvage(true))
						d.wantRows(tc.rows...)
					}
				}
			})
		})
	}
}

// A salvage has superseded the replicas and stopped. One of them is then made sound.
func TestASupersededReplicaComesBackWithoutLoss(t *testing.T) {
	simulate(t, withFiles(defaults), func(c *cluster) {
		d := c.damagedTablet("t", "DUPLICATE")
		d.wantRefusal(d.salvageWith(6, loseReply), "has given up no rows")
		d.flip(2, 2)
		d.must(d.salvage(false))
		d.wantRows(7)
	})
}

// The last replica heals before its mark, is the source of a clone, and is damaged again.
func TestACloneRemovesTheMarkOfASalvage(t *testing.T) {
	simulate(t, withFiles(defaults), func(c *cluster) {
		d := c.damagedTablet("t", "DUPLICATE")
		err := d.salvageWith(5, func(d *damagedTablet) error {
			c.cut(d.be[0], d.be[1:]...)
			defer c.mend()
			d.flip(1, 1)
			d.flip(2, 2)
			time.Sleep(30 * time.Second)
			for i := 1; i <= 2; i++ {
				d.flip(i, i)
				_ = d.be[i].backend().Engine.Scrub(c.users.ctx, d.id) // fails on the one that was not cloned
			}
			return nil
		})
		d.wantRefusal(err, "has given up no rows")
		d.wantRows(7)
	})
}

// The second salvage has marked every replica when the first one gives up its rows.
func TestAnOvertakenSalvageStops(t *testing.T) {
	simulate(t, withFiles(defaults), func(c *cluster) {
		d := c.damagedTablet("t", "DUPLICATE")
		err := d.salvageWith(9, func(d *damagedTablet) error {
			d.wantRefusal(d.elsewhere().salvageWith(6, loseReply), "has given up no rows")
			return nil
		})
		d.wantRefusal(err, "has changed meanwhile")
		d.must(d.salvage(true))
		d.wantRows(6)
	})
}

// The leader may not have heard that a new replica is complete, so even an empty one counts.
func TestASalvageIncludesNewReplicas(t *testing.T) {
	simulate(t, withFiles(defaults), func(c *cluster) {
		d := c.damagedTablet("t", "DUPLICATE")
		d.flip(1, 0)
		d.must(d.salvage(false))
		d.be[2].destroy()
		c.replace(d.be[2])
		c.awaitRepair()
		row, err := c.client().query(fmt.Sprint("ADMIN SALVAGE TABLET ", d.id))
		if !strings.Contains(row["Effect"], "may have them in an incomplete replica") {
			c.problem("the list is %v, %v", row, err)
		}
		added := c.be[3]
		added.kill()
		d.wantRefusal(d.salvage(true), added.ip.String())
		c.until(time.Minute, "it counts as dead", func() bool { return c.dead(added) })
		d.wantRefusal(d.salvage(true), "is not alive")
		added.start()
		c.awaitRepair()
		d.must(d.salvage(true))
		d.wantRows(6)
	})
}

func TestASalvageOfOneReplica(t *testing.T) {
	s := withFiles(oneCopy)
	s.replicas = 1
	simulate(t, s, func(c *cluster) {
		d := c.damagedTablet("t", "DUPLICATE")
		d.must(d.salvage(true))
		d.wantRows(6)
	})
}

package clustertest

import (
	"context"
	"fmt"
	"math/rand/v2"
	"os"
	"slices"
	"strings"
	"testing"
	"time"
)

// fault is one fault of one node.
type fault struct {
	*kind
	// node is a node's name, or theLeader.
	node string
	// other is the node at the other end of a link.
	other string
	// hold is the time until the fault is undone.
	hold time.Duration
}

// theLeader is the FE that leads when the fault begins.
const theLeader = "the leader"

func (f fault) String() string {
	if f.all {
		return f.name
	}
	text := f.name + " " + f.node
	if f.other != "" {
		text += " to " + f.other
	}
	return fmt.Sprintf("%s for %s", text, f.hold.Round(10*time.Millisecond))
}

// step is some faults at the same time, on different nodes.
type step struct {
	faults []fault
	// wait lets the cluster recover before the next step.
	wait bool
}

func (s step) String() string {
	texts := make([]string, len(s.faults))
	for i, f := range s.faults {
		texts[i] = f.String()
	}
	text := strings.Join(texts, " and ")
	if !s.wait {
		text += ", no rest"
	}
	return text
}

// plan is one round of faults in any order. The first one is short: a kill of the
// leader, a stop of an FE and of a BE, a fault of a link, a network and a process, and
// one of all nodes. The next ones have every kind on a BE, on the leader and on any FE, some at
// the same time.
func plan(r *rand.Rand, first bool) []step {
	var faults []fault
	add := func(k *kind, node string) {
		f := fault{kind: k, node: node, hold: k.hold(r)}
		if k.link {
			f.other = anyOther(r, node)
		}
		faults = append(faults, f)
	}
	if first && os.Getenv("CHAOS_FAULTS") == "" {
		add(&kill, theLeader)
		add(&stop, randomFE(r))
		add(&stop, randomBE(r))
		add(pick(r, &kill, &power), randomBE(r))
		add(pick(r, &apart, &mute, &deaf), theLeader)
		add(pick(r, &noLink, &halfCut, &slow, &lossy), pick(r, theLeader, randomBE(r)))
		add(pick(r, &pause, &cut), pick(r, theLeader, randomBE(r)))
		add(&move, "")
	} else {
		for _, k := range kinds {
			switch {
			case !wanted(k.name):
			case k.all:
				add(k, "")
			case k == &wipe:
				add(k, randomFE(r))
			case k == &destroy, k == &balance:
				if !first { // the older build may keep one copy of a WAL, and fail a load in a move
					add(k, randomBE(r))
				}
			case k == &full:
				add(k, fmt.Sprintf("fe-%d", frontends))
				add(k, fmt.Sprintf("be-%d", backends))
			default:
				add(k, theLeader)
				add(k, randomFE(r))
				add(k, randomBE(r))
			}
		}
	}
	r.Shuffle(len(faults), func(i, j int) { faults[i], faults[j] = faults[j], faults[i] })
	var steps []step
	for _, f := range faults {
		n := len(steps)
		if f.alone() && n > 0 {
			steps[n-1].wait = true
		}
		if !first && n > 0 && r.IntN(3) == 0 && !steps[n-1].hits(f) {
			steps[n-1].faults = append(steps[n-1].faults, f)
			continue
		}
		steps = append(steps, step{faults: []fault{f}, wait: r.IntN(3) > 0 || f.alone()})
	}
	return steps
}

// afterUpgrade are the faults that need the new build. Two BEs are destroyed, one after the other, so the
// second one's rows may have the first one's successor for their witness. Then replicas move to the third.
func afterUpgrade(r *rand.Rand) (steps []step) {
	order := r.Perm(backends)
	for i, k := range []*kind{&destroy, &destroy, &balance} {
		if wanted(k.name) {
			steps = append(steps, step{faults: []fault{{kind: k, node: fmt.Sprintf("be-%d", order[i]+1)}}, wait: true})
		}
	}
	return steps
}

// upgrade is the name of the upgrade in CHAOS_FAULTS.
const upgrade = "upgrade"

// checkNames refuses a CHAOS_FAULTS that names what there is not.
func checkNames(tb testing.TB) {
	tb.Helper()
	for _, name := range strings.Split(os.Getenv("CHAOS_FAULTS"), ",") {
		if name != "" && name != upgrade && name != partialCut && !slices.ContainsFunc(kinds, func(k *kind) bool { return k.name == name }) {
			tb.Fatalf("CHAOS_FAULTS: there is no fault %q", name)
		}
	}
}

// wanted reports whether CHAOS_FAULTS leaves something to the run.
func wanted(name string) bool {
	only := os.Getenv("CHAOS_FAULTS")
	return only == "" || slices.Contains(strings.Split(only, ","), name)
}

func randomFE(r *rand.Rand) string { return fmt.Sprintf("fe-%d", 1+r.IntN(frontends)) }

func randomBE(r *rand.Rand) string { return fmt.Sprintf("be-%d", 1+r.IntN(backends)) }

// pick is one of several, by chance.
func pick[T any](r *rand.Rand, among ...T) T { return among[r.IntN(len(among))] }

// anyOther is the other end of a link: any BE, or an FE if that is surely another node.
func anyOther(r *rand.Rand, node string) string {
	for {
		other := randomBE(r)
		if node != theLeader && r.IntN(2) == 0 {
			other = randomFE(r)
		}
		if other != node {
			return other
		}
	}
}

// hits reports whether the fault would meet a step's others at a node, as two faults of
// FEs may, or in the network.
func (s step) hits(f fault) bool {
	return slices.ContainsFunc(s.faults, func(g fault) bool {
		return f.alone() || g.alone() || f.node == g.node || f.atFE() && g.atFE() || f.network && g.network
	})
}

// alone reports whether the cluster has to be healthy before the fault and after it.
func (f fault) alone() bool {
	return f.all || f.kind == &wipe || f.kind == &destroy || f.kind == &balance
}

func (f fault) atFE() bool { return !strings.HasPrefix(f.node, "be-") }

// inflict does the fault, waits, and undoes it.
func (c *cluster) inflict(ctx context.Context, f fault) error {
	var n, other *node
	var err error
	if !f.all {
		n, err = c.node(ctx, f.node)
	}
	if f.link && err == nil {
		other, err = c.node(ctx, f.other)
	}
	if err != nil {
		return fmt.Errorf("%s: %w", f, err)
	}
	back, err := f.do(c, ctx, n, other)
	if err != nil {
		return fmt.Errorf("%s: %w", f, err)
	}
	select {
	case <-time.After(f.hold): // the fault's duration
	case <-ctx.Done():
	}
	if err := back(ctx); err != nil {
		return fmt.Errorf("undo %s: %w", f, err)
	}
	return nil
}

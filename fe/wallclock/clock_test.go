package wallclock

import (
	"context"
	"log/slog"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"dorisgo/meta"
	"dorisgo/value"
)

// world is a log, and the leader that writes it. The fake clock is the true time.
type world struct {
	t      *testing.T
	state  *meta.State
	writes int
	clock  *Clock
	// offset is the error of the leader's clock, and logged the time of the log's last command.
	offset time.Duration
	logged time.Time
}

func (w *world) View(f func(*meta.State)) { f(w.state) }

func (w *world) Propose(_ context.Context, c meta.Command) (meta.Result, error) {
	w.writes, w.logged = w.writes+1, w.wall()
	return w.state.Apply(uint64(w.writes), c)
}

func (w *world) must(c meta.Command) meta.Result {
	res, err := w.Propose(w.t.Context(), c)
	if err != nil {
		w.t.Fatal(err)
	}
	return res
}

func (w *world) wall() time.Time { return time.Now().Add(w.offset).Round(0) }

// start begins a term, as after a restart or on another frontend.
func (w *world) start() {
	w.clock = &Clock{Node: w, Logger: slog.New(slog.DiscardHandler)}
	w.clock.Begin(w.logged)
	w.must(&meta.CompareState{}) // every leader writes with its own clock
	w.clock.Observe(w.t.Context(), w.wall())
}

func (w *world) run(d time.Duration) {
	for end := time.Now().Add(d); time.Now().Before(end); w.clock.Observe(w.t.Context(), w.wall()) {
		time.Sleep(time.Minute)
	}
}

func (w *world) createTable() {
	t := &meta.Table{
		Name: "t", Keys: meta.DuplicateKeys, Buckets: 1, Partitioning: meta.Partitioning{Kind: meta.ByRange, Columns: []int{0}},
		Columns: []meta.Column{{Name: "day", UniqueID: 1, Key: true, Type: value.Type{Kind: value.Date}}},
	}
	t.Props.ReplicationNum, t.Props.Dynamic.TTL = 1, "1d"
	w.must(&meta.CreateDatabase{Name: "d"})
	w.must(&meta.CreateTable{DB: "d", Table: t})
}

func duration(t *testing.T, text string) time.Duration {
	scale := time.Duration(1)
	if days, ok := strings.CutSuffix(text, "d"); ok {
		text, scale = days+"h", 24
	}
	d, err := time.ParseDuration(text)
	if err != nil {
		t.Fatal(err)
	}
	return d * scale
}

// step does one step of a scenario. "clock" sets the error of the wall clock, and "down" lets time pass without a leader.
// The last three expect a Doubt.
func (w *world) step(step string) {
	verb, arg, _ := strings.Cut(step, " ")
	switch verb {
	case "table":
		w.createTable()
	case "start":
		w.start()
	case "run":
		w.run(duration(w.t, arg))
	case "down":
		time.Sleep(duration(w.t, arg))
	case "clock":
		w.offset = duration(w.t, arg)
	case "confirm":
		if err := w.clock.Confirm(w.t.Context(), w.wall()); err != nil {
			w.t.Fatal(err)
		}
	case "fine":
		w.expect(step, Doubt{})
	case "paused":
		w.expect(step, Doubt{Ahead: duration(w.t, arg)})
	case "late":
		w.expect(step, Doubt{Lag: duration(w.t, arg)})
	case "behind":
		w.expect(step, Doubt{SetBack: duration(w.t, arg)})
	default:
		w.t.Fatalf("unknown step %q", step)
	}
}

func (w *world) expect(step string, want Doubt) {
	got := w.clock.Judge(w.wall())
	if got.kind() != want.kind() || (got.Ahead+got.Lag+got.SetBack-want.Ahead-want.Lag-want.SetBack).Abs() > maxStep {
		w.t.Fatalf("after %s: %+v, want %s", time.Since(time.Date(2000, 1, 1, 0, 0, 0, 0, time.UTC)), got, step)
	}
}

func TestClock(t *testing.T) {
	const used = "start, table, run 2h, "
	for name, steps := range map[string]string{
		"a restart":                           used + "down 10m, start, fine",
		"a long run":                          used + "run 6d, start, fine",
		"a small correction":                  used + "clock 40m, fine, run 1m, clock -40m, fine",
		"a long weekend":                      used + "down 88h, start, late 88h, run 59m, late 88h, run 1m, fine, start, fine",
		"a night asleep":                      used + "clock 10h, late 10h, run 61m, fine",
		"only short sessions":                 used + strings.Repeat("down 3d, start, run 5m, ", 2) + "run 2h, paused 6d, confirm, fine",
		"two wrong starts":                    used + "clock 3d, start, late 3d, clock 6d, start, paused 6d, clock 0h, start, fine",
		"a short jump and a restart":          used + "clock 2d, run 1m, start, start, late 2d, clock 0h, fine, run 1m, start, fine",
		"a short jump is confirmed":           used + "clock 2d, run 1m, confirm, fine",
		"a jump is seen before it is noted":   used + "clock 365d, paused 365d",
		"a jump does not time out":            used + "clock 5d, run 9d, paused 5d, clock 0h, fine",
		"starts in the wrong year":            used + "clock 365d, start, paused 365d, run 1h, start, paused 365d, clock 0h, start, fine",
		"a wrong year, longer than a weekend": used + "clock 365d, start, run 6d, clock 0h, start, fine",
		"a long downtime":                     used + "down 30d, start, run 2h, paused 30d, confirm, fine, start, fine",
		"a wrong clock after a confirmation":  used + "down 30d, start, confirm, clock 9d, paused 9d",
		"a clock goes back, and returns":      used + "clock -9000d, start, run 5d, start, behind 9000d, clock 0h, fine, run 1m, start, fine",
		"it returns after a weekend":          used + "clock -365d, start, down 2d, clock 0h, start, late 2d",
		"it goes back twice":                  used + "clock -30d, start, clock -365d, start, behind 365d, clock 0h, start, fine",
		"it goes back, and then too far":      used + "clock -365d, start, clock 365d, start, paused 730d, clock 0h, start, fine",
		"it goes back a little":               used + "clock -2d, run 1m, fine, clock 0h, late 2d",
		"a first start ahead":                 "clock 365d, " + used + "clock 0h, start, behind 365d, clock 180d, paused 180d, clock 0h, confirm, fine, clock 365d, paused 365d",
		"a first start behind":                "clock -365d, " + used + "clock 0h, start, paused 365d, confirm, fine",
		"nothing to protect":                  "clock -365d, start, run 1m, clock 365d, start, clock 0h, run 1m, table, run 1m, fine, clock 9d, paused 9d",
		"an upgrade":                          "table, down 5m, start, fine",
		"an upgrade in the wrong year":        "table, clock 365d, start, paused 365d, start, paused 365d, clock 0h, start, fine",
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				w := &world{t: t, state: meta.New()}
				for step := range strings.SplitSeq(steps, ", ") {
					w.step(step)
				}
			})
		})
	}
}

func TestTheLogIsWrittenSeldom(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := &world{t: t, state: meta.New()}
		w.start()
		w.writes = 0
		if w.run(24 * time.Hour); w.writes != 0 {
			t.Errorf("%d entries without a rule of retention", w.writes)
		}
		w.createTable()
		w.writes = 0
		if w.run(time.Hour); w.writes != 4 {
			t.Errorf("%d entries in an hour", w.writes)
		}
	})
}

package fe

import (
	"context"
	"errors"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"dorisgo/doriserr"
	"dorisgo/meta"
)

// lossy is a group that forgets to answer some proposals and may apply them later.
type lossy struct {
	mu    sync.Mutex
	st    *meta.State
	index uint64
	// lose is how many proposals to keep back without an answer.
	lose int
	late []meta.Command
	// none is why nobody leads.
	none error
}

func (l *lossy) Propose(_ context.Context, c meta.Command) (meta.Result, error) {
	data, err := meta.EncodeCommand(c, 1)
	if err != nil {
		return meta.Result{}, err
	}
	if c, err = meta.DecodeCommand(data); err != nil {
		return meta.Result{}, err
	}
	l.mu.Lock()
	defer l.mu.Unlock()
	if l.lose > 0 {
		l.lose--
		l.late = append(l.late, c)
		return meta.Result{}, doriserr.New(doriserr.Unknown, "no answer")
	}
	if l.none != nil {
		return meta.Result{}, doriserr.New(doriserr.NotLeader, "another frontend leads")
	}
	l.index++
	return l.st.Apply(l.index, c)
}

func (l *lossy) WaitApplied(context.Context, uint64) error { return nil }

func (l *lossy) TryCatchUp(context.Context) error { return nil }

func (l *lossy) View(f func(*meta.State)) {
	l.mu.Lock()
	defer l.mu.Unlock()
	f(l.st)
}

func (l *lossy) IsLeader() bool { return true }

func (l *lossy) Term() uint64 { return 1 }

func (l *lossy) NoLeader() error { return l.none }

// arrive applies what was kept back.
func (l *lossy) arrive() (errs []error) {
	for _, c := range l.late {
		l.index++
		_, err := l.st.Apply(l.index, c)
		errs = append(errs, err)
	}
	l.late = nil
	return errs
}

func newLossy(t *testing.T) (*lossy, func(id string, epoch uint64) *changer) {
	l := &lossy{st: meta.New()}
	if _, err := l.st.Apply(1, &meta.InitCluster{ClusterID: "c", MetaEpoch: 1}); err != nil {
		t.Fatal(err)
	}
	l.index = 1
	return l, func(id string, epoch uint64) *changer {
		return &changer{node: l, leaderAddr: func() string { return "" }, self: &meta.RegisterFrontend{RequestID: [16]byte{id[0], byte(epoch)}, Frontend: meta.Frontend{ID: id, BootEpoch: epoch}}}
	}
}

func setPassword(t *testing.T, c *changer, hash string) error {
	ctx, cancel := context.WithTimeout(t.Context(), 30*time.Second)
	defer cancel()
	_, err := c.Change(ctx, &meta.SetPassword{Name: "root", NativeHash: []byte(hash)})
	return err
}

// TestLateRepeat: the first attempt to set a password arrives when another session has
// set the next one.
func TestLateRepeat(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		l, frontend := newLossy(t)
		one, two := frontend("1", 1), frontend("2", 1)
		if err := one.register(t.Context()); err != nil {
			t.Fatal(err)
		}
		l.lose = 1
		if err := setPassword(t, one, "a"); err != nil {
			t.Fatal(err)
		}
		if err := setPassword(t, two, "b"); err != nil {
			t.Fatal(err)
		}
		l.arrive()
		if got := string(l.st.User("root").NativeHash); got != "b" {
			t.Errorf("the password is %q again", got)
		}
	})
}

// TestUnknownEnds: what was reported as unknown cannot happen any more after
// the next change, nor after a restart.
func TestUnknownEnds(t *testing.T) {
	for name, next := range map[string]func(frontend func(string, uint64) *changer, c *changer) *changer{
		"the same incarnation": func(_ func(string, uint64) *changer, c *changer) *changer { return c },
		"the next incarnation": func(frontend func(string, uint64) *changer, _ *changer) *changer { return frontend("1", 2) },
	} {
		synctest.Test(t, func(t *testing.T) {
			l, frontend := newLossy(t)
			c := frontend("1", 1)
			if err := c.register(t.Context()); err != nil {
				t.Fatal(err)
			}
			l.lose = 1 << 20
			if err := setPassword(t, c, "a"); !doriserr.Is(err, doriserr.Unknown) {
				t.Errorf("%s: without any answer: %v", name, err)
			}
			l.lose = 0
			if err := setPassword(t, next(frontend, c), "b"); err != nil {
				t.Fatal(err)
			}
			for _, err := range l.arrive() {
				if !doriserr.Is(err, doriserr.StaleEpoch) {
					t.Errorf("%s: a late attempt: %v", name, err)
				}
			}
			if got := string(l.st.User("root").NativeHash); got != "b" {
				t.Errorf("%s: the password is %q", name, got)
			}
		})
	}
}

// TestAStatementWaitsBesideOthers: those that end meanwhile do not give it up.
func TestAStatementWaitsBesideOthers(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		l, frontend := newLossy(t)
		c := frontend("1", 1)
		if err := c.register(t.Context()); err != nil {
			t.Fatal(err)
		}
		l.lose = 1
		first := make(chan error)
		go func() { first <- setPassword(t, c, "a") }()
		synctest.Wait() // it had no answer, and will ask again
		if err := setPassword(t, c, "b"); err != nil {
			t.Fatal(err)
		}
		if err := <-first; err != nil {
			t.Errorf("the first one: %v", err)
		}
	})
}

// TestWithoutALeader: a change says why nobody decides it, and whether it may take effect.
func TestWithoutALeader(t *testing.T) {
	for _, lose := range []int{0, 1} {
		synctest.Test(t, func(t *testing.T) {
			l, frontend := newLossy(t)
			c := frontend("1", 1)
			if err := c.register(t.Context()); err != nil {
				t.Fatal(err)
			}
			l.lose, l.none = lose, doriserr.New(doriserr.NotLeader, "no frontend leads: start fe2")
			err := setPassword(t, c, "a")
			if !errors.Is(err, l.none) || doriserr.Is(err, doriserr.Unknown) != (lose > 0) {
				t.Errorf("after %d lost answers: %v", lose, err)
			}
		})
	}
}

// TestALateRegistration: that of an earlier incarnation does not end the present one.
func TestALateRegistration(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		l, frontend := newLossy(t)
		l.lose = 1
		if _, err := l.Propose(t.Context(), frontend("1", 1).self); err == nil {
			t.Fatal("it was answered")
		}
		c := frontend("1", 2)
		if err := setPassword(t, c, "a"); err != nil {
			t.Fatal(err)
		}
		l.arrive()
		if err := setPassword(t, c, "b"); err != nil {
			t.Errorf("after it: %v", err)
		}
	})
}

// TestManyStatements: one whose outcome stays open does not let the memory of the
// metadata grow.
func TestManyStatements(t *testing.T) {
	s := &statements{}
	for i := range uint64(meta.MaxStatements) {
		seq, done, err := s.begin()
		if err != nil || seq != i+1 || done != 1 {
			t.Fatalf("statement %d: %d, %d, %v", i+1, seq, done, err)
		}
		if i > 0 {
			s.end(seq)
		}
	}
	if _, _, err := s.begin(); !doriserr.Is(err, doriserr.ExceededLimit) {
		t.Errorf("one more: %v", err)
	}
	s.end(1)
	if seq, done, err := s.begin(); err != nil || seq != done {
		t.Errorf("with nothing open: %d, %d, %v", seq, done, err)
	}
}

// Like the leader of an older release, lossy does not know which commands need a newer level.
func TestAFollowerChecksTheLevel(t *testing.T) {
	_, frontend := newLossy(t)
	if _, err := frontend("1", 1).Change(t.Context(), &meta.AlterTableProps{Props: meta.Properties{MergePoints: true}}); !doriserr.Is(err, doriserr.Unsupported) {
		t.Errorf("merge_points below its level: %v", err)
	}
}

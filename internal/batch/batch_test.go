package batch

import (
	"fmt"
	"runtime"
	"slices"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"
)

// names is a batch of at most three callers. Its run takes 10 ms, or 100 ms if it has an s. No batch takes an x.
type names struct {
	text  string
	began time.Time
}

func runNames(b *names) {
	b.began = time.Now()
	time.Sleep(10 * time.Millisecond)
	if strings.Contains(b.text, "s") {
		time.Sleep(90 * time.Millisecond)
	}
}

func adding(name rune) func(*names) bool {
	return func(b *names) bool {
		if len(b.text) == 3 || name == 'x' {
			return false
		}
		b.text += string(name)
		return true
	}
}

func TestWhoSharesABatch(t *testing.T) {
	for _, tc := range []struct {
		name    string
		options Options[names]
		// callers arrive a millisecond apart. Capitals have a key of their own, and at a dot nobody comes.
		callers string
		// want has each batch with the millisecond in which it began.
		want string
	}{
		{"a lone caller never waits", Options[names]{Enough: 8}, "a...........b", "a@0 b@12"},
		{"a batch that runs is sealed", Options[names]{}, "abc", "a@0 bc@10"},
		{"full batches keep their order", Options[names]{}, "abcdefgh", "a@0 bcd@10 efg@20 h@30"},
		{"or turn callers away", Options[names]{RefuseIfFull: true}, "abcde......f", "a@0 bcd@10 f@20"},
		{"a refused caller leaves no trace", Options[names]{}, "xabxc", "a@1 bc@11"},
		{"keys are apart", Options[names]{}, "aAbB", "A@1 B@11 a@0 b@10"},
		{"a slow batch holds up the next", Options[names]{}, "sa", "a@100 s@0"},
		{"but only for its turn", Options[names]{MaxTurn: 15 * time.Millisecond}, "sabcd", "abc@15 d@25 s@0"},
		{"a batch waits for those who were answered", Options[names]{Enough: 8}, "abcd", "a@0 bcd@12"},
		{"a later batch reuses", Options[names]{Reuse: func(*names) names { return names{text: "+"} }}, "ab.........cde", "+cd@20 a@0 b@10 e@30"},
	} {
		for _, byWorker := range []bool{false, true} {
			synctest.Test(t, func(t *testing.T) {
				tc.options.Run = runNames
				s := New[bool](tc.options)
				defer s.Close()
				start := time.Now()
				var batches []*Batch[names]
				for _, name := range tc.callers {
					if name != '.' {
						if b, first := s.Join(name < 'a', adding(name)); first && byWorker {
							batches = append(batches, b)
							s.Go(b)
						} else if first {
							batches = append(batches, b)
							go b.Run()
						}
					}
					time.Sleep(time.Millisecond)
					synctest.Wait()
				}
				var got []string
				for _, b := range batches {
					<-b.Done()
					got = append(got, fmt.Sprint(b.Value.text, "@", b.Value.began.Sub(start).Milliseconds()))
				}
				slices.Sort(got)
				if got := strings.Join(got, " "); got != tc.want {
					t.Errorf("%s: got %s, want %s", tc.name, got, tc.want)
				}
			})
		}
	}
}

func TestAPanicPassesTheTurn(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := New[int](Options[names]{Run: func(*names) { panic("in a batch") }})
		for range 2 {
			b, _ := s.Join(0, adding('a'))
			go func() {
				defer func() { _ = recover() }()
				b.Run()
			}()
			<-b.Done()
		}
		if left := len(s.lines[0].batches); left != 0 {
			t.Errorf("%d batches are left", left)
		}
	})
}

// Callers come at the very moments of sweeps, and some batches outlast one.
func TestSweepsSpareBusyLines(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		running, served := 0, 0
		s := New[int](Options[int]{Run: func(callers *int) {
			running++
			time.Sleep(sweepEvery * time.Duration(served%2))
			runtime.Gosched()
			if running != 1 {
				t.Error("two batches run at once")
			}
			served += *callers
			running--
		}})
		var wg sync.WaitGroup
		for range 5 {
			wg.Go(func() {
				for range 50 {
					b, first := s.Join(0, func(callers *int) bool { *callers++; return true })
					if first {
						s.Go(b)
					}
					<-b.Done()
					time.Sleep(sweepEvery)
				}
			})
		}
		wg.Wait()
		time.Sleep(sweepEvery)
		s.workers.Wait() // without Close
		s.mu.Lock()
		defer s.mu.Unlock()
		if served != 250 || len(s.lines) != 0 {
			t.Errorf("%d callers were served, and %d lines are left", served, len(s.lines))
		}
	})
}

func TestCloseLeavesNoBatchBehind(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		ran := ""
		s := New[int](Options[names]{Run: func(b *names) {
			runNames(b)
			ran += b.text
		}})
		for _, name := range "abcdef" {
			if name == 'f' {
				s.Close()
			}
			if b, first := s.Join(0, adding(name)); first {
				s.Go(b)
			}
		}
		if ran != "abcdef" {
			t.Errorf("only %s has run", ran)
		}
	})
}

// A lone caller pays for the batch and its channel.
func TestALoneCallerAllocatesLittle(t *testing.T) {
	s := New[int](Options[int]{Run: func(*int) {}, Enough: 8})
	step := 1
	got := testing.AllocsPerRun(100, func() {
		b, _ := s.Join(0, func(sum *int) bool { *sum += step; return true })
		b.Run()
	})
	if got > 2 {
		t.Errorf("%v allocations, want 2", got)
	}
}

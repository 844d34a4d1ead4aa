package pulse

import (
	"fmt"
	"testing"
	"testing/synctest"
	"time"
)

func TestSecondsAgeAndGo(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var p Tables
		after := func(seconds time.Duration, want string) {
			t.Helper()
			time.Sleep(seconds * time.Second)
			got := ""
			p.Each(func(table int64, age int, s *Second) { got += fmt.Sprint(table, age, s.Loads, s.Failed, s.Rows) })
			if got != want {
				t.Errorf("got %q, want %q", got, want)
			}
		}
		p.Add(7, time.Now(), 10, true)
		p.Add(7, time.Now(), 20, true)
		p.Add(7, time.Now(), 40, false)
		after(0, "")
		after(1, "7 0 2 1 30")
		after(Window-1, "7 119 2 1 30")
		after(1, "")
		p.Add(7, time.Now(), 5, true) // into the same slot
		after(1, "7 0 1 0 5")
		after(Window+1, "")
	})
}

func TestQuantiles(t *testing.T) {
	var l Latencies
	if got := l.Quantile(0.5); got != 0 {
		t.Errorf("the median of nothing is %s", got)
	}
	l[bucket(-time.Second)]++
	l[bucket(time.Hour)]++
	for ms := range time.Duration(1000) {
		l[bucket(ms*time.Millisecond)]++
	}
	for _, q := range []float64{0.01, 0.5, 0.99} {
		if got := l.Quantile(q).Seconds(); got < q/1.25 || got > q*1.25 {
			t.Errorf("quantile %v is %v s", q, got)
		}
	}
}

func TestCommitsKeepTheLongestDelay(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var p Tables
		p.AddCommit(1, time.Now().Add(-3*time.Second))
		p.AddCommit(2, time.Now().Add(-time.Second))
		p.AddCommit(1, time.Time{})
		time.Sleep(time.Second)
		var sum Second
		p.Each(func(_ int64, _ int, s *Second) { sum.Add(s) })
		if sum != (Second{Commits: 3, DelayUs: 3_000_000}) {
			t.Errorf("%+v", sum)
		}
	})
}

package priv

import (
	"context"
	"errors"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"dorisgo/meta"
)

func TestCheckAccount(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		now := time.Now().UnixMilli()
		for _, c := range []struct {
			meta.Account
			want      string
			temporary bool
		}{
			{meta.Account{ExpiresMs: now + 1}, "", false},
			{meta.Account{ExpiresMs: now}, "Your password has expired", false},
			{meta.Account{Locked: true}, "Account is locked", false},
			{meta.Account{Attempts: 2, LockSeconds: 5, BlockedMs: now - 1999}, "Access denied for user 'u'@'%'. Account is blocked for 5 second(s) (4 second(s) remaining) due to 2 consecutive failed logins.", true},
			{meta.Account{Attempts: 2, LockSeconds: 5, BlockedMs: now - 5000}, "", false},
			{meta.Account{Attempts: 2, LockSeconds: meta.Unlimited, BlockedMs: 1}, "blocked for unlimited time", false},
		} {
			err := CheckAccount(&meta.User{Name: "u", Account: c.Account})
			if (err == nil) != (c.want == "") || err != nil && !strings.Contains(err.Error(), c.want) || IsTemporary(err) != c.temporary {
				t.Errorf("%+v: %v, want %q", c.Account, err, c.want)
			}
		}
	})
}

func TestGuardReportsFewSuccesses(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		u, reports := &meta.User{}, 0
		g := &Guard{User: func(string) *meta.User { return u }, Report: func(context.Context, string, bool) error { reports++; return nil }}
		logIn := func(right bool, times, want int) {
			t.Helper()
			reports = 0
			for range times {
				if err := g.Decide(t.Context(), "u", right); err != nil {
					t.Fatal(err)
				}
			}
			if reports != want {
				t.Errorf("%d reports, want %d", reports, want)
			}
		}
		logIn(false, 9, 0)
		logIn(true, 9, 0)
		u = &meta.User{Account: meta.Account{Attempts: 3, LockSeconds: 1}}
		logIn(true, 9, 1)
		logIn(false, 2, 2)
		logIn(true, 9, 1)
		time.Sleep(successEvery)
		logIn(true, 9, 1)
	})
}

func TestGuardBoundsGuessesWithoutALeader(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		u := &meta.User{Account: meta.Account{Attempts: 3, LockSeconds: 3600}}
		g := &Guard{User: func(string) *meta.User { return u }, Report: func(ctx context.Context, _ string, _ bool) error {
			<-ctx.Done()
			return errors.New("no leader")
		}}
		var guesses atomic.Int64
		var all sync.WaitGroup
		for range 100 {
			all.Go(func() {
				if err := g.Decide(t.Context(), "u", false); err == nil {
					guesses.Add(1)
				}
			})
		}
		all.Wait()
		if err := g.Decide(t.Context(), "u", true); guesses.Load() != 3 || !IsTemporary(err) {
			t.Errorf("%d guesses were answered, and then the right password got %v", guesses.Load(), err)
		}
		time.Sleep(unreportedFor)
		if err := g.Decide(t.Context(), "u", true); err != nil {
			t.Error(err)
		}
	})
}

func TestRightLoginsSeldomWaitForALostLeader(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		u := &meta.User{Account: meta.Account{Attempts: 3, LockSeconds: 3600}}
		g := &Guard{User: func(string) *meta.User { return u }, Report: func(ctx context.Context, _ string, _ bool) error {
			<-ctx.Done()
			return errors.New("no leader")
		}}
		start := time.Now()
		for range 100 {
			if err := g.Decide(t.Context(), "u", true); err != nil {
				t.Fatal(err)
			}
		}
		if took := time.Since(start); took > reportTime {
			t.Errorf("100 logins in a row took %s", took)
		}
	})
}

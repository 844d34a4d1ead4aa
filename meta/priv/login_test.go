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
				if err := g.decide(t.Context(), "u", right); err != nil {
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
				if err := g.decide(t.Context(), "u", false); err == nil {
					guesses.Add(1)
				}
			})
		}
		all.Wait()
		if err := g.decide(t.Context(), "u", true); guesses.Load() != 3 || !IsTemporary(err) {
			t.Errorf("%d guesses were answered, and then the right password got %v", guesses.Load(), err)
		}
		time.Sleep(unreportedFor)
		if err := g.decide(t.Context(), "u", true); err != nil {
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
			if err := g.decide(t.Context(), "u", true); err != nil {
				t.Fatal(err)
			}
		}
		if took := time.Since(start); took > reportTime {
			t.Errorf("100 logins in a row took %s", took)
		}
	})
}

func TestLogIn(t *testing.T) {
	native, sha2 := Hashes("pw")
	ann := &meta.User{Name: "ann", NativeHash: native, SHA2Hash: sha2, Account: meta.Account{Attempts: 3, LockSeconds: 60}}
	key, purpose := []byte("key"), ToLoad("d", "t")
	ticket := NewTicket(key, ann, purpose, time.Now())
	const denied = "Access denied for user 'ann' (using password: YES)"
	for name, c := range map[string]struct {
		login Login
		// A backend takes tickets, and its catalog lacks the user until it has caught up.
		backend  bool
		refusal  string
		failures int
	}{
		"right password":         {login: Login{User: "ann", Password: "pw"}},
		"wrong password":         {login: Login{User: "ann", Password: "x"}, refusal: denied, failures: 1},
		"unknown user":           {login: Login{User: "bob"}, refusal: "Access denied for user 'bob' (using password: NO)"},
		"the port's own words":   {login: Login{User: "ann", Denied: errors.New("no")}, refusal: "no", failures: 1},
		"with a cluster":         {login: Login{User: "ann@c", Password: "pw", Qualified: true}},
		"a port without cluster": {login: Login{User: "ann@c", Password: "pw"}, refusal: "Access denied for user 'ann@c' (using password: YES)"},
		"passed challenge":       {login: Login{User: "ann", Proved: new(true)}},
		"failed challenge":       {login: Login{User: "ann", Password: "pw", Proved: new(false)}, refusal: denied, failures: 1},
		"late catalog":           {login: Login{User: "ann", Password: "pw"}, backend: true},
		"checked twice":          {login: Login{User: "ann", Password: "x"}, backend: true, refusal: denied, failures: 1},
		"ticket":                 {login: Login{User: "ann", Password: ticket, Purpose: purpose}, backend: true},
		"void ticket":            {login: Login{User: "ann", Password: ticket}, backend: true, refusal: denied},
		"ticket at a frontend":   {login: Login{User: "ann", Password: ticket, Purpose: purpose}, refusal: denied, failures: 1},
	} {
		users, failures := map[string]*meta.User{"ann": ann}, 0
		g := &Guard{User: func(name string) *meta.User { return users[name] }, Report: func(_ context.Context, _ string, failed bool) error {
			if failed {
				failures++
			}
			return nil
		}}
		if c.backend {
			clear(users)
			g.CatchUp = func(context.Context) error { users["ann"] = ann; return nil }
			g.TicketKeys = func() [][]byte { return [][]byte{key} }
		}
		var refusal string
		user, u, err := g.LogIn(t.Context(), c.login)
		if err != nil {
			refusal = err.Error()
		} else if user != "ann" || u != ann {
			t.Errorf("%s: logged in as %q", name, user)
		}
		if refusal != c.refusal || failures != c.failures {
			t.Errorf("%s: got %q and %d failures, want %q and %d", name, refusal, failures, c.refusal, c.failures)
		}
	}
}

func TestTheLongestNameWins(t *testing.T) {
	users := map[string]*meta.User{"etl": {}, "etl@example.com": {}, "@bot": {}, "": {}}
	g := &Guard{User: func(name string) *meta.User { return users[name] }}
	for claimed, want := range map[string]string{
		"etl": "etl", "etl@c": "etl", "etl@a@b": "etl", "bob@c": "bob", "@bot": "@bot", "@c": "@c", "@a@b": "@a@b",
		"etl@example.com": "etl@example.com", "etl@example.com@c": "etl@example.com",
	} {
		if name, u := g.Account(Login{User: claimed, Qualified: true}); name != want || u != users[want] {
			t.Errorf("%s means %q, want %q", claimed, name, want)
		}
	}
}

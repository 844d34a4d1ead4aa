package priv

import (
	"context"
	"net/netip"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"dorisgo/internal/origin"
	"dorisgo/meta"
)

func TestGuessesAreSlowedDown(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		g := guardOf(map[string]string{"ann": "right", "bob": "right"})
		gone, cancel := context.WithCancel(t.Context())
		cancel()
		took := func(from, user, password string) time.Duration {
			start := time.Now()
			if _, _, err := g.LogIn(comingFrom(gone, from, false), Login{User: user, Password: password}); (err == nil) != (password == "right") {
				t.Errorf("%s with %s from %s: %v", user, password, from, err)
			}
			return time.Since(start)
		}
		for i := range 100 {
			if delay := took("2001:db8::1", "ann", "wrong"); (delay == 0) != (i < freeFailures) {
				t.Fatalf("failure %d takes %s", i+1, delay)
			}
		}
		for _, c := range []struct {
			pause                time.Duration
			from, user, password string
			want                 time.Duration
		}{
			{0, "10.0.0.2", "ann", "wrong", 0},
			{0, "2001:db8::2", "nobody", "wrong", maxDelay},
			{0, "2001:db8::1", "ann", "right", 0},
			{0, "2001:db8::1", "ann", "wrong", maxDelay},
			{forgetAfter, "2001:db8::1", "ann", "wrong", 0},
		} {
			time.Sleep(c.pause)
			if got := took(c.from, c.user, c.password); got != c.want {
				t.Errorf("%+v takes %s", c, got)
			}
		}
		for i := range 2 * maxAddresses {
			took(netip.AddrFrom4([4]byte{10, 1, byte(i >> 8), byte(i)}).String(), "ann", "wrong")
		}
		if n := len(g.throttle.addresses); n != maxAddresses {
			t.Errorf("%d addresses are remembered", n)
		}
	})
}

func TestParallelGuessesTakeTurns(t *testing.T) {
	const guesses, turns = 200, 6 // within five seconds
	client := func(address string, trusted bool) *origin.Client {
		return &origin.Client{Addr: netip.MustParseAddr(address), Trusted: func() bool { return trusted }}
	}
	guesser := client("127.0.0.1", false)
	for _, c := range []struct {
		name string
		// earlier logs in as ann before the guesses, unless it is nil.
		earlier     *origin.Client
		newPassword bool
		// The guesses are for ann, and a login of user follows them.
		user    string
		from    *origin.Client
		bounded bool
		getsIn  bool
	}{
		{name: "the right guess comes too late", user: "ann", from: guesser, bounded: true},
		{name: "another spelling of the name", user: "ann@cluster", from: guesser, bounded: true},
		{name: "another user", user: "bob", from: guesser, bounded: true, getsIn: true},
		{name: "another address", user: "ann", from: client("10.0.0.2", false), bounded: true, getsIn: true},
		{name: "the node's own user", earlier: client("127.0.0.1", true), user: "ann", from: client("127.0.0.1", true), bounded: true, getsIn: true},
		{name: "a fleet behind one address", earlier: guesser, user: "ann", from: guesser, getsIn: true},
		{name: "whoever knew the old password", earlier: guesser, newPassword: true, user: "ann", from: guesser, bounded: true},
	} {
		t.Run(c.name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				users := map[string]*meta.User{"ann": {Name: "ann"}, "bob": {Name: "bob"}}
				for _, u := range users {
					u.NativeHash, u.SHA2Hash = Hashes("right")
				}
				g := &Guard{User: func(name string) *meta.User { return users[name] }}
				logIn := func(from *origin.Client, user, password string) error {
					_, _, err := g.LogIn(origin.With(t.Context(), from), Login{User: user, Password: password, Qualified: true})
					return err
				}
				for range 100 {
					_ = logIn(guesser, "ann", "wrong")
				}
				if c.earlier != nil {
					if err := logIn(c.earlier, "ann", "right"); err != nil {
						t.Fatal(err)
					}
				}
				if c.newPassword {
					users["ann"].PasswordIndex++
				}
				var answered atomic.Int64
				var all sync.WaitGroup
				for range guesses {
					all.Go(func() {
						if !IsTemporary(logIn(guesser, "ann", "wrong")) {
							answered.Add(1)
						}
					})
				}
				synctest.Wait()
				start := time.Now()
				if err := logIn(c.from, c.user, "right"); c.getsIn && (err != nil || time.Since(start) > 0) || !c.getsIn && !IsTemporary(err) {
					t.Errorf("the right password gets %v after %s", err, time.Since(start))
				}
				all.Wait()
				if n := answered.Load(); c.bounded && n > turns {
					t.Errorf("%d guesses are answered in %s", n, time.Since(start))
				}
				if err := logIn(c.from, c.user, "right"); err != nil {
					t.Errorf("after the guesses: %v", err)
				}
			})
		})
	}
}

package meta

import (
	"bytes"
	"testing"
)

func endLogin(login int64) Command {
	return &AlterUser{Name: "u", Options: []UserOption{{Kind: EndLogin, Value: login}}}
}

// walkEndedLogins ends more logins than an account remembers. None of them becomes valid again.
func walkEndedLogins(t *testing.T) [][]byte {
	w := newCatalogWalk(t, 0)
	w.send(&CreateUser{User: User{Name: "u"}})
	check := func(want map[int64]bool) {
		t.Helper()
		var image bytes.Buffer
		if err := w.s.Snapshot().Write(&image); err != nil {
			t.Fatal(err)
		}
		back, err := Restore(&image)
		if err != nil {
			t.Fatal(err)
		}
		for login, ended := range want {
			if u := back.User("u"); u.LoginHasEnded(login) != ended || len(u.EndedLogins) > maxEndedLogins {
				t.Errorf("login %d among %v: want ended = %t", login, u.EndedLogins, ended)
			}
		}
	}
	for _, login := range []int64{30, 10, 30} {
		w.send(endLogin(login))
	}
	check(map[int64]bool{5: false, 10: true, 20: false, 30: true, 40: false})
	for i := range int64(maxEndedLogins) {
		w.send(endLogin(100 + 2*i))
	}
	check(map[int64]bool{10: true, 30: true, 100: true, 101: false, 1000: false})
	return w.log
}

func TestEndedLogins(t *testing.T) {
	walkEndedLogins(t)
	s := New()
	for s.featureLevel = ClosedLevel - 1; s.featureLevel <= ClosedLevel; s.featureLevel++ {
		if err := s.MayPropose(endLogin(1)); (err == nil) != (s.featureLevel == ClosedLevel) {
			t.Errorf("at level %d: %v", s.featureLevel, err)
		}
	}
}

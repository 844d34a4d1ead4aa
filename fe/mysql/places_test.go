package mysql

import (
	"net"
	"testing"
)

func allowance(user string) Allowance {
	return map[string]Allowance{"admin": {Admin: true}, "few": {Most: 2}}[user]
}

func TestNoUserTakesAllConnections(t *testing.T) {
	s := New(newFake(), Options{MaxConnections: func() int { return 64 }, Allowance: allowance})
	var open []*Local
	for _, step := range []struct {
		user string
		gets int
		code uint16
	}{
		{"few", 2, CodeUserConnections},
		{"busy", 64, CodeConnections}, // as many as alone, two of them from the reserve of 16
		{"second", 7, CodeConnections},
		{"third", 4, CodeConnections},
		{"fourth", 2, CodeConnections},
		{"fifth", 1, CodeConnections},
		{"admin", spareConnections / 2, CodeConnections},
	} {
		before := len(open)
		var err error
		for err == nil && len(open) < 100 {
			var l *Local
			if l, err = s.Open(t.Context(), Login{User: step.user, Remote: &net.TCPAddr{}}); err == nil {
				open = append(open, l)
			}
		}
		if code, _, _ := ErrorText(err); len(open)-before != step.gets || code != step.code {
			t.Errorf("%s got %d connections and then %v, want %d", step.user, len(open)-before, err, step.gets)
		}
	}
	own, err := s.Open(t.Context(), Login{User: "few", Remote: &net.TCPAddr{}, Unlimited: true})
	if err != nil {
		t.Fatal(err)
	}
	for _, l := range append(open, own) {
		l.Close()
	}
	if s.places != (places{}) || len(s.placesOf) != 0 {
		t.Errorf("places are left: %v", s.placesOf)
	}
}

package meta

import (
	"bytes"
	"reflect"
	"testing"
)

var accountSamples = []Command{
	&AlterUser{WallMs: 5, Name: "u", Options: []UserOption{{SetComment, 0, "c"}, {SetAttempts, 3, ""}}, NewPassword: true, NativeHash: []byte{1}, SHA2Hash: []byte{2}},
	&CreateUser{User: User{Name: "u", Account: Account{Comment: "c"}}},
	&SetGlobalVar{Name: VarPasswordHistory, Value: "1"},
}

// walkAccounts changes an account, and the global rules for its password.
func walkAccounts(t *testing.T) [][]byte {
	const day = 24 * 60 * 60 * 1000
	w := newCatalogWalk(t, 0)
	password := func(ms int64, hash byte) Command {
		return &SetPassword{WallMs: ms, Name: "u", NativeHash: []byte{hash}}
	}
	alter := func(ms int64, options ...UserOption) Command {
		return &AlterUser{WallMs: ms, Name: "u", Options: options}
	}
	for i, step := range []struct {
		Command
		want Account
	}{
		{&CreateUser{WallMs: 10, User: User{Name: "u", NativeHash: []byte{1}}}, Account{PasswordMs: 10}},
		{password(20, 2), Account{PasswordMs: 20}},
		{&SetGlobalVar{WallMs: 25, Name: VarPasswordHistory, Value: "3"}, Account{PasswordMs: 20}},
		{password(30, 3), Account{PasswordMs: 30, OldHashes: [][]byte{{2}}}},
		{password(40, 4), Account{PasswordMs: 40, OldHashes: [][]byte{{3}, {2}}}},
		{password(50, 5), Account{PasswordMs: 50, OldHashes: [][]byte{{4}, {3}}}},
		{alter(55, UserOption{Kind: SetHistoryLength, Value: Unlimited}), Account{PasswordMs: 50, History: Unlimited}},
		{&SetGlobalVar{WallMs: 60, Name: VarPasswordLifetime, Value: "2"}, Account{PasswordMs: 50, History: Unlimited, ExpiresMs: 50 + 2*day}},
		{alter(70, UserOption{Kind: SetLifetime, Value: Unlimited}, UserOption{Kind: SetHistoryLength}), Account{PasswordMs: 70, LifetimeSeconds: Unlimited}},
		{alter(80, UserOption{Kind: SetLifetime, Value: 1}, UserOption{Kind: SetBlocked}), Account{PasswordMs: 80, LifetimeSeconds: 1, ExpiresMs: 1080, BlockedMs: 80}},
		{alter(90, UserOption{Kind: SetLocked, Value: 1}), Account{PasswordMs: 80, LifetimeSeconds: 1, ExpiresMs: 1080, Locked: true}},
		{password(100, 6), Account{PasswordMs: 100, LifetimeSeconds: 1, ExpiresMs: 1100, Locked: true, OldHashes: [][]byte{{5}}}},
	} {
		w.send(step.Command)
		var image bytes.Buffer
		if err := w.s.Snapshot().Write(&image); err != nil {
			t.Fatal(err)
		}
		back, err := Restore(&image)
		if err != nil {
			t.Fatal(err)
		}
		for _, s := range []*State{w.s, back} {
			if got := s.User("u").Account; !reflect.DeepEqual(got, step.want) {
				t.Errorf("step %d: %+v, want %+v", i, got, step.want)
			}
		}
	}
	if got := w.s.User("root").ExpiresMs; got != 60+2*day {
		t.Errorf("a password of unknown age expires at %d, not two days after it got a lifetime", got)
	}
	return w.log
}

func TestAccounts(t *testing.T) { walkAccounts(t) }

package be

import (
	"slices"
	"testing"

	"dorisgo/meta"
)

func TestGiveUpOnDead(t *testing.T) {
	zoned, plain := &meta.Backend{ID: 1, UUID: "zoned", Site: meta.Site{Zone: "a"}}, &meta.Backend{ID: 2, UUID: "plain"}
	var hungUp []string
	poll := giveUpOnDead(func() []*meta.Backend { return []*meta.Backend{zoned, plain} }, func(uuid string) { hungUp = append(hungUp, uuid) })
	for _, alive := range []bool{false, true, true, false, false, true, false} {
		zoned.Alive, plain.Alive = alive, alive
		poll()
	}
	if want := []string{"zoned", "zoned"}; !slices.Equal(hungUp, want) {
		t.Errorf("hung up on %v, want %v", hungUp, want)
	}
}

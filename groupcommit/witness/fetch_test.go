package witness

import (
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"dorisgo/groupcommit/wal"
)

func TestAFetchEnds(t *testing.T) {
	for name, tc := range map[string]struct {
		other func(*peer)
		want  string
		after time.Duration
	}{
		"silence":           {func(*peer) {}, "no answer", fetchTimeout},
		"release 0.3.0":     {(*peer).Close, "broke", 0},
		"a bad disk":        {func(p *peer) { p.in <- encode(Failed, 0, 0, "EIO") }, "EIO", 0},
		"some other answer": {func(p *peer) { p.in <- encode(Stored, 0, 0, "") }, errProtocol.Error(), 0},
	} {
		synctest.Test(t, func(t *testing.T) {
			p, start := newPeer(), time.Now()
			tc.other(p)
			_, err := FramesAfter(p, "g", wal.Position{})
			if err == nil || !strings.Contains(err.Error(), tc.want) || time.Since(start) != tc.after {
				t.Errorf("%s: after %v: %v", name, time.Since(start), err)
			}
		})
	}
}

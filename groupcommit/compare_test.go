package groupcommit

import (
	"bytes"
	"testing"
	"testing/synctest"
	"time"
)

// growing has rows 0 to 2 acknowledged, and returns the origin's file as it was after each.
func (m *machine) growing() (states [][]byte) {
	for row := range int64(3) {
		m.mustAck(slowTable(), row)
		states = append(states, m.read(m.files()[0]))
	}
	return states
}

// Nothing in such a file says that it lacks frames.
func TestTheLongerCopyWins(t *testing.T) {
	for name, earlier := range map[string]func(states [][]byte) []byte{
		"one frame":          func(s [][]byte) []byte { return s[1] },
		"two frames":         func(s [][]byte) []byte { return s[0] },
		"all frames":         func(s [][]byte) []byte { clear(s[0][headerBytes(s[0]):]); return s[0] },
		"the end of a frame": func(s [][]byte) []byte { clear(s[2][len(bytes.TrimRight(s[2], "\x00"))-3:]); return s[2] },
	} {
		for i, whose := range []string{"origin", "witness"} {
			t.Run("the "+whose+" lacks "+name, func(t *testing.T) {
				twoHolders(t, func(t *testing.T, c *cluster, a, _ *machine) {
					states := a.growing()
					short, long := c.holders[i], c.holders[1-i]
					set(&long.onCall, failing())
					short.crash()
					short.spoil(func([]byte) []byte { return earlier(states) })
					short.start()
					synctest.Wait()
					long.destroy()
					long.countAs(false)
					time.Sleep(askEvery)
					synctest.Wait()
					wantRows(t, c.fsm, 1, 0, 1, 2)
				})
			})
		}
	}
}

func headerBytes(file []byte) int { return 16 + int(file[8]) + int(file[9])<<8 + 4 }

// The origin's file goes back while its group waits for a replay.
func TestAParkedCopyThatShrankYields(t *testing.T) {
	twoHolders(t, func(t *testing.T, c *cluster, a, _ *machine) {
		set(&a.onCall, failing("Write"))
		states := a.growing()
		a.Seal(1)
		synctest.Wait()
		a.spoil(func([]byte) []byte { return states[1] })
		c.settle()
		wantRows(t, c.fsm, 1, 0, 1, 2)
	})
}

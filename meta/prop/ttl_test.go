package prop

import (
	"testing"
	"time"
)

var ttls = map[string]time.Duration{
	"1h": time.Hour, "30d": 30 * day, " 030  Days ": 30 * day, "8W": 56 * day, "200y": maxTTL, "Forever": 0, "-1": 0,
	"": -1, "0": -1, "0d": -1, "30": -1, "d": -1, "6m": -1, "1.5d": -1, "-3d": -1, "+3d": -1, "1d12h": -1, "3 0d": -1, "201y": -1, "9223372036854775807h": -1,
}

func TestTTL(t *testing.T) {
	for text, want := range ttls {
		if kept, err := ParseTTL(text); (err != nil) != (want < 0) || TTLDuration(kept) != max(want, 0) {
			t.Errorf("%q: %q, %v, want %v", text, kept, err, want)
		}
	}
}

func FuzzTTL(f *testing.F) {
	for text := range ttls {
		f.Add(text)
	}
	f.Fuzz(func(t *testing.T, text string) {
		kept, _ := ParseTTL(text)
		again, _ := ParseTTL(kept)
		if d := TTLDuration(kept); again != kept || kept != "" && (d < time.Hour || d > maxTTL) {
			t.Errorf("%q is kept as %q, which is %v and reads as %q", text, kept, d, again)
		}
	})
}

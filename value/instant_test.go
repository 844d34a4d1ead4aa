package value

import (
	"math/rand/v2"
	"testing"
	"time"
)

func clockOf(t testing.TB, name string) *Clock {
	zone, err := ParseZone(name)
	if err != nil {
		t.Fatal(err)
	}
	return &Clock{Zone: zone}
}

func TestInstantTexts(t *testing.T) {
	c := clockOf(t, "Europe/Berlin")
	for text, want := range map[string]string{
		"2025-10-26T00:30:00Z":           "2025-10-26 02:30:00+02:00",
		"2025-10-26 01:30:00 +00:00":     "2025-10-26 02:30:00+01:00",
		"2025-10-26 02:30:00":            "2025-10-26 02:30:00+02:00",
		"2025-03-30 02:30:00":            "2025-03-30 03:00:00+02:00",
		"2025-10-26 00:59:59.5Z":         "2025-10-26 02:00:00+01:00",
		"2025-01-01 09:00:00 Asia/Tokyo": "2025-01-01 01:00:00+01:00",
		"18500101":                       "1850-01-01 00:00:00+00:53:28",
		"9999-12-31 23:59:59Z":           "9999-12-31 23:59:59+00:00",
		"0000-01-01 00:00:00":            "",
		"Z":                              "",
	} {
		got := ""
		if at, err := c.Parse([]byte(text), 0); err == nil {
			got = string(c.Append(nil, at, 0))
		}
		if got != want {
			t.Errorf("%s gives %q, want %q", text, got, want)
		}
	}
}

// What a clock remembers never changes its answers.
func TestClockAgreesWithPackageTime(t *testing.T) {
	const halfHour = 1800 * microsPerSecond
	r := rand.New(rand.NewPCG(1, 2))
	for _, name := range []string{"Europe/Berlin", "America/Havana", "Australia/Lord_Howe", "America/Nuuk", "America/Ciudad_Juarez"} {
		c := clockOf(t, name)
		local := func(at int64) int64 { return at + offsetAt(c.Zone, at/microsPerSecond)*microsPerSecond }
		for range 2000 {
			_, change := time.Unix(1e9+r.Int64N(15e8), 0).In(c.Zone).ZoneBounds()
			at := change.UnixMicro() + r.Int64N(9)*halfHour - 4*halfHour - r.Int64N(2)
			same := func(by int64) bool { return local(at+by) == local(at) || local(at+2*by) == local(at) }
			twice, second := c.Repeats(at)
			day, _, _ := c.Floor(at, microsPerDay)
			if c.Local(at) != local(at) || second != same(-halfHour) || twice != (second || same(halfHour)) || c.Near(local(at), at) != at ||
				day > at || local(day-1)/microsPerDay != local(at)/microsPerDay-1 {
				t.Fatalf("in %s at %v", name, time.UnixMicro(at).UTC())
			}
		}
	}
}

func FuzzInstantReadsBack(f *testing.F) {
	for _, seed := range []string{"2025-11-02 06:30:00.5Z", "1850-01-01", "0000-01-01 00:00:00.25Z"} {
		f.Add([]byte(seed))
	}
	f.Fuzz(func(t *testing.T, text []byte) {
		c := clockOf(t, "America/New_York")
		at, err := c.Parse(text, MaxDateTimeScale)
		if err != nil {
			return
		}
		shown := c.Append(nil, at, MaxDateTimeScale)
		if back, err := new(Clock).Parse(shown, MaxDateTimeScale); back != at {
			t.Errorf("%q is shown as %s, which reads as %d, %v; want %d", text, shown, back, err, at)
		}
	})
}

package ranges

import (
	"testing"
	"time"

	"dorisgo/value"
)

func TestGrainOfADayInAZone(t *testing.T) {
	for name, want := range map[string]time.Duration{
		"UTC": 24 * time.Hour, "-08:00": 8 * time.Hour, "Asia/Tokyo": 3 * time.Hour, "Europe/Berlin": time.Hour, "America/New_York": time.Hour,
		"Asia/Kathmandu": 15 * time.Minute, "Australia/Lord_Howe": 30 * time.Minute, "America/Caracas": 30 * time.Minute,
		"America/St_Johns": time.Minute, // its clocks used to change at 00:01
	} {
		zone, err := value.ParseZone(name)
		if err != nil {
			t.Fatal(err)
		}
		if got := Grain(day).inZone(zone); got != Grain(want.Microseconds()) {
			t.Errorf("%s: %s, want %s", name, got, want)
		}
	}
}

package value

import (
	"strings"
	"testing"
)

func TestParseZone(t *testing.T) {
	for want, texts := range map[string][]string{
		"+08:00":        {"+08:00", "+8:00", "+8", "+0800", "+800", "8:00", " +8:0 ", "UTC+8", "gmt+08:00"},
		"-03:30":        {"-3:30", "-0330", "GMT-3:30"},
		"+00:00":        {"+0:00", "-00:00"},
		"-14:00":        {"-14:00"},
		"UTC":           {"UTC", "utc", "Z", "z", "GMT", "Zulu"},
		"Asia/Shanghai": {"Asia/Shanghai", "asia/shanghai", "ASIA/SHANGHAI", "CST", "prc"},
		"Etc/GMT+8":     {"etc/gmt+8"},
		"":              {"", " ", "8", "+", "+14:01", "+8:60", "+8:00x", "Local", "Mars/Olympus", "../etc/passwd", "\x00", strings.Repeat("a", 99)},
	} {
		for _, text := range texts {
			got := ""
			if loc, err := ParseZone(text); err == nil {
				got = loc.String()
			}
			if got != want {
				t.Errorf("%q is %q, want %q", text, got, want)
			}
		}
	}
}

func TestSystemIsTheZoneOfTheProcess(t *testing.T) {
	want, _ := ParseZone(SystemZone())
	if got, err := ParseZone(" System "); err != nil || got.String() != want.String() {
		t.Errorf("%v, %v, want %v", got, err, want)
	}
}

func TestEveryZoneIsFoundInAnyCase(t *testing.T) {
	for name := range strings.FieldsSeq(zoneNames) {
		loc, err := ParseZone(strings.ToUpper(name))
		if err != nil {
			t.Fatalf("%s: %v", name, err)
		}
		if again, err := ParseZone(loc.String()); err != nil || again != loc {
			t.Errorf("%s is stored as %s, which reads as %v, %v", name, loc, again, err)
		}
	}
}

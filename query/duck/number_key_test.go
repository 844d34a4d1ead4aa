package duck

import (
	"cmp"
	"strings"
	"testing"
)

func numberKey(text string) (string, bool) {
	key, ok := appendNumberKey(nil, []byte(text))
	return string(key), ok
}

func TestNumberKey(t *testing.T) {
	// Backends of different releases compare their keys.
	for text, want := range map[string]string{"012.50": "35000000002125", "-.05e1": "149999999994:"} {
		if got, _ := numberKey(text); got != want {
			t.Errorf("%q has the key %q, want %q", text, got, want)
		}
	}
	// The texts of a line spell one number, and the lines ascend.
	ascending := []string{
		"-inf|-Infinity", "-1e99999999999999999999", "-1e400", "-1234567890123456789", "-1234567890123456788.5",
		"-1234567890123456788", "-10|-1e1", "-1.05", "-1|-01.0", "-0.5|-.5", "-1e-400", "0|-0|+0.00|0e9|.0", "1e-400",
		"0.05|5e-2", "0.5", "1| 1 |1.|+001|10E-1", "1.00000000000000000000000000000000000000000001", "9", "10|0.1e+2",
		"1234567890123456788", "1234567890123456789|1.234567890123456789e18", "1e400", "inf", "NaN",
	}
	places := map[string]int{}
	for i, line := range ascending {
		for text := range strings.SplitSeq(line, "|") {
			places[text] = i
		}
	}
	for a, i := range places {
		for b, j := range places {
			x, ok := numberKey(a)
			if y, _ := numberKey(b); !ok || cmp.Compare(x, y) != cmp.Compare(i, j) {
				t.Errorf("%q has the key %q, and %q has %q", a, x, b, y)
			}
		}
	}
	for _, text := range []string{"", " ", "-", "x", "1x", "1_0", "0x10", "1e", "--1", "true"} {
		if key, ok := numberKey(text); ok {
			t.Errorf("%q has the key %q", text, key)
		}
	}
}

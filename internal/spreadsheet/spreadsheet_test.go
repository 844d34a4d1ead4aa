package spreadsheet

import "testing"

func TestEscape(t *testing.T) {
	// from is the mildest Escaping that escapes a text.
	for text, from := range map[string]Escaping{
		"=1+1": Calls, " \t=A1": Calls, "＝1": Calls, "+cmd|' /C calc'!A0": Calls, "@SUM(A1)": Calls, "-Sheet2!A1": Calls,
		"-5": All, "+49 30 1234": All, "@ann": All,
		"": All + 1, "a=b(c)": All + 1,
	} {
		for _, e := range []Escaping{None, Calls, All} {
			want := "before," + text
			if e >= from {
				want = "before,'" + text
			}
			if got := string(e.Escape([]byte("before,"+text), len("before,"))); got != want {
				t.Errorf("escaping %d gives %q, want %q", e, got, want)
			}
		}
	}
}

package value

import "testing"

func TestParseTime(t *testing.T) {
	for text, want := range map[string]string{
		"1:2": "01:02:00.0", " 12:34:56.74 ": "12:34:56.7", "-0:0:0.05": "-00:00:00.1", "-0:0:0.04": "00:00:00.0", "0:59:59.95": "01:00:00.0",
		"2 3": "51:00:00.0", "-1 1:1": "-25:01:00.0", "34 22:59:59": "838:59:59.0", "-838:59:59": "-838:59:59.0",
		"7": "00:00:07.0", "1112": "00:11:12.0", "1011213.5": "101:12:13.5",
		"2024-02-29 23:59:58.25": "23:59:58.3", "20240229010203": "01:02:03.0",
		"839:00:00": "out of range", "838:59:59.1": "out of range", "1:60": "out of range", "61": "out of range", "999999999:00": "out of range",
		"": "malformed", "-": "malformed", "1:": "malformed", "1:2:3:4": "malformed", "1:2.5": "malformed", "1,200": "malformed",
		"1:2:3.": "01:02:03.0", "03:04:05,678": "03:04:05.7",
		"noon": "malformed", "2024-02-29": "malformed", "--1:00": "malformed",
	} {
		micros, err := ParseTime([]byte(text), 1)
		got := string(AppendTime(nil, micros, 1))
		if err != nil {
			got = err.(*ConvError).Kind.String()
		}
		if got != want {
			t.Errorf("%q: %s, want %s", text, got, want)
		}
	}
}

package bulk

import (
	"testing"
	"time"
)

func TestTimes(t *testing.T) {
	for want, members := range map[string][]string{
		"2025-03-04T09:00:00.25Z": {
			`"@timestamp":1741078800.25`, `"@timestamp":"1741078800.25"`, `"@timestamp":1741078800250`, `"@timestamp":1741078800250000`, `"@timestamp":1741078800250000999`,
			`"timestamp":"2025-03-04T10:00:00.25+0100"`, `"time":"2025-03-04 10:00:00,250 +01:00"`, `"timestamp":"2025-03-04T09:00:00.25"`,
			`"timestamp":1741078800.25`, `"time":1741078800250`, `"time":"2025-03-04T09:00:00.25Z","timestamp":1700000000`,
		},
		"2025-01-01T00:00:00Z": {`"@timestamp":"2025"`, `"@timestamp":"2025-01"`, `"@timestamp":"2025-01-01"`},
		"1970-01-01T00:00:02Z": {`"@timestamp":2000`},
		"1971-01-01T00:00:00Z": {`"@timestamp":31536000000`},
		now.Format(time.RFC3339): {
			`"time":1500000000`, `"timestamp":9000000000`, `"time":"10:00:00"`, `"timestamp":"2025-03-04 10:00:00"`, `"time":"9999-12-31T00:00:00Z"`, `"time":{}`, `"time":""`,
			`"time":"2031-01-01T10:00:00"`, `"timestamp":"2099-01-01 10:00:00+0100"`, `"@timestamp":"0001-01-01T00:00:00Z"`,
		},
	} {
		for _, m := range members {
			var k document
			k.parse([]byte("{"+m+"}"), now.UnixMicro(), nil)
			if got := time.UnixMicro(k.micros).UTC().Format(time.RFC3339Nano); got != want || k.badStamp {
				t.Errorf("%s gives %s, want %s", m, got, want)
			}
		}
	}
}

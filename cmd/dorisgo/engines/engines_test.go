package engines

import (
	"strings"
	"testing"
)

func TestLoginsStayText(t *testing.T) {
	const odd = "a'b\"c\\d:é😀\n#e"
	for _, tt := range []struct{ engine, user, password, want string }{
		{"spark", "root", "", "credential=root:\n"},
		{"spark", "ann", odd, `credential=ann:a'b"c\\d:\u00e9\ud83d\ude00\u000a#e` + "\n"},
		{"trino", "ann", odd, `credential=ann:a'b"c\\d:\u00e9\ud83d\ude00\u000a#e` + "\n"},
		{"trino", "root", "", "iceberg.security=READ_ONLY\n"},
		{"duckdb", "o'neil", odd, `CLIENT_ID 'o''neil', CLIENT_SECRET 'a''b"c\d:é😀` + "\n#e',"},
		{"pyiceberg", "ann", odd, `credential="ann:a'b\"c\\d:é😀\n#e")`},
		{"pyiceberg", "ann", "${x} ", `credential="ann:${x} ")`},
	} {
		c, err := Configure(tt.engine, Catalog{"https://[::1]:8050", tt.user, tt.password})
		if err != nil || !strings.Contains(c.Text, tt.want) || !strings.Contains(c.Text, "https://[::1]:8050/iceberg") {
			t.Errorf("%s: %v, %v; want %s", tt.engine, c, err, tt.want)
		}
	}
}

func TestRefusals(t *testing.T) {
	for _, tt := range []struct{ engine, user, password, want string }{
		{"hive", "root", "", "choose one of spark, trino, duckdb, pyiceberg"},
		{"duckdb", "a:b", "", "first colon"},
		{"pyiceberg", "ann", "\xe9", "UTF-8"},
		{"spark", "ann", "secret ", "trims blanks"},
		{"trino", "ann", " secret", "trims blanks"},
		{"spark", "env", "secret", "environment"},
		{"trino", "ann", "${ENV:X}", "replaces"},
	} {
		if _, err := Configure(tt.engine, Catalog{"http://fe:8030", tt.user, tt.password}); err == nil || !strings.Contains(err.Error(), tt.want) {
			t.Errorf("%s as %q: %v, want %q", tt.engine, tt.user, err, tt.want)
		}
	}
}

package shell

import (
	"fmt"
	"strings"
	"testing"
)

func TestScript(t *testing.T) {
	for _, tt := range []struct{ text, want string }{
		{"SELECT 1; SELECT\n 2;\n", "1:SELECT 1|1:SELECT\n 2"},
		{"\n\n  SELECT ';', \"a\\\";\", `;` -- ;\n + 1 # ;\n /* ; \n ; */ ;\nSELECT 2", "3:SELECT ';', \"a\\\";\", `;` -- ;\n + 1 # ;\n /* ; \n ; */|7:SELECT 2"},
		{"INSERT INTO t VALUES ('a\n;\nb');\nSELECT 1", "1:INSERT INTO t VALUES ('a\n;\nb')|4:SELECT 1"},
		{"SHOW BACKENDS\\GSHOW TABLES\\g", "1:SHOW BACKENDS\\G|1:SHOW TABLES"},
		{"SELECT 'never closed;\n;", "1:SELECT 'never closed;\n;"},
		{";;\n-- nothing\n; /* nothing */ ;", ""},
		{"/*!40101 SET NAMES utf8 */;", "1:/*!40101 SET NAMES utf8 */"},
		{"DELIMITER ;;\na; b;;\ndelimiter $$\nc; END$$ '$$'$$\nDELIMITER ;\nd; e", "2:a; b|4:c; END|4:'$$'|6:d|6:e"},
		{"--it's; Q1\nSELECT k, --net; see below\n 5--1; --done", "1:-- it's; Q1\nSELECT k, -- net; see below\n 5--1"},
		{"DELETE FROM t WHERE k = 1 --2\n;\nUPDATE t SET a = a --b WHERE k;", "1:DELETE FROM t WHERE k = 1 --2\n|3:UPDATE t SET a = a --b WHERE k"},
		{"wrong \\c SELECT 1;", "1:SELECT 1"},
		{"SELECT 1;\r\nSELECT 2;\r\n", "1:SELECT 1|2:SELECT 2"},
	} {
		var s Script
		var got []string
		add := func(st Statement) {
			text := fmt.Sprintf("%d:%s", st.Line, st.Text)
			if st.Vertical {
				text += `\G`
			}
			got = append(got, text)
		}
		for line := range strings.Lines(tt.text) {
			s.Add(line)
			for st, ok := s.Next(); ok; st, ok = s.Next() {
				add(st)
			}
		}
		if st, ok := s.Rest(); ok {
			add(st)
		}
		if all := strings.Join(got, "|"); all != tt.want {
			t.Errorf("%q:\n%q, want\n%q", tt.text, all, tt.want)
		}
	}
}

func TestOneLine(t *testing.T) {
	const stmt = "SELECT a,\n  'x\ny' -- why\n  FROM t /* all */\n WHERE b=1"
	if got, want := oneLine(stmt), `SELECT a, 'x\ny' FROM t WHERE b=1`; got != want {
		t.Errorf("%s, want %s", got, want)
	}
}

package audit

import (
	"errors"
	"strings"
	"testing"
)

func TestPaddingHidesNothingButSecrets(t *testing.T) {
	long := strings.Repeat("hush", maxText)
	for want, e := range map[string]*Entry{
		"BY '***' DEFAULT ROLE 'admin'":           {Statement: []byte("CREATE USER u IDENTIFIED BY '" + long + "' DEFAULT ROLE 'admin'")},
		"x…' FROM d.t":                            {Statement: []byte("SELECT '" + strings.Repeat("x", 2*maxText) + "' FROM d.t")},
		`outline="SELECT FROM d.t s3 secret_key"`: {Statement: []byte("SELECT " + strings.Repeat("1+", maxText) + "1 FROM d.t, s3(secret_key = hush)")},
		"'http://u:***' FROM t":                   {Statement: []byte("SELECT 'http://u:" + long + "@h' FROM t")},
		"PASSWORD('***') FROM t":                  {Statement: []byte(`SELECT '\', PASSWORD('hush') FROM t`), NoBackslash: true},
		`err="bad value ***"`:                     {Statement: []byte("SET password = 'hush'"), Err: errors.New("bad value hush")},
		"secret_key ***":                          {Statement: []byte(`INSERT INTO t SELECT * FROM s3("uri = "u", "secret_key" = "hush")`), Err: errors.New("no table")},
	} {
		f := &file{}
		l, _ := open(f)
		Record(l, e)
		mustClose(t, l)
		if line := strings.Join(f.writes, ""); !strings.Contains(line, want) || strings.Contains(line, "hush") {
			t.Errorf("want %s in %s", want, line)
		}
	}
}

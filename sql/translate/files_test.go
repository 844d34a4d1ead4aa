package translate_test

import (
	"fmt"
	"strings"
	"testing"

	"github.com/cockroachdb/datadriven"

	"dorisgo/meta"
	"dorisgo/sql/logical"
	"dorisgo/sql/translate"
	"dorisgo/value"
)

// withFiles describes what becomes of a statement in which all files have one column.
func withFiles(e *translate.Env, sql string) string {
	out := ""
	e.Files = func(c *logical.FileCall) error {
		out += fmt.Sprintf("%s with %d properties; ", c.Function, len(c.Properties))
		c.Table = &meta.Table{Columns: []meta.Column{{Name: "id", Type: value.Type{Kind: value.Int}}}}
		return nil
	}
	e.TopLevel = true
	tr, err := translate.Select(sql, e)
	if err != nil {
		return err.Error()
	}
	if into := tr.Outfile; into != nil {
		out = fmt.Sprintf("into {%q %q %q}; ", into.URI, into.Format, into.Properties) + out
	}
	if tr.Locks {
		out += "locks; "
	}
	return out + tr.Columns[0].Name + "; " + tr.SQL
}

func TestFiles(t *testing.T) {
	e := env(t)
	datadriven.RunTest(t, "testdata/files.txt", func(t *testing.T, d *datadriven.TestData) (out string) {
		for sql := range strings.Lines(d.Input) {
			out += withFiles(e, sql) + "\n"
		}
		if strings.Contains(out, "hush") {
			t.Errorf("a secret shows: %s", out)
		}
		return out
	})
}

func TestLimitOfFiles(t *testing.T) {
	e := env(t)
	withFiles(e, "")
	for sql, want := range map[string]int64{
		"id + 1 from F limit 3": 3, "* from F limit 0": 1, "* from F": 0, "* from F limit 1, 3": 0, "* from F where id > 1 limit 3": 0,
		"* from F having id > 1 limit 3": 0, "* from F order by 1 limit 3": 0, "distinct id from F limit 3": 0, "count(*) from F limit 3": 0,
		"count(*) over () from F limit 3": 0, "(select max(id) from F) limit 3": 0, "* from F join (select 1 id) o using (id) limit 3": 0,
	} {
		tr, err := translate.Select("select "+strings.Replace(sql, "F", "s3(a = b)", 1), e)
		if err != nil {
			t.Fatalf("%s: %v", sql, err)
		}
		if got := tr.Tables[0].Files.Limit; got != want {
			t.Errorf("%s: limit %d, want %d", sql, got, want)
		}
	}
}

func FuzzFiles(f *testing.F) {
	f.Add(`select * from s3("a" = "b", c = 1) x, local('d' = true) into outfile "p" format as csv properties ("e" = "f",)`)
	f.Add("select 1 from s3(a = --x\n s3(b = 1))")
	e := env(f)
	f.Fuzz(func(_ *testing.T, sql string) { withFiles(e, sql) })
}

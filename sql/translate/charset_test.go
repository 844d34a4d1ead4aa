package translate

import (
	"strings"
	"testing"

	"dorisgo/meta"
)

// Release 0.8.0 stored such views.
func TestStoredViewMayNameCharacterSet(t *testing.T) {
	for _, e := range []string{"convert('a' USING latin1)", "cast('a' AS CHAR CHARSET gbk)"} {
		view := &meta.Table{Name: "v", Columns: []meta.Column{{Name: "s"}}, View: &meta.View{Query: "SELECT " + e + " AS s", Outputs: []string{"s"}}}
		tr, err := Select("SELECT s FROM v", &Env{DB: "d", Catalog: Tables{"v": view}})
		if err != nil {
			t.Fatalf("%s: %v", e, err)
		}
		if !strings.Contains(tr.SQL, "cannot convert to character set") {
			t.Errorf("%s does not check its text: %s", e, tr.SQL)
		}
	}
}

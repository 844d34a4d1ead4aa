package prop

import (
	"fmt"
	"strings"
	"testing"

	"dorisgo/meta"
)

func TestLayouts(t *testing.T) {
	const all = "[k a b __DORIS_DELETE_SIGN__] "
	for _, tt := range []struct {
		keys             meta.KeysType
		key, value, want string
	}{
		{meta.UniqueKeys, "store_row_column", "true", all},
		{meta.UniqueKeys, "row_store_columns", " B ", "[k b __DORIS_DELETE_SIGN__] "},
		{meta.UniqueKeys, "row_store_columns", "a,x", "Column does not exist in table. Invalid columns"},
		{meta.UniqueKeys, "orientation", "column", "[] "},
		{meta.UniqueKeys, "orientation", "Row, column", all},
		{meta.UniqueKeys, "orientation", "row", all + `orientation "row" gives "row,column"`},
		{meta.UniqueKeys, "orientation", "rows", `orientation must be "column", "row" or "row,column", not "rows"`},
		{meta.DuplicateKeys, "orientation", "row", "[] the row store is not built"},
	} {
		table := &meta.Table{Keys: tt.keys, Columns: []meta.Column{{Name: "k", Key: true}, {Name: "a"}, {Name: "b"}}}
		target, props := &Target{Keys: tt.keys, Columns: table.Columns}, []Property{{tt.key, tt.value}}
		var err error
		if table.Props, err = Create(target, props); err == nil {
			err = AddHiddenColumns(table)
		}
		got := fmt.Sprint(err)
		if err == nil {
			var names []string
			for _, c := range table.Stored() {
				if c.RowStore {
					names = append(names, c.Name)
				}
			}
			got = fmt.Sprint(names, " ", LayoutWarning(table, props))
			if again, err := Create(target, Show(table)); err != nil || again != table.Props {
				t.Errorf("%v is shown as %v: %v", props, Show(table), err)
			}
		}
		if got, _, _ = strings.Cut(got, ":"); got != tt.want {
			t.Errorf("%v: got %q, want %q", props, got, tt.want)
		}
	}
}

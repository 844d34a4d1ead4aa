package syntax

import "testing"

// A view's text must stay valid when its table gets another name.
func FuzzParseMaterialized(f *testing.F) {
	for _, seed := range []string{"SELECT k FROM t GROUP BY k", "(SELECT x.k, count(*) FROM d.t x WHERE v GROUP BY 1 ORDER BY 1)", "SELECT 1 GROUP BY 1", "SELECT k FROM(t)GROUP BY k"} {
		f.Add(seed)
	}
	f.Fuzz(func(t *testing.T, text string) {
		_, old, err := ParseMaterialized(text)
		if err != nil || len(text) > maxMaterializedBytes/2 {
			return
		}
		renamed := WithTable(text, "`other`")
		if _, from, err := ParseMaterialized(renamed); err != nil || from.Name != "other" || from.Alias != old.Alias {
			t.Errorf("%s: %+v, %v", renamed, from, err)
		}
	})
}

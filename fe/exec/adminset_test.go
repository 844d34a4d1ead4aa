package exec

import (
	"fmt"
	"testing"

	"dorisgo/meta"
)

// What the rules of the metadata read is the same on every frontend, and as the
// configuration spells it.
func TestAdminSetSharesWhatMetadataReads(t *testing.T) {
	w, root := startAsRoot(t)
	for _, key := range meta.ConfigKeys {
		must(t, root, fmt.Sprintf(`ADMIN SET FRONTEND CONFIG ("%s" = "TRUE")`, key))
		w.View(func(st *meta.State) {
			if got := st.Config()[key]; got != "true" {
				t.Errorf("%s is %q in the cluster", key, got)
			}
		})
	}
	must(t, root, `ADMIN SET FRONTEND CONFIG ("qe_max_connection" = "5")`)
	w.View(func(st *meta.State) {
		if _, shared := st.Config()["qe_max_connection"]; shared {
			t.Error("a frontend's own key is shared")
		}
	})
}

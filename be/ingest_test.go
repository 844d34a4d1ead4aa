package be

import (
	"strings"
	"testing"
	"testing/synctest"

	"dorisgo/be/ingest"
	"dorisgo/be/streamload"
	"dorisgo/rpc/bepb"
)

// A load needs no HTTP to be stored, and is remembered only while enable_stream_load_record is on.
func TestLoadsAreRecordedWhileTurnedOn(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		f, n := oneNode(t, "c")
		defer f.close()
		defer kill(n)
		n.History.Size = 4
		for _, label := range []string{"on", "off"} {
			n.cfg.RecordLoads = func() bool { return label == "on" }
			d := streamload.Request{DB: "d", Table: "t", Header: map[string][]string{"Label": {label}}, Length: -1}
			if r := streamload.Run(t.Context(), n.Pipeline, d, ingest.User{Name: "root"}, strings.NewReader("1\ta\n")); !r.Stored() {
				t.Fatal(r.Message)
			}
		}
		if ids, err := readAll(t.Context(), f, n); len(ids) != 2 {
			t.Errorf("rows %v, %v", ids, err)
		}
		if found, err := n.History.Find(&bepb.StreamLoadsRequest{Db: "d"}); len(found) != 1 || found[0].Label != "on" {
			t.Errorf("records %v, %v", found, err)
		}
	})
}

package meta

import "testing"

var ttlSamples = []Command{&CreateDatabase{Name: "e", TTL: "2d"}, &AlterDatabase{Name: "d", TTL: "3w"}}

// walkTTL takes the ttl of a database through the recycle bin.
func walkTTL(t *testing.T) [][]byte {
	w := newCatalogWalk(t, 0)
	w.create("p")
	for _, c := range append([]Command{&AlterTableProps{TableID: w.tables[0], Props: Properties{Dynamic: Dynamic{TTL: "1h"}}}}, ttlSamples...) {
		w.send(c)
	}
	w.send(&DropDatabase{Name: "d"})
	w.send(&RecoverDatabase{Name: "d"})
	if d, e := w.s.DatabaseByName("d"), w.s.DatabaseByName("e"); d.TTL != "3w" || e.TTL != "2d" {
		t.Errorf("the databases are %v and %v", d, e)
	}
	return w.log
}

func TestTTL(t *testing.T) { walkTTL(t) }

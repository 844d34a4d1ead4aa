package plan

import (
	"testing"

	"dorisgo/sql/logical"
	"dorisgo/sql/translate"
)

// CREATE TABLE AS finds its types by a query over empty tables, which must not download the files.
func TestBlocksReplaceFiles(t *testing.T) {
	r := newRoom(t, 1)
	tr, err := translate.Select(`SELECT * FROM s3("uri" = "u")`, &translate.Env{Files: func(call *logical.FileCall) error {
		call.Table = r.create("t", []int{0})
		return nil
	}})
	if err != nil {
		t.Fatal(err)
	}
	for reads, blocks := range []map[int][][]byte{{0: {}}, nil} {
		p, err := Make(r.view, &Query{Statement: tr, Blocks: blocks})
		if err != nil {
			t.Fatal(err)
		}
		if got := len(p.Request.Tables[0].Parts); got != reads {
			t.Errorf("with blocks %v the files are read %d times, want %d", blocks, got, reads)
		}
	}
}

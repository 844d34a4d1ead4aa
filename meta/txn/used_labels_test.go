package txn

import (
	"fmt"
	"testing"
)

func TestALabelOutlivesItsTransaction(t *testing.T) {
	b, lim := NewBook(), DefaultLimits()
	lim.LabelMax, lim.HoldLabels = 1, true
	begin := func(label string, table int64) (*Txn, error) {
		return b.Begin(&Begin{RequestID: [16]byte{byte(b.nextID)}, DBID: 1, TableID: table, Label: label, TimeoutMs: 1000}, &lim)
	}
	ids := map[string]int64{}
	for i := range int64(6) {
		x, err := begin(fmt.Sprint("l", i), 2+i%2)
		if err == nil && i == 0 {
			_, err = b.Abort(&Abort{TxnID: x.ID})
		} else if err == nil {
			ids[x.Label] = x.ID
			_, err = b.Commit(&Commit{TxnID: x.ID}, nil)
		}
		if err != nil {
			t.Fatal(err)
		}
	}
	check := func(when string) {
		t.Helper()
		image := b.Image()
		image.Sort()
		restored, err := FromImage(image)
		if err != nil {
			t.Fatal(err)
		}
		for i := range int64(6) {
			label := fmt.Sprint("l", i)
			for _, book := range []*Book{b, restored} {
				if x := book.ByLabel(1, label); (x == nil) != (ids[label] == 0) || x != nil && (x.ID != ids[label] || x.TableID != 2+i%2 || x.State != Visible) {
					t.Errorf("%s, the label %s has %+v, want transaction %d", when, label, x, ids[label])
				}
			}
		}
	}
	b.Tick(lim.LabelGraceMs, 1, 0, &lim)
	if b.Txn(ids["l1"]) != nil {
		t.Fatal("the transaction is not forgotten")
	}
	check("after three minutes")
	if holder, err := begin("l1", 2); err == nil || holder.ID != ids["l1"] {
		t.Errorf("a retry gets %+v, %v", holder, err)
	}
	if n := b.CleanLabel(1, "l3", &lim); n != 1 {
		t.Errorf("%d labels were cleaned", n)
	}
	delete(ids, "l3")
	b.Tick(lim.LabelKeepMs-lim.LabelGraceMs-1, 1, 0, &lim)
	check("after CLEAN LABEL and 12 hours")
	b.Tick(lim.LabelGraceMs+2, 1, 0, &lim)
	clear(ids)
	check("later")
}

func TestTheLargestWindowIsTrimmed(t *testing.T) {
	b := NewBook()
	for key, table := range []int64{1, 2, 2, 2, 2, 1} {
		b.hold(&Held{Kind: derivedTokens, TableID: table, Tokens: Tokens{}.Append(Token{Key: uint64(key)})})
	}
	all := &b.held[derivedTokens]
	all.trim(4)
	for key, kept := range []bool{true, false, false, true, true, true} {
		if got := len(all.of[1].uses(uint64(key)))+len(all.of[2].uses(uint64(key))) > 0; got != kept {
			t.Errorf("token %d is kept: %t", key, got)
		}
	}
}

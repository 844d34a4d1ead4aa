package txn

import (
	"testing"

	"dorisgo/doriserr"
)

func TestTheLifeOfAToken(t *testing.T) {
	d := newDesk(t, 1)
	token := Token{Key: 5, Sum: 6}
	commit := func(x *Txn, c Claim, parts []PartitionCommit) (*Txn, error) {
		return d.Commit(&Commit{TxnID: x.ID, Owner: x.Owner, Partitions: parts, Claim: c}, d.place)
	}
	claim := Claim{Tokens: Tokens{}.Append(token)}
	first, retry := d.must(commit(d.async(), claim, rows(100, 1))), d.async()
	d.wantError(errOf(commit(retry, claim, nil)), doriserr.Conflict, "repeats of stored loads")

	repeat := d.must(commit(d.async(), Claim{Repeats: 1, Holders: []int64{first.ID}}, nil))
	d.is("readers wait for", ids([]*Txn{d.Unshown(first), d.Unshown(repeat)}), []int64{first.ID, first.ID})

	d.tick(d.lim.reach(givenTokens) + 1)
	d.is("holders while a WAL may have it", len(d.TokenHeldBy(7, token.Key)), 1)
	d.commit(retry, nil)
	d.tick(1)
	d.is("holders afterwards", len(d.TokenHeldBy(7, token.Key)), 0)
}

func TestTokensAsRequestIDs(t *testing.T) {
	d := newDesk(t, 1)
	token := Token{Key: 5, Sum: 6}
	id, random := token.RequestID(), [16]byte{1}
	d.is("tokens", []Token{TokenOf(id[:]), TokenOf(random[:]), TokenOf(nil)}, []Token{token, {}, {}})
}

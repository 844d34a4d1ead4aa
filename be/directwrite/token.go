package directwrite

import (
	"strconv"

	"dorisgo/be/write"
	"dorisgo/meta"
	"dorisgo/meta/txn"
)

// token is what the repeats of the part are known by: the sender's token, or else a hash of the rows, if that tells
// a retry from a new request. Which labels of series a request stores depends on the backend, and storing them again does no harm.
func (p *tablePart) token() write.Token {
	switch {
	case p.isSeries():
	case p.head.Token != 0:
		return write.Token{Key: p.head.Token, Sum: func() uint32 { return p.derive().Sum }}
	case p.stored.Keys == meta.UniqueKeys, p.stored.Replaces(), p.mergesPoints(): // on, off, on must end as on
	case p.s.writer.Sink.FeatureLevel() >= meta.RetryLevel && p.records.ShowsRepeats(p.table, p.stored):
		return write.Token{Derive: p.derive}
	}
	return write.Token{}
}

// seedIDs lets the documents without an _id get the same ids in each try, if a retry can be told. They then replace
// themselves in a table whose key is the id.
func (p *tablePart) seedIDs() {
	if p.key.HasID && p.documents != nil && (p.head.Token != 0 || p.records.ShowsRepeats(p.table, p.stored)) {
		sum := p.records.Digest(p.table, p.head.User, p.head.Option, strconv.FormatUint(p.head.Token, 16)).Bytes()
		p.documents.IDSeed = sum[:]
	}
}

// derive must wait until the load has marked the bad rows.
func (p *tablePart) derive() txn.Token {
	sum := p.records.Digest(p.table, p.head.User, p.head.Protocol, p.head.Option)
	return txn.Token{Key: max(sum.Hi, 1), Sum: uint32(sum.Lo), Derived: true}
}

package directwrite

import (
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
	case p.s.writer.Sink.FeatureLevel() >= meta.RetryLevel && p.records.ShowsRepeats(p.table, p.stored):
		return write.Token{Derive: p.derive}
	}
	return write.Token{}
}

// derive must wait until the load has marked the bad rows.
func (p *tablePart) derive() txn.Token {
	sum := p.records.Digest(p.table, p.head.User, p.head.Protocol, p.head.Option)
	return txn.Token{Key: max(sum.Hi, 1), Sum: uint32(sum.Lo), Derived: true}
}

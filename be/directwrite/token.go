package directwrite

import (
	"cmp"
	"slices"
	"strconv"
	"time"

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
		key := p.head.Token
		if p.pieceAt > 0 {
			key = txn.TokenKey(strconv.FormatUint(key, 16), int64(p.pieceAt))
		}
		return write.Token{Key: key, Sum: func() uint32 {
			_, low, _ := p.digest("")
			return uint32(low)
		}}
	case p.mergesPoints(): // on, off, on must end as on
	case p.showsRepeats():
		return write.Token{Derive: p.derive}
	}
	return write.Token{}
}

// showsRepeats reports whether the part may get a derived token. Where rows replace each other, an equal request may be meant to undo another.
func (p *tablePart) showsRepeats() bool {
	replaces := p.stored.Keys == meta.UniqueKeys || p.stored.Replaces()
	return !replaces && p.s.writer.Sink.FeatureLevel() >= meta.RetryLevel && p.records.ShowsRepeats(p.table, p.stored)
}

// badRowsToken tells the repeats of the part's bad rows by its good ones, or returns zero.
func (p *tablePart) badRowsToken() txn.Token {
	if hasGood := slices.ContainsFunc(p.table.Rows, func(i int32) bool { return p.records.Rows[i].Reason == "" }); hasGood && p.showsRepeats() {
		return p.derive()
	}
	return txn.Token{}
}

// seedIDs lets the documents without an _id get the same ids in each try, if a retry can be told. They then replace
// themselves in a table whose key is the id.
func (p *tablePart) seedIDs() {
	if p.key.HasID && p.documents != nil && (p.head.Token != 0 || p.records.ShowsRepeats(p.table, p.stored)) {
		sum, _ := p.records.Digest(p.table, p.table.Rows, p.head.User, p.head.Option, strconv.FormatUint(p.head.Token, 16))
		seed := sum.Bytes()
		p.documents.IDSeed = seed[:]
	}
}

// digest must wait until the load has marked the bad rows.
func (p *tablePart) digest(zone string) (high, low uint64, expired int) {
	rows := p.piece
	if rows == nil {
		rows = p.table.Rows
	}
	sum, expired := p.records.Digest(p.table, rows, p.head.User, p.head.Protocol, p.head.Option, strconv.Itoa(p.pieceAt)+zone)
	return sum.Hi, sum.Lo, expired
}

func (p *tablePart) derive() txn.Token { return txn.DerivedToken(p.digest(p.localOffset())) }

// localOffset is the global time zone's offset if the table stores local times, and otherwise "". In another zone the same
// request makes other rows, by which no removal can be matched.
func (p *tablePart) localOffset() string {
	isLocal := func(c meta.Column) bool { return c.Name == p.table.Layout.Time && !c.Type.IsInstant() }
	if !slices.ContainsFunc(p.stored.Columns, isLocal) {
		return ""
	}
	first := time.UnixMicro(p.records.Rows[p.table.Rows[0]].Micros)
	return first.In(cmp.Or(p.plan.Location, time.UTC)).Format("-0700")
}

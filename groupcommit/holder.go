package groupcommit

import (
	"context"
	"errors"
	"time"

	"dorisgo/doriserr"
	"dorisgo/groupcommit/wal"
	"dorisgo/meta/txn"
	"dorisgo/rpc/fepb"
)

// askEvery is how often a holder asks about a group that the other one has, or about which
// no leader answers.
const askEvery = time.Second

// ask tries to take the group over. unsound is what inspect found.
func (p *parked) ask(unsound wal.Reason) (Txn, txn.State, error) {
	m := p.t.m
	r := TakeOverRequest{Header: &p.header, Copy: p.copyState(unsound), Torn: p.torn != nil || p.unsure && p.witnessed}
	if !p.blockedSince.IsZero() {
		r.Waited = time.Since(p.blockedSince)
	}
	ctx, cancel := context.WithTimeout(m.ctx, callTimeout)
	defer cancel()
	tx, state, err := m.sink.TakeOver(ctx, r)
	blocked := doriserr.Is(err, doriserr.Blocked)
	switch {
	case err == nil:
		p.blockedSince = time.Time{}
	case blocked && p.blockedSince.IsZero():
		p.blockedSince = time.Now()
	}
	if err == nil && state == txn.Prepare && !tx.Recycled && !tx.Erased && p.origin != 0 && p.txnID.Load() == 0 {
		m.counters.TakeOvers.Add(1)
		p.logger().Warn("taking over a group from its origin", "origin", p.origin, "rows", p.rows)
	}
	switch {
	case err == nil:
		p.on(decided)
	case blocked || !doriserr.Decided(err) && (p.witnessed || p.unused):
		p.on(deferred)
	default:
		p.on(failed)
	}
	return tx, state, err
}

func (p *parked) copyState(unsound wal.Reason) fepb.WalCopy {
	switch {
	case !p.witnessed && !p.unused && (unsound != wal.Empty || p.rows == 0): // unless it was emptied while it waited
		return fepb.WalCopy_WAL_SINGLE
	case unsound != "" || p.lost != "":
		return fepb.WalCopy_WAL_SPOILED
	case p.rows == 0:
		return fepb.WalCopy_WAL_EMPTY
	}
	return fepb.WalCopy_WAL_SOUND
}

// settle ends the work on a copy of a group that was found decided. The other holder may have
// decided it, without the records that only this copy has: those were never acknowledged, and
// their loads learn nothing from the decision.
func (p *parked) settle(incomplete bool) error {
	p.resolve(Outcome{}, unknownAsync())
	if !incomplete {
		p.torn = nil
		return p.drop()
	}
	if err := p.quarantine(wal.Incomplete, errors.New("the group was decided without some acknowledged rows, which this copy may have")); err != nil {
		return err
	}
	p.t.m.release(p.group)
	p.on(walGone)
	return nil
}

// parkUnused has the replay settle an empty group whose state this backend does not know.
func (b *batch) parkUnused() {
	p := &parked{
		group: b.group, path: b.log.Path(), header: *b.log.Header(), since: time.Now(),
		read: true, unused: true, state: asking,
	}
	b.t.mu.Lock()
	defer b.t.mu.Unlock()
	p.witnessed = b.mirror != nil
	b.t.addParked(p)
}

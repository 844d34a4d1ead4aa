package groupcommit

import (
	"errors"
	"fmt"
	"log/slog"

	"dorisgo/doriserr"
	"dorisgo/groupcommit/wal"
	"dorisgo/meta/txn"
	"dorisgo/rpc/fepb"
)

// claim makes this incarnation the owner of a parked group, or finishes one that needs no replay.
func (p *parked) claim() (err error) {
	m := p.t.m
	defer doriserr.Catch(m.log, &err)
	unsound, detail, err := p.examine()
	if err != nil || p.state == ended {
		return err
	}
	tx, state, err := p.ask(unsound)
	if p.state == asking {
		p.unsound, p.detail = unsound, detail
	}
	if err != nil {
		return fmt.Errorf("cannot take the group over: %w", err)
	}
	p.txnID.CompareAndSwap(0, tx.ID)
	switch {
	case p.witnessed && (state == txn.Committed || state == txn.Visible || state == txn.Aborted):
		return p.settle(tx.Incomplete && p.copyState(unsound) != fepb.WalCopy_WAL_EMPTY)
	case state == txn.Committed || state == txn.Visible:
		p.resolve(Outcome{State: state}, nil)
		return p.drop()
	case state == txn.Unknown && p.rows == 0 && p.torn == nil && unsound != wal.Damaged:
		// It did not begin: the crash came after the file was made, or before.
		p.dismissWitness()
		p.removeLog()
		p.t.forget(p.group)
		p.on(walGone)
		return nil
	case state == txn.Unknown:
		return p.lose(wal.Unknown, errors.New("the cluster knows no such group"))
	case state == txn.Aborted && unsound == wal.Empty && !tx.Incomplete:
		return p.drop()
	case unsound != "":
		// Its group record stays, so that nobody takes the rows for stored.
		return p.lose(unsound, detail)
	case state == txn.Aborted && p.rows == 0:
		return p.drop()
	case state == txn.Aborted:
		return p.lose(wal.Aborted, errors.New("the group was aborted"))
	case tx.Erased:
		if err := p.quarantine(wal.Erased, errors.New("the table was erased")); err != nil {
			return err
		}
		// Only a decided group is released.
		err := p.abort(tx, "the table was erased")
		if !errors.Is(err, errStopping) {
			m.release(p.group)
		}
		p.on(walGone)
		return nil
	case tx.Recycled:
		p.on(tableDropped)
		return errors.New("the table is in the recycle bin")
	}
	tx.Replay, tx.Throttled, tx.Lost = true, true, p.lost
	p.owner = tx
	p.on(granted)
	return nil
}

// removeLog removes the WAL, or quarantines one with a torn tail; false if the process
// stops first.
func (p *parked) removeLog() bool {
	return p.removeFile(p.path, func() error {
		if p.torn != nil {
			return p.quarantine(wal.Torn, p.torn)
		}
		return p.t.m.wals.Remove(p.path)
	})
}

// drop removes the WAL of a group that is decided and releases the group.
func (p *parked) drop() error {
	p.dismissWitness()
	if !p.removeLog() {
		return errStopping
	}
	p.t.m.release(p.group)
	p.on(walGone)
	return nil
}

// lose quarantines a WAL that cannot be replayed; the group is not released.
func (p *parked) lose(reason wal.Reason, detail error) error {
	if err := p.quarantine(reason, detail); err != nil {
		return err
	}
	p.t.forget(p.group)
	p.on(walGone)
	return nil
}

// quarantineText says what became of the rows of a WAL that was quarantined.
func quarantineText(reason wal.Reason) string {
	switch reason {
	case wal.Damaged:
		return "damaged WAL file quarantined: run dorisgo wal salvage to see what is lost and commit the rest"
	case wal.Torn:
		return "WAL file with an unfinished frame quarantined: the rows before that frame are in the table; it was never acknowledged, unless the disk has lost writes after their fsync"
	case wal.Incomplete:
		return "WAL file quarantined: its group lost rows that it may have, which dorisgo wal export shows"
	default:
		return "WAL file quarantined: its rows are not in the table"
	}
}

// quarantine moves a WAL to tmp and says so; it does not come back by itself.
func (p *parked) quarantine(reason wal.Reason, detail error) error {
	to, err := p.t.m.wals.Quarantine(p.path, reason)
	if err != nil {
		return err
	}
	level := slog.LevelInfo // any power cut may tear a frame
	if reason != wal.Torn || p.lost != "" {
		level = slog.LevelError
		p.t.m.counters.Quarantined.Add(1)
	}
	p.logger().Log(p.t.m.ctx, level, quarantineText(reason), "path", to, "reason", reason, "err", detail)
	return nil
}

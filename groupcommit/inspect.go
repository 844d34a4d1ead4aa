package groupcommit

import (
	"cmp"
	"errors"
	"fmt"
	"io/fs"
	"time"

	"dorisgo/groupcommit/wal"
	"dorisgo/rpc/fepb"
)

// examine inspects the file if that is still to do, and compares it with its other copy.
func (p *parked) examine() (unsound wal.Reason, detail, err error) {
	unsound, detail = p.unsound, p.detail
	if !p.read && unsound == "" {
		unsound, detail, err = p.inspect()
	}
	if state := p.copyState(unsound); err != nil || p.state == ended || !p.unsure || state != fepb.WalCopy_WAL_SOUND && state != fepb.WalCopy_WAL_EMPTY {
		return unsound, detail, err
	}
	changed := p.catchUp()
	if !changed {
		return "", nil, nil
	}
	p.read, p.torn = false, nil
	return p.inspect()
}

// inspect reads a WAL that a recovery found: its header, its request ids, its
// end. unsound says that it cannot be replayed as it is.
func (p *parked) inspect() (unsound wal.Reason, detail, err error) {
	seen := map[[16]byte]int{}
	var rows int64
	h, err := p.t.m.eachRecord(p.path, func(rec wal.Record) error {
		seen[rec.RequestID] = rec.Rows
		rows += int64(rec.Rows)
		return nil
	})
	torn, isTorn := errors.AsType[*wal.TornError](err)
	switch {
	case errors.Is(err, wal.ErrNoHeader), errors.Is(err, fs.ErrNotExist), isTorn && torn.Cut && rows == 0:
		return wal.Empty, err, nil
	case errors.Is(err, wal.ErrDamaged):
		unsound, detail = wal.Damaged, err
	case isTorn:
		p.noteTorn(torn)
	case err != nil:
		return "", nil, err
	}
	if h.Label == "" { // a damaged header: the file's name says what it is
		return unsound, detail, nil
	}
	if h.Label != p.label || h.TableID != p.t.id {
		return "", nil, p.lose(wal.Unknown, fmt.Errorf("its header names group %s of table %d", h.Label, h.TableID))
	}
	if rows < p.rows && unsound == "" {
		p.lost = cmp.Or(p.lost, fmt.Sprintf("the WAL has %d of the %d rows that were written to it", rows, p.rows))
	}
	p.t.mu.Lock()
	defer p.t.mu.Unlock()
	p.header, p.rows, p.epoch, p.witnessed = h, rows, h.TableEpoch, h.Witness() != 0
	if rows > 0 && p.first.IsZero() {
		p.first, p.due = time.UnixMilli(h.CreatedMs), p.since
	}
	for id, n := range seen {
		p.seen.put(id, p.number, n)
	}
	p.lost = cmp.Or(p.lost, h.Lost())
	// A file that is quarantined as damaged is inspected again if that fails.
	p.read = unsound == ""
	return unsound, detail, nil
}

// noteTorn keeps what is wrong with the end of a file whose other frames are
// replayed.
func (p *parked) noteTorn(torn *wal.TornError) {
	p.torn = torn
	if torn.Cut {
		p.lost = fmt.Sprintf("the WAL was cut off behind byte %d", torn.Offset)
		p.logger().Error("a WAL file was cut off: rows acknowledged from its end are LOST, replaying everything before it", "path", p.path, "err", torn)
	} else {
		p.logger().Info("WAL file ends in an unfinished frame, as is normal after a crash: replaying everything before it", "path", p.path, "err", torn)
	}
}

// eachRecord reads a WAL from its beginning.
func (m *Manager) eachRecord(path string, visit func(wal.Record) error) (wal.Header, error) {
	r, h, err := m.wals.OpenReader(path)
	if err != nil {
		return h, err
	}
	defer r.Close()
	return h, r.Each(visit)
}

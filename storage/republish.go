package storage

import (
	"cmp"
	"slices"

	"dorisgo/doriserr"
	"dorisgo/storage/disk"
	"dorisgo/storage/record"
)

// verify compares a repeated publish with what a root has for the version, but
// for tablets that are not here or of which the entries of that time say
// nothing.
func (p *publisher) verify(h *home) error {
	want := p.e.comparable(h.root, p.Version, p.byRoot()[h.root.Index])
	if p.Version <= h.Base {
		if len(want) > 0 {
			return conflict("version %d of partition %d has no rows in root %s, but names rowset %s",
				p.Version, p.PartitionID, h.root.Path, want[0].RowsetID)
		}
		return nil
	}
	if p.Version <= h.Floor && p.Recovered {
		return nil
	}
	if p.Version <= h.Floor {
		// Nothing asks for it again but an order that is long out of date, or
		// metadata that went back unnoticed: neither may be told that it is done.
		return doriserr.New(doriserr.StaleEpoch, "version %d of partition %d was published too long ago to compare it",
			p.Version, p.PartitionID)
	}
	have, err := h.entry(p.PartitionID, p.Version)
	if err != nil {
		return err
	}
	known := p.e.comparable(h.root, p.Version, have.Rowsets)
	added := added(known, want, &p.Publish)
	want = slices.DeleteFunc(want, func(t PublishTablet) bool { return slices.Contains(added, t) })
	if have.TxnID != p.TxnID || !slices.Equal(known, want) {
		return conflict("version %d of partition %d is transaction %d here, not transaction %d with the same rowsets",
			p.Version, p.PartitionID, have.TxnID, p.TxnID)
	}
	if len(added) == 0 {
		return nil
	}
	return p.amend(h, have, added)
}

// comparable are the rowsets of tablets of a root that the entry of a version
// must name, in a fixed order.
func (e *Engine) comparable(r *disk.Root, version int64, list []PublishTablet) []PublishTablet {
	list = slices.DeleteFunc(slices.Clone(list), func(t PublishTablet) bool {
		state := e.tablets.get(t.TabletID)
		if state == nil || state.Root != r {
			return true
		}
		rec := state.Record()
		return rec.Dropped() || version <= rec.Base || version <= rec.Cloned
	})
	slices.SortFunc(list, func(x, y PublishTablet) int {
		return cmp.Or(cmp.Compare(x.TabletID, y.TabletID), slices.Compare(x.RowsetID[:], y.RowsetID[:]))
	})
	return list
}

// added are the rowsets of replicas that were added while the first order for
// the version was under way, so that it did not name them.
func added(known, want []PublishTablet, p *Publish) []PublishTablet {
	var out []PublishTablet
	for _, t := range want {
		of := func(o PublishTablet) bool { return o.TabletID == t.TabletID }
		if i := slices.IndexFunc(p.Tablets, of); p.Tablets[i].FromClone && !slices.ContainsFunc(known, of) {
			out = append(out, t)
		}
	}
	return out
}

// amend makes a version's entry name rowsets of replicas that were added: they
// lack it. part.mu is held.
func (p *publisher) amend(h *home, entry record.Entry, added []PublishTablet) error {
	p.e.dropMu.RLock()
	defer p.e.dropMu.RUnlock()
	entry.Rowsets = append(entry.Rowsets, added...)
	return h.root.WriteSync(func(b *record.Batch) {
		b.PutEntry(p.PartitionID, p.Version, entry)
		for _, a := range added {
			if t := p.e.tablets.get(a.TabletID); t.Hole() == 0 || t.Hole() > p.Version {
				t.SetHole(b, p.Version)
			}
		}
	})
}

package ingest

import (
	"sync"
	"time"

	"dorisgo/load/record"
)

// warning says how the rows of a load that succeeded may have overwritten different ones, if they may.
func (p *tablePart) warning() string {
	switch {
	case p.collisions != nil && p.collisions.Warning != "":
		return p.collisions.Warning
	case p.key.Warning != "":
		return p.key.Warning
	case p.key.HasID && p.table.Has(record.Create) && !p.readsTable():
		return "the action create may overwrite a document: to keep the first, it needs a UNIQUE KEY table and a cluster whose upgrade is finished"
	case p.key.HasID && p.table.Versioned && p.stored.Sequence() == "":
		return "version and if_seq_no are ignored, so a document may overwrite a newer one: give the table a sequence column"
	}
	return ""
}

// warn puts a part's warning where an operator finds it. No protocol of direct writes could tell the sender.
func (l *Load) warn(p *tablePart) {
	if p.rounded {
		l.out.Message += ", but integers were rounded to a DOUBLE, since the column " + p.table.Layout.Exact + " cannot be added: " + p.refusal
	}
	if p.documents != nil && p.documents.Unsuited != "" {
		l.out.Message += ", but some fields are only in doc, since they do not suit the column " + p.documents.Unsuited
	}
	text := p.warning()
	if text == "" {
		return
	}
	l.out.Message += ", but " + text
	l.p.m.overwrites.Inc()
	if p.bs.warned.first(p.stored.ID) {
		l.p.o.Logger.Warn("direct writes may overwrite different rows", "db", l.d.DB, "table", l.d.Table, "reason", text)
	}
}

// hourlyTables is a set of table ids that empties every hour. It is safe for concurrent use.
type hourlyTables struct {
	mu    sync.Mutex
	since time.Time
	ids   map[int64]bool
}

// first adds an id, and reports whether it was new.
func (h *hourlyTables) first(id int64) bool {
	h.mu.Lock()
	defer h.mu.Unlock()
	if time.Since(h.since) > time.Hour {
		h.since, h.ids = time.Now(), map[int64]bool{}
	}
	known := h.ids[id]
	h.ids[id] = true
	return !known
}

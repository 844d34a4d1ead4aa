package directwrite

import (
	"errors"
	"sync"
	"time"

	"dorisgo/be/ingest"
	"dorisgo/be/write"
	"dorisgo/load/bulk"
	"dorisgo/load/record"
	"dorisgo/meta"
	"dorisgo/rpc/bepb"
)

// Service turns each table's part of a direct write into a load of the pipeline. It is safe for concurrent use.
type Service struct {
	pipeline *ingest.Pipeline
	writer   *write.Writer
	// mappings holds *ingest.KeptMapping, since many loads have the same table.
	mappings sync.Pool
	// recent has the latest keys of rows, and points those of record.Series. In one set they would push each other out.
	recent, points record.RecentKeys
	leases         write.Leases
	// warned has the warnings that the log has got.
	warned hourlyWarnings
}

// hourlyWarnings is a set of warnings about tables that empties every hour. It is safe for concurrent use.
type hourlyWarnings struct {
	mu    sync.Mutex
	since time.Time
	seen  map[warningKey]bool
}

type warningKey struct {
	tableID int64
	event   string
}

// add adds a warning about a table, and reports whether the warning was new.
func (h *hourlyWarnings) add(tableID int64, event string) bool {
	h.mu.Lock()
	defer h.mu.Unlock()
	if time.Since(h.since) > time.Hour {
		h.since, h.seen = time.Now(), map[warningKey]bool{}
	}
	key := warningKey{tableID, event}
	known := h.seen[key]
	h.seen[key] = true
	return !known
}

// tablePart holds the rows that a request has for one table, through all attempts to load them.
type tablePart struct {
	s       *Service
	head    *bepb.DirectHead
	records *record.Batch
	table   *record.Table
	// rows are those of table.Rows that are neither stored nor kept as bad rows.
	rows []int32
	// plan is nil if there is no such table, or the user may not write to it.
	plan *write.Plan
	// Binding and key relate the rows to stored, the table as it was last seen.
	record.Binding
	stored *meta.Table
	key    record.Key
	// documents is nil unless stored has columns to fill from the fields of _bulk.
	documents *bulk.Columns
	// rounded says that a row went without the column Layout.Exact.
	rounded bool
	// refusal is why the table, or some of its columns, could not be added.
	refusal string

	// begun says that a load has come as far as the rows, and badKept that a load has stored the bad rows.
	begun, badKept bool
	// checksAlone is set once a load has failed for its rows. The next load then checks each row by itself.
	// noPartitions, unless it is empty, is the reason to filter the rows that need a new partition.
	checksAlone  bool
	noPartitions string
}

// rejectAll marks the remaining good rows as bad, for a reason.
func (p *tablePart) rejectAll(reason string) {
	for _, i := range p.rows {
		if row := &p.records.Rows[i]; row.Reason == "" {
			row.Reason = reason
		}
	}
}

// readsTable reports whether the part has actions that depend on stored rows, and so needs a table lease.
func (p *tablePart) readsTable() bool {
	return p.key.HasID && p.stored.Keys == meta.UniqueKeys && p.mayLease() && (p.table.Has(record.Create) || p.table.Has(record.Update))
}

func (p *tablePart) mayLease() bool { return p.s.writer.Sink.FeatureLevel() >= write.LeaseLevel }

// asRetryable strips err of its kind, so that the client is told to retry.
func asRetryable(p *tablePart, err error) error {
	return errors.New("cannot write to table " + p.table.Name + ": " + err.Error())
}

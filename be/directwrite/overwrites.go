package directwrite

import (
	"maps"
	"slices"
	"strings"
	"sync"
	"time"

	"dorisgo/meta"
	"dorisgo/rpc/fepb"
	"dorisgo/rpc/peer"
)

const (
	// overwriteLife is how long the status shows a warning that does not recur. It outlasts the pause of a daily job.
	overwriteLife = 25 * time.Hour
	// maxOverwrites bounds the warnings in a heartbeat.
	maxOverwrites = 100
)

// overwriteWarnings has the last warning of each table, by the table's id. It is safe for concurrent use.
type overwriteWarnings struct {
	mu      sync.Mutex
	byTable map[int64]overwriteWarning
}

type overwriteWarning struct {
	// text has the cause, a colon and the cure.
	text          string
	at            time.Time
	schemaVersion int32
}

func (w *overwriteWarnings) add(t *meta.Table, text string) {
	w.mu.Lock()
	defer w.mu.Unlock()
	w.byTable[t.ID] = overwriteWarning{text, time.Now(), t.SchemaVersion}
}

// Overwrites lists the tables in which recent direct writes may have overwritten different rows. It forgets old
// warnings, and those of tables that were dropped or altered.
func (s *Service) Overwrites() (list []*fepb.OverwriteWarning) {
	w := &s.warnings
	w.mu.Lock()
	defer w.mu.Unlock()
	for _, id := range slices.Sorted(maps.Keys(w.byTable)) {
		warning := w.byTable[id]
		if t, ok := s.writer.Tables.Catalog.TableByID(id); !ok || t.SchemaVersion > warning.schemaVersion || time.Since(warning.at) > overwriteLife {
			delete(w.byTable, id)
		} else if len(list) < maxOverwrites {
			cause, cure, _ := strings.Cut(warning.text, ": ")
			list = append(list, &fepb.OverwriteWarning{TableId: id, Cause: peer.Clip(cause), Cure: peer.Clip(cure)})
		}
	}
	return list
}

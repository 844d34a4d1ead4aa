package storage

import "dorisgo/value"

// NewestColumns are those of the live rowset with the highest schema version among some tablets,
// nil if they have none.
func (e *Engine) NewestColumns(tabletIDs []int64) (columns []value.Column, schemaVersion int32) {
	for _, id := range tabletIDs {
		t := e.tablet(id)
		if t == nil {
			continue
		}
		t.mu.Lock()
		for rs := range t.graph.Live() {
			if columns == nil || rs.SchemaVersion > schemaVersion {
				columns, schemaVersion = rs.Columns, rs.SchemaVersion
			}
		}
		t.mu.Unlock()
	}
	return columns, schemaVersion
}

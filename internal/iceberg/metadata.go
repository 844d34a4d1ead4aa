package iceberg

import (
	"bytes"
	"encoding/json"
	"slices"
	"strconv"
)

// Table is what table metadata says.
type Table struct {
	// UUID must stay the same for the table's life: readers refuse a refresh that changes it.
	UUID     string
	Location string
	Comment  string
	// Snapshots are those that can be read, oldest first. There is at least one, and the last is
	// the current one, whose schema is the table's.
	Snapshots []*Snapshot
}

// Snapshot is one moment of a table.
type Snapshot struct {
	// ID and Sequence are positive. With deletes, Sequence is at least 2.
	ID, Sequence int64
	TimestampMs  int64
	// ManifestList is the location of what WriteList returns.
	ManifestList string
	Schema       *Schema
	Totals       Totals
}

// Totals sum up a snapshot's files. Engines plan their joins by them.
type Totals struct{ dataFiles, rows, deleteFiles, deletes, bytes int64 }

// Add counts more files.
func (t *Totals) Add(files []DataFile) {
	for i := range files {
		f := &files[i]
		t.dataFiles, t.rows, t.bytes = t.dataFiles+1, t.rows+f.Rows, t.bytes+f.Bytes
		if d := f.Deletes; d != nil {
			t.deleteFiles, t.deletes, t.bytes = t.deleteFiles+1, t.deletes+d.Rows, t.bytes+d.Bytes
		}
	}
}

type object = map[string]any

// Metadata is the table's metadata file, in JSON.
func (t *Table) Metadata() ([]byte, error) {
	var schemas []*Schema
	var snapshots []object
	var sequence, updated int64
	var lastColumn int32
	for _, s := range t.Snapshots {
		if !slices.ContainsFunc(schemas, func(have *Schema) bool { return have.ID == s.Schema.ID }) {
			schemas = append(schemas, s.Schema)
		}
		sequence, updated, lastColumn = max(sequence, s.Sequence), max(updated, s.TimestampMs), max(lastColumn, s.Schema.LastColumnID)
		snapshots = append(snapshots, object{
			"snapshot-id": s.ID, "sequence-number": s.Sequence, "timestamp-ms": s.TimestampMs,
			"manifest-list": s.ManifestList, "schema-id": s.Schema.ID, "summary": s.Totals.summary(),
		})
	}
	current, none := t.Snapshots[len(t.Snapshots)-1], []object{}
	return json.Marshal(object{
		"format-version": 2, "table-uuid": t.UUID, "location": t.Location, "properties": t.properties(current.Schema),
		"last-sequence-number": sequence, "last-updated-ms": updated, "last-column-id": lastColumn,
		"schemas": schemas, "current-schema-id": current.Schema.ID,
		"partition-specs": []object{{"spec-id": 0, "fields": none}}, "default-spec-id": 0, "last-partition-id": 999,
		"sort-orders": []object{{"order-id": 0, "fields": none}}, "default-sort-order-id": 0,
		"snapshots": snapshots, "current-snapshot-id": current.ID, "metadata-log": none,
		// A query for an earlier time must fail: the snapshots that are kept are not all that there were.
		"snapshot-log": []object{{"snapshot-id": current.ID, "timestamp-ms": current.TimestampMs}},
		"refs":         object{"main": object{"snapshot-id": current.ID, "type": "branch"}},
	})
}

const vectorization = "read.parquet.vectorization.enabled"

// Vectorized returns a copy of metadata that lets Spark read the files in batches.
func Vectorized(metadata []byte) []byte {
	// Quotes in names and comments are escaped, so only the property matches.
	return bytes.Replace(metadata, []byte(`"`+vectorization+`":"false"`), []byte(`"`+vectorization+`":"true"`), 1)
}

func (t *Table) properties(s *Schema) map[string]string {
	p := map[string]string{
		"write.format.default": "parquet",
		// Before Iceberg 1.12, the vectorized reader for Spark fails on the encodings of Parquet 2.
		vectorization: "false",
		// Procedures that delete files refuse to start.
		"gc.enabled": "false",
	}
	for _, f := range s.Fields {
		if isFloat(f.Type) { // or Spark answers min() with the bound, which is -0 where the least value is 0
			p["write.metadata.metrics.column."+f.Name] = "counts"
		}
	}
	if t.Comment != "" {
		p["comment"] = t.Comment
	}
	return p
}

// summary calls the snapshot an overwrite, so that incremental readers do not take its rows for new ones.
func (t Totals) summary() map[string]string {
	text := func(n int64) string { return strconv.FormatInt(n, 10) }
	return map[string]string{
		"operation": "overwrite", "total-records": text(t.rows), "total-files-size": text(t.bytes),
		"total-data-files": text(t.dataFiles), "total-delete-files": text(t.deleteFiles),
		"total-position-deletes": text(t.deletes), "total-equality-deletes": "0",
	}
}

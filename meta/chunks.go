package meta

import (
	"cmp"
	"slices"
	"strings"

	"dorisgo/doriserr"
	"dorisgo/meta/txn"
)

// A table remembers the chunks of files that it got for longer than their labels last
// (docs/internals/protocol/commit.md#chunks-of-files). The label says all about a chunk: PREFIX:file:PLACE:CONTENT:
// and perhaps a suffix of package reload. So the commit of the rows records it too.

// ChunkMark is in the label of each chunk of a file.
const ChunkMark = ":file:"

const (
	chunkLevel = 8
	// chunkMemory bounds the records of all tables, in bytes.
	chunkMemory = 32 << 20
)

// ChunkLabel is a chunk's label without any suffix, and the part of it that names the file and the offset.
// Both are empty for the label of another load.
func ChunkLabel(label string) (whole, place string) {
	mark := strings.LastIndex(label, ChunkMark)
	if mark < 0 || strings.Count(label[mark+len(ChunkMark):], ":") != 2 {
		return "", ""
	}
	whole = label[:strings.LastIndexByte(label, ':')+1]
	return whole, whole[:strings.LastIndexByte(whole[:len(whole)-1], ':')+1]
}

// tableChunks are one table's records, oldest first: what package reload needs of each transaction.
// The first is marked as Forgotten if there were older ones.
type tableChunks struct {
	records []*txn.Txn
	bytes   int
}

func chunkBytes(x *txn.Txn) int { return 560 + 16*len(x.Versions) }

// CheckChunk refuses a chunk in whose place the table has another, as when two runs see a file that grows.
func (s *State) CheckChunk(t *Table, label string) error {
	whole, place := ChunkLabel(label)
	if whole != "" && slices.ContainsFunc(s.chunks[t.ID].records, func(x *txn.Txn) bool {
		return x.TableEpoch >= t.Emptied && strings.HasPrefix(x.Label, place) && !strings.HasPrefix(x.Label, whole)
	}) {
		return doriserr.New(doriserr.Conflict, "another run has loaded a part of these lines: run the command again to load the rest")
	}
	return nil
}

// noteChunk records a transaction that has just been committed, if it stored rows of a chunk.
func (s *State) noteChunk(x *txn.Txn) {
	if whole, _ := ChunkLabel(x.Label); whole == "" || x.LoadedRows == 0 || x.State.Undecided() || s.featureLevel < chunkLevel {
		return
	}
	record := &txn.Txn{
		ID: x.ID, TableID: x.TableID, Label: x.Label, State: txn.Visible, TableEpoch: x.TableEpoch, SchemaVersion: x.SchemaVersion,
		CommitMs: x.CommitMs, LoadedRows: x.LoadedRows, FilteredRows: x.FilteredRows, DroppedRows: x.DroppedRows,
	}
	for _, id := range x.Wrote() {
		record.Versions = append(record.Versions, txn.Base{PartitionID: id})
	}
	s.addChunk(record)
	s.forgetChunks(chunkMemory)
}

func (s *State) addChunk(x *txn.Txn) {
	c := s.chunks[x.TableID]
	s.chunks[x.TableID] = tableChunks{append(c.records, x), c.bytes + chunkBytes(x)}
}

// forgetChunks drops the oldest records of the table that has the most, so that a busy table costs the others none.
func (s *State) forgetChunks(limit int) {
	for {
		total, largest := 0, int64(0)
		for id, c := range s.chunks {
			total += c.bytes
			if cmp.Or(cmp.Compare(c.bytes, s.chunks[largest].bytes), cmp.Compare(largest, id)) > 0 {
				largest = id
			}
		}
		if total <= limit {
			return
		}
		c := s.chunks[largest]
		if len(c.records) == 1 {
			delete(s.chunks, largest)
			continue
		}
		oldest := *c.records[1]
		oldest.Forgotten = c.records[0].TableEpoch >= placement{s}.EmptiedEpoch(largest)
		c.bytes -= chunkBytes(c.records[0])
		c.records[0], c.records[1] = nil, &oldest
		s.chunks[largest] = tableChunks{c.records[1:], c.bytes}
	}
}

package wal

import (
	"fmt"
	"io"

	"github.com/cockroachdb/pebble/v2/vfs"
)

// Inspection is what a file holds in the terms of docs/internals/format/wal.md. Offsets are in bytes.
type Inspection struct {
	File string `json:"file"`
	// Header is nil if it cannot be read.
	Header *InspectedHeader `json:"header"`
	Frames []InspectedFrame `json:"frames"`
	// End is that of the last sound frame, and Problem what is wrong after it.
	End     int64  `json:"end"`
	Problem string `json:"problem"`
}

// InspectedHeader is a file's header. TxnID and OwnerEpoch are nil since version 3.
type InspectedHeader struct {
	Version       uint16            `json:"format"`
	ClusterID     string            `json:"cluster_id"`
	MetaEpoch     uint64            `json:"meta_epoch"`
	BackendID     int64             `json:"backend_id"`
	BackendUUID   string            `json:"backend_uuid"`
	TxnID         *int64            `json:"txn_id"`
	OwnerEpoch    *uint64           `json:"owner_epoch"`
	Label         string            `json:"label"`
	DBID          int64             `json:"database_id"`
	TableID       int64             `json:"table_id"`
	TableEpoch    uint64            `json:"table_epoch"`
	SchemaVersion int32             `json:"schema_version"`
	Ordered       bool              `json:"ordered"`
	Columns       []InspectedColumn `json:"columns"`
	Facts         []Fact            `json:"facts"`
}

// InspectedColumn is a column as the rows of a file have it.
type InspectedColumn struct {
	UniqueID int32  `json:"unique_id"`
	Name     string `json:"name"`
	Type     string `json:"type"`
	Nullable bool   `json:"nullable"`
}

// InspectedFrame is a sound frame with its loads.
type InspectedFrame struct {
	End   int64           `json:"end"`
	Loads []InspectedLoad `json:"loads"`
}

// InspectedLoad is a record without its rows. Bytes are those of the rows.
type InspectedLoad struct {
	RequestID string `json:"request_id"`
	Rows      int    `json:"rows"`
	Bytes     int    `json:"bytes"`
}

// Inspect reads a file to its end. The error is what ended it, nil for a sound one; the
// inspection has all that precedes it.
func Inspect(fs vfs.FS, path string) (*Inspection, error) {
	i := &Inspection{File: path, Frames: []InspectedFrame{}}
	err := i.read(fs)
	if err != nil {
		i.Problem = err.Error()
	}
	return i, err
}

func (i *Inspection) read(fs vfs.FS) error {
	r, h, err := OpenReader(fs, i.File)
	if err != nil {
		return err
	}
	defer r.Close()
	i.Header = inspectHeader(&h)
	i.End = r.off
	return r.Each(func(rec Record) error {
		if i.End = r.off; r.frames != len(i.Frames) {
			i.Frames = append(i.Frames, InspectedFrame{End: i.End})
		}
		f := &i.Frames[len(i.Frames)-1]
		f.Loads = append(f.Loads, InspectedLoad{fmt.Sprintf("%x", rec.RequestID), rec.Rows, len(rec.Encoded)})
		return nil
	})
}

func inspectHeader(h *Header) *InspectedHeader {
	out := &InspectedHeader{
		Version: h.Version, ClusterID: h.ClusterID, MetaEpoch: h.MetaEpoch, BackendID: h.BackendID, BackendUUID: h.BackendUUID, Label: h.Label,
		DBID: h.DBID, TableID: h.TableID, TableEpoch: h.TableEpoch, SchemaVersion: h.SchemaVersion, Ordered: h.Ordered,
		Columns: []InspectedColumn{}, Facts: append([]Fact{}, h.Facts...),
	}
	if h.Version < firstFrom {
		out.TxnID, out.OwnerEpoch = &h.TxnID, &h.OwnerEpoch
	}
	for _, c := range h.Columns {
		out.Columns = append(out.Columns, InspectedColumn{c.UniqueID, c.Name, c.Type.String(), c.Nullable})
	}
	return out
}

// WriteText writes a line for each part of the file.
func (i *Inspection) WriteText(w io.Writer) {
	if h := i.Header; h != nil {
		h.writeText(w)
	}
	for n, f := range i.Frames {
		fmt.Fprintf(w, "frame %d, ends at %d\n", n+1, f.End)
		for _, l := range f.Loads {
			fmt.Fprintf(w, "  record %s rows %d bytes %d\n", l.RequestID, l.Rows, l.Bytes)
		}
	}
	if i.Problem == "" {
		fmt.Fprintf(w, "end at %d\n", i.End)
	} else {
		fmt.Fprintln(w, i.Problem)
	}
}

func (h *InspectedHeader) writeText(w io.Writer) {
	fmt.Fprintf(w, "wal file, format %d\n", h.Version)
	fmt.Fprintf(w, "  cluster %s meta_epoch %d\n", h.ClusterID, h.MetaEpoch)
	fmt.Fprintf(w, "  backend %d uuid %s\n", h.BackendID, h.BackendUUID)
	if h.TxnID != nil {
		fmt.Fprintf(w, "  txn %d label %s owner_epoch %d\n", *h.TxnID, h.Label, *h.OwnerEpoch)
	} else {
		fmt.Fprintf(w, "  label %s\n", h.Label)
	}
	fmt.Fprintf(w, "  db %d table %d table_epoch %d schema_version %d ordered %t\n", h.DBID, h.TableID, h.TableEpoch, h.SchemaVersion, h.Ordered)
	for _, c := range h.Columns {
		null := "NOT NULL"
		if c.Nullable {
			null = "NULL"
		}
		fmt.Fprintf(w, "  column %d %s %s %s\n", c.UniqueID, c.Name, c.Type, null)
	}
	for _, f := range h.Facts {
		fmt.Fprintf(w, "  fact %s=%q\n", f.Name, f.Value)
	}
}

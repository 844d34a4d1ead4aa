// Package result is the interface between statements and the protocols that carry their
// outcomes. fe/exec writes to a Writer; fe/mysql and the web page each implement one.
package result

import (
	"fmt"
	"time"

	"dorisgo/block"
	"dorisgo/meta"
	"dorisgo/rpc/fepb"
	"dorisgo/value"
)

// Writer takes the outcome of one statement: either OK, or Columns, any number of blocks and
// End. A statement that fails returns its error instead of OK or End. An error of any method
// ends the statement. Arguments are valid only during the call.
type Writer interface {
	Columns(cols []Column) error
	// Block takes rows whose columns have the types that Columns was given, but for what block.Block.InZone changes.
	Block(b *block.Block) error
	End(warnings uint64) error
	OK(ok OK) error
}

// Splitter is a Writer whose client can fetch the rows of a plain scan itself.
type Splitter interface {
	// Parts takes the place of Columns, the blocks and End. There is at least one part.
	Parts(cols []Column, parts []Part) error
}

// Part is some of the rows of a scan.
type Part struct {
	// Ticket is one of package query/scan. Reading must begin before Expires.
	Ticket  []byte
	Expires time.Time
	// Backend has the rows. Port is nil if it is not known to serve them to clients.
	Backend *meta.Backend
	Port    *fepb.FlightPort
}

// Column describes a result column.
type Column struct {
	Name string
	Type value.Type
	// Schema, Table and OrgName may be empty.
	Schema, Table, OrgName string
	// NotNull says that no NULL can come.
	NotNull bool
	// OrgTable is the name for which Table stands, or empty. Key and AutoIncrement are about that table.
	OrgTable           string
	Key, AutoIncrement bool
}

// ArrowType is the type for a client of Flight SQL, who gets both kinds of instants as a TIMESTAMPTZ.
func (c *Column) ArrowType() value.Type {
	typ := c.Type
	if typ.IsInstant() {
		typ.Precision = value.WithZone
	}
	return typ
}

// OK is the outcome of a statement without rows.
type OK struct {
	Affected, Warnings uint64
	// InsertID is the AUTO_INCREMENT id that the statement reports, or 0.
	InsertID uint64
	// Info is a text that clients show after the count of rows.
	Info []byte
}

// Errorf returns an error with a MySQL code and a SQLSTATE that no kind of doriserr has.
func Errorf(code uint16, state, format string, args ...any) error {
	return &codedError{fmt.Errorf(format, args...), code, state}
}

type codedError struct {
	error
	code  uint16
	state string
}

// MySQLError is the code and SQLSTATE for the ERR packet.
func (e *codedError) MySQLError() (code uint16, state string) { return e.code, e.state }

// Null is the text that WriteTexts writes as NULL.
const Null = `\N`

// WriteTexts writes a whole result of string columns, as SHOW has them. Missing cells are NULL.
func WriteTexts(w Writer, names []string, rows [][]string, warnings uint64) error {
	cols, types := make([]Column, len(names)), make([]value.Type, len(names))
	for i, name := range names {
		types[i] = value.Type{Kind: value.VarChar}
		cols[i] = Column{Name: name, Type: types[i]}
	}
	if err := w.Columns(cols); err != nil {
		return err
	}
	b := block.New(types)
	for _, row := range rows {
		b.Reset()
		for i := range names {
			if i < len(row) && row[i] != Null {
				b.Col(i).AppendBytes([]byte(row[i]))
			} else {
				b.Col(i).AppendNull()
			}
		}
		b.EndRow()
		if err := w.Block(b); err != nil {
			return err
		}
	}
	return w.End(warnings)
}

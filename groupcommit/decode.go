package groupcommit

import (
	"log/slog"
	"sync"

	"dorisgo/block"
	"dorisgo/doriserr"
	"dorisgo/meta"
)

const (
	// manyRows is from how many rows a load is decoded before it takes its table's lock, which halves
	// its time there. For fewer, the second copy takes as long as the decoding.
	manyRows = 32
	// mostDecodedBytes bounds the loads for which that is done: no budget counts the copy.
	mostDecodedBytes = 1 << 20
)

// decodedLoad is a copy of a Load that has a Block.
type decodedLoad struct {
	Load
	// rows is the memory of that Block, last used for a load into table.
	rows  block.Block
	table *meta.Table
}

var decodedLoads = sync.Pool{New: func() any { return new(decodedLoad) }}

// decode sets d.Block if d.Encoded is sound.
func (d *decodedLoad) decode(log *slog.Logger) (err error) {
	defer doriserr.Catch(log, &err)
	if d.table == d.Table {
		d.rows.Reset()
	} else {
		d.table = d.Table
		d.rows.Reuse(d.Table.Types())
	}
	rest, err := block.DecodeAppend(&d.rows, d.Encoded)
	if err == nil && len(rest) == 0 {
		d.Block = &d.rows
	}
	return err
}

package storage

import (
	"context"
	"errors"
	"io"

	"github.com/cockroachdb/pebble/v2"

	"dorisgo/storage/record"
	"dorisgo/storage/rowfile"
)

// addIndex stores the source's index as the tablet's next generation.
func (c *CloneTarget) addIndex(ctx context.Context, bytes int64, r io.Reader) error {
	if err := c.state.root.CheckSpace(2*bytes, false); err != nil {
		return err
	}
	c.spareIndex = true
	err := c.state.index(c.state.indexGen + 1).Import(rowfile.Until(ctx, r))
	c.hasIndex = err == nil
	return err
}

// switchIndex adds to a batch that the next generation replaces the tablet's index.
func (c *CloneTarget) switchIndex(b *pebble.Batch) error {
	t := c.state
	switch {
	case c.hasIndex:
		return errors.Join(t.index(t.indexGen).Clear(b), b.Set(record.Key(record.KeyIndexGen, t.id), record.EncodeIndexGen(t.indexGen+1), nil))
	case t.graph.Unique():
		return t.index(t.indexGen).Clear(b) // the source never had rows
	}
	return nil
}

// dropSpareIndex removes the index of a clone that was not finished.
func (c *CloneTarget) dropSpareIndex() error {
	if !c.spareIndex {
		return nil
	}
	x := c.state.index(c.state.indexGen + 1)
	b := x.DB.NewBatch()
	defer b.Close()
	return errors.Join(x.Clear(b), x.Apply(b))
}

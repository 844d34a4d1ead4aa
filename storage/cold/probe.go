package cold

import (
	"context"
	"errors"
	"io/fs"

	"dorisgo/storage/rowset"
)

// Probe fails if S3 refuses to read the object that a failed upload may have left. Another upload would then be in vain.
func (c *Client) Probe(ctx context.Context, rec *rowset.Record) error {
	b, err := c.bucket(rec)
	if err != nil {
		return err
	}
	f, err := b.Store.Open(ctx, b.name(rec, Rows))
	if errors.Is(err, fs.ErrNotExist) {
		return nil
	}
	if err != nil {
		return err
	}
	defer f.Close()
	body, err := f.Range(ctx, 0, 1)
	if err != nil {
		return err
	}
	return body.Close()
}

package duck

import "context"

// hotScans are the SELECTs of a relation's Blocks, Rows and Feed. With copied, the first two go to a table.
func (c *conn) hotScans(ctx context.Context, in TableInput, copied bool) (scans []string, _ error) {
	if copied {
		if err := c.copyToTable(ctx, in.Name+":hot", in.Columns, in.HotRows()); err != nil {
			return nil, err
		}
		scans, in.Blocks = append(scans, "SELECT * FROM "+quoteIdent(in.Name+":hot")), nil
	}
	if in.Feed == nil && len(in.Blocks) == 0 {
		return scans, nil
	}
	in.Name += ":feed"
	return append(scans, "SELECT * FROM "+quoteIdent(in.Name)), c.feed(ctx, in, resultBytes)
}

package point

import (
	"cmp"
	"fmt"
	"slices"

	"dorisgo/block"
	"dorisgo/doriserr"
	"dorisgo/meta"
	"dorisgo/query/plan"
	"dorisgo/rpc/bepb"
	"dorisgo/rpc/schema"
	"dorisgo/value"
)

const (
	// MaxRows bounds the rows of a range, and the keys of a condition.
	MaxRows = 1 << 16
	// MaxBytes bounds the rows of a read, and those of all reads in one call to a backend.
	MaxBytes = 64 << 20
)

// Read asks for rows of a UNIQUE KEY table, and takes the answer.
type Read struct {
	Table   *meta.Table
	Columns []value.Column
	Selection
	// Limit, unless it is 0, says that the first rows of each tablet's range suffice.
	Limit int
	// Most and MostBytes, unless they are 0, replace MaxRows and MaxBytes.
	Most, MostBytes int

	// Rows are in no order. They are nil if they are TooLarge.
	Rows     *block.Block
	TooLarge bool

	// Spare, if it is set, is the block that becomes Rows.
	Spare *block.Block

	// wire and types are those of Columns, if they were converted before.
	wire   []*bepb.ColumnDesc
	types  []value.Type
	shares []share
}

func (r *Read) most() (rows, bytes int) {
	rows = cmp.Or(r.Most, MaxRows)
	if r.Keys != nil {
		rows = r.Keys.Rows()
	}
	return rows, cmp.Or(r.MostBytes, MaxBytes)
}

// Versions maps partitions to versions.
type Versions map[int64]int64

// of is the version at which a partition of the state is read.
func (at Versions) of(st *meta.State, p *meta.Partition) int64 {
	v, _ := st.PartitionVersion(p.ID)
	return cmp.Or(at[p.ID], v.Visible)
}

// Call is all that one backend is asked.
type Call struct {
	Backend *meta.Backend
	Request bepb.LookupRequest
	// Alternatives says that other backends could answer all of it.
	Alternatives bool

	reads []*Read // for each of Request.Reads
}

// Route empties the reads' answers and returns the calls that fill them. Partitions in at
// are read at that version; the others at the visible versions of one view, which are
// added to at unless it is nil. q says which replicas to avoid.
func Route(view func(func(*meta.State)), q *plan.Query, at Versions, reads []*Read) ([]*Call, error) {
	for _, r := range reads {
		if r.types == nil {
			r.types = value.Types(r.Columns)
		}
		r.Rows, r.TooLarge, r.shares = reused(r.Spare, r.types), false, r.byTablet(r.Table)
	}
	var rt router
	view(func(st *meta.State) {
		for i := 0; i < len(reads) && rt.err == nil; i++ {
			rt.err = rt.route(st, q, at, reads[i])
		}
	})
	return rt.calls, rt.err
}

// reused is an empty block in the memory of spare, which may be nil.
func reused(spare *block.Block, types []value.Type) *block.Block {
	if spare == nil {
		return block.New(types)
	}
	spare.Reuse(types)
	return spare
}

type router struct {
	calls []*Call
	err   error
}

func (rt *router) route(st *meta.State, q *plan.Query, at Versions, r *Read) error {
	t := st.Table(r.Table.ID) // replicas move, and TRUNCATE replaces partitions
	if t == nil {
		return doriserr.New(doriserr.SchemaChanged, "Table [%s] was dropped or replaced while the query was planned", r.Table.Name)
	}
	if err := t.CheckLayout(r.Table); err != nil {
		return err
	}
	for i := 0; i < len(r.Columns) && t.SchemaVersion != r.Table.SchemaVersion; i++ {
		if err := t.CheckReadable(r.Columns[i]); err != nil {
			return err
		}
	}
	if t != r.Table {
		r.shares = r.byTablet(r.Table.PlacedAs(t))
	}
	for i := 0; at != nil && i < len(t.Partitions); i++ {
		at[t.Partitions[i].ID] = at.of(st, t.Partitions[i])
	}
	for _, share := range r.shares {
		version := at.of(st, share.part)
		holders, err := q.Holders(st, t, share.part, share.tablet, version)
		if err != nil {
			return err
		}
		scan := &bepb.ScanTablet{PartitionId: share.part.ID, TabletId: share.tablet.ID, Version: version, Alternatives: len(holders) > 1}
		rt.callTo(st, q.Nearest(st, holders), share.tablet.ID).add(r, &bepb.TabletLookup{Tablet: scan, Keys: share.keys})
	}
	return nil
}

// callTo prefers a backend that is called anyway. Otherwise a tablet is always read on the
// same one, whose cache has it.
func (rt *router) callTo(st *meta.State, holders []int64, tablet int64) *Call {
	for _, c := range rt.calls {
		if slices.Contains(holders, c.Backend.ID) {
			return c
		}
	}
	mixed := uint64(tablet) * 0x9e3779b97f4a7c15 >> 32 // ids come in strides
	c := &Call{Backend: st.Backend(holders[mixed%uint64(len(holders))]), Alternatives: true}
	c.Request.MostBytes = MaxBytes
	rt.calls = append(rt.calls, c)
	return c
}

func (c *Call) add(r *Read, t *bepb.TabletLookup) {
	if n := len(c.reads); n == 0 || c.reads[n-1] != r {
		rows, bytes := r.most()
		l := &bepb.TableLookup{
			Columns: r.wire, From: r.Range.From, To: r.Range.To, Descending: r.Range.Descending,
			Limit: int64(r.Limit), MostRows: int64(rows), MostBytes: int64(bytes),
		}
		if l.Columns == nil {
			l.Columns = schema.ToPB(r.Columns)
		}
		c.reads, c.Request.Reads = append(c.reads, r), append(c.Request.Reads, l)
	}
	l := c.Request.Reads[len(c.reads)-1]
	l.Tablets = append(l.Tablets, t)
	c.Alternatives = c.Alternatives && t.Tablet.Alternatives
}

// Take adds the backend's rows to the reads.
func (c *Call) Take(reply *bepb.LookupReply) (err error) {
	if len(reply.Reads) != len(c.reads) {
		return doriserr.New(doriserr.Internal, "backend %d answered %d of %d reads", c.Backend.ID, len(reply.Reads), len(c.reads))
	}
	for i, r := range c.reads {
		if r.TooLarge {
			continue
		}
		for rest := reply.Reads[i].Blocks; len(rest) > 0; {
			if rest, err = block.DecodeAppend(r.Rows, rest); err != nil {
				return fmt.Errorf("cannot read the rows of backend %d: %w", c.Backend.ID, err)
			}
		}
		if rows, bytes := r.most(); reply.Reads[i].TooLarge || r.Rows.Rows() > rows || r.Rows.Bytes() > bytes {
			r.Rows, r.TooLarge = nil, true
		}
	}
	return nil
}

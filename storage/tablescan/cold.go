package tablescan

import (
	"context"
	"errors"
	"slices"
	"sync"

	"dorisgo/block"
	"dorisgo/block/parquet"
	"dorisgo/block/vector"
	"dorisgo/internal/filesum"
	"dorisgo/storage/cold"
	"dorisgo/storage/rowfile"
)

// A request to S3 takes as long as reading megabytes from a disk. So the first read of a cold unit asks for all
// chunks that the scan may need of it, and of the units that are expected next.

// maxAhead is the most units that are asked for ahead. cold.Client.Window bounds their bytes.
const maxAhead = 512

// readAhead follows the readers of some cold units.
type readAhead struct {
	units []*Unit

	mu sync.Mutex
	// The units before next were asked for, and bytes has how much of each.
	next  int
	bytes []int64
	// reach is how many units to ask for. It doubles with each step.
	reach int
}

// Expect says that all of some units will be read, in about this order. It is called before they are.
func Expect(units []*Unit) { expect(units, maxAhead) }

// ExpectSome is Expect for a reader that may stop after a few units.
func ExpectSome(units []*Unit) { expect(units, 4) }

func expect(units []*Unit, reach int) {
	var plan *readAhead
	for _, u := range units {
		if !u.source.Cold() {
			continue
		}
		if plan == nil {
			plan = &readAhead{reach: reach}
		}
		u.plan, u.place = plan, len(plan.units)
		plan.units, plan.bytes = append(plan.units, u), append(plan.bytes, 0)
	}
}

// fetchAhead precedes each read of a cold unit's chunk.
func (u *Unit) fetchAhead(ctx context.Context) error {
	p, place := u.plan, u.place
	if p == nil {
		p, place = &readAhead{units: []*Unit{u}, bytes: []int64{0}, reach: 1}, 0
	}
	p.mu.Lock()
	defer p.mu.Unlock()
	if place > p.next || p.next-place > 2*maxAhead { // the readers have skipped units, or have started over
		p.next = place
	}
	window, waiting := u.source.Tablet.Store.Objects.Window(), int64(0)
	for _, n := range p.bytes[place:p.next] {
		waiting += n
	}
	// Asking in steps lets neighbours share a request.
	if p.next > place && (2*waiting > window || 2*(p.next-place) > p.reach) {
		return nil
	}
	for end := min(place+p.reach, len(p.units)); p.next < end && waiting < window; {
		src := p.units[p.next].source
		var ranges []parquet.ByteRange
		for ; p.next < end && waiting < window && p.units[p.next].source == src; p.next++ {
			own, bytes, err := p.units[p.next].uncached(ctx)
			if err != nil {
				return err
			}
			ranges, p.bytes[p.next], waiting = append(ranges, own...), bytes, waiting+bytes
		}
		if err := src.prefetch(ctx, ranges); err != nil {
			return err
		}
	}
	p.reach = min(2*p.reach, maxAhead)
	return nil
}

// uncached returns the chunks that the scan may need of a unit and the cache lacks, and about how many bytes fetching them takes.
func (u *Unit) uncached(ctx context.Context) (ranges []parquet.ByteRange, bytes int64, _ error) {
	src := u.source
	footer, err := src.footer(ctx)
	if err != nil || u.ruledOut() {
		return nil, 0, err
	}
	var columns []column
	for _, c := range src.layout.columns {
		if c.parts == nil {
			columns = append(columns, c)
			continue
		}
		for i := range c.parts.Columns {
			columns = append(columns, *asStored(&c.parts.Columns[i]))
		}
	}
	for _, c := range block.Tested(src.deletes()) {
		if at := block.PlaceOf(src.Columns, c.UniqueID); at >= 0 {
			columns = append(columns, *asStored(&src.Columns[at]))
		}
	}
	if src.Addressed() && src.deadCount() > 0 {
		columns = append(columns, *asStored(&rowfile.AddressColumns[0]), *asStored(&rowfile.AddressColumns[1]))
	}
	for _, c := range columns {
		if c.stored == nil || u.has(&c) {
			continue
		}
		chunk, err := footer.Chunk(int(u.number), c.stored)
		if err != nil {
			return nil, 0, err
		}
		ranges = append(ranges, chunk.Ranges()...)
	}
	return ranges, cold.FetchedBytes(ranges), nil
}

func (s *source) prefetch(ctx context.Context, ranges []parquet.ByteRange) error {
	if ranges == nil {
		return nil
	}
	f := s.file(ctx)
	defer f.close()
	if err := f.open(); err != nil {
		return err
	}
	return f.opened.(*cold.File).Prefetch(ranges)
}

// ruledOut reports whether a cached dictionary shows that the scan needs no row of a unit.
func (u *Unit) ruledOut() bool {
	return slices.ContainsFunc(u.source.scan.filters, func(f filter) bool {
		c := &u.source.layout.columns[f.column]
		if !f.listed || c.stored == nil || c.converted() {
			return false
		}
		dictionary, _ := u.source.scan.cache.get(u.key(dictionaryKind, c)).(*vector.Vector)
		return dictionary != nil && len(u.apply(f, dictionaryKind, nil, dictionary, vector.All(dictionary.Len()))) == 0
	})
}

// AwaitS3 returns once S3 has delivered something of the first unit that needs it to. So an outage fails a query before
// the engine's threads, which all queries share, wait for it.
func AwaitS3(ctx context.Context, units []*Unit) error {
	for _, u := range units {
		if !u.source.Cold() {
			continue
		}
		ranges, _, err := u.uncached(ctx)
		if err == nil && ranges == nil {
			continue
		}
		if err == nil {
			err = u.fetchAhead(ctx)
		}
		if err == nil {
			f := u.source.file(ctx)
			_, err = f.ReadAt(make([]byte, 1), ranges[0].From)
			f.close()
		}
		return u.source.failed(err)
	}
	return nil
}

// indexFile is for a file's text index, of which a search can do without any part. It reads only the
// stub of a cold file: the texts come with one request, and the other parts would take several in a row.
type indexFile struct{ *file }

var errNotKept = errors.New("the stub lacks this part of the index")

// ReadAt implements io.ReaderAt.
func (f indexFile) ReadAt(p []byte, at int64) (int, error) {
	if err := f.open(); err != nil {
		return 0, err
	}
	if remote, ok := f.opened.(*cold.File); ok && !remote.Kept(at, at+int64(len(p))) {
		return 0, errNotKept
	}
	// The sums would have a whole block read for each page, and a search reads a page of each row group.
	return filesum.Unchecked(f.opened).ReadAt(p, at)
}

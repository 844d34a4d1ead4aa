package tablescan

import (
	"context"
	"slices"
	"time"

	"dorisgo/block/parquet"
)

// Division says who reads the Units of a scan. A Reader is fast at finding few rows and at columns that stay cached, and pays
// little for each file. The engine is faster at many rows of other columns, and applies the filters of joins while it reads.
type Division struct {
	// Units are for a Reader. Rows and Work estimate how many rows they give, and how long that takes.
	Units []*Unit
	Rows  int64
	Work  time.Duration
	// Coded says that the units are best read with ReadCoded.
	Coded bool
	// Cold says that some of them are in S3.
	Cold bool
	// Split says that some of them have split documents which the scan needs.
	Split bool
	// SetBytes estimates the size of those rows if the scan has a BITMAP or an HLL, and is 0 otherwise.
	SetBytes int64
	// Files are for the engine, which may read all of their rows.
	Files []File
}

// File is a rowset of which only some row groups may have wanted rows.
type File struct {
	Rowset
	units []*Unit
}

// Unwanted returns the other row groups.
func (f File) Unwanted() (ranges []parquet.RowRange) {
	at := int64(0)
	for _, u := range slices.SortedFunc(slices.Values(f.units), func(a, b *Unit) int { return int(a.number - b.number) }) {
		ranges, at = append(ranges, parquet.RowRange{From: at, To: u.First}), u.First+int64(u.Rows)
	}
	ranges = append(ranges, parquet.RowRange{From: at, To: f.Rows})
	return slices.DeleteFunc(ranges, func(r parquet.RowRange) bool { return r.From == r.To })
}

const (
	// A scan is selective if it needs at most this share of the rows in its row groups. A Reader finds
	// the values of a list, or of a dictionary, faster than a range of numbers.
	selective       = 1.0 / 512
	selectiveByList = 1.0 / 16
	// From the share worthCoding on, a row group gives enough rows to pay for handing over its dictionaries.
	worthCoding = 1.0 / 32
	// The engine spends as long on opening a file as a Reader does on fileRows rows. Each row that it
	// skips costs it time too, for the footer.
	fileRows     = 32 << 10
	skippedShare = 8
	// A Reader takes convertCost times as long as the engine to test the values of a widened column.
	convertCost = 8
	// sampleUnits is how many units are tried for an estimate.
	sampleUnits = 3
	// A scan of at most lookupUnits is likely to be repeated on the same ones.
	lookupUnits = 8
)

// Query is what Divide needs to know of the statement that reads a scan.
type Query struct {
	Relations int
	// Blocking says that it groups or sorts. Otherwise the engine keeps the order of a Reader's rows, and so uses one thread.
	Blocking bool
	// Background leaves no file to the engine, whose own scans cannot be throttled.
	Background bool
	// Picks says that it returns the rows of a Reader as they are. Those of the engine would have to be converted one by one.
	Picks bool
}

// OrdersJoins reports whether the engine needs statistics to plan the query. For two relations, their sizes are enough.
func (q Query) OrdersJoins() bool { return q.Relations > 2 }

// Divide chooses between a Reader and the engine.
func (s *Scan) Divide(ctx context.Context, q Query) (d Division, _ error) {
	var others, groups []*Unit
	files := map[*source][]*Unit{}
	for _, u := range s.Units {
		switch {
		case u.source.Inline(), u.source.Cold(), u.source.split: // the engine cannot read it
			others = append(others, u)
		default:
			groups, files[u.source] = append(groups, u), append(files[u.source], u)
		}
	}
	ofOthers, err := s.sample(ctx, others)
	if err != nil {
		return d, err
	}
	ofGroups, err := s.sample(ctx, groups)
	if err != nil {
		return d, err
	}
	ours := q.Background || s.readerIsFaster(files, ofGroups, q)
	if q.Relations == 1 && !s.ReadsSplit() && groups != nil && (ofGroups.share > worthCoding || !ours) {
		d.Coded, err = s.suitsCoded(ctx, groups, q)
	}
	if err != nil {
		return d, err
	}
	for _, u := range s.Units {
		switch units := files[u.source]; {
		case units == nil:
			d.add(u, ofOthers)
		case ours || d.Coded || s.narrowed || len(units) < u.source.listed: // the engine would read the rows that the caller has dropped
			d.add(u, ofGroups)
		case u == units[0]:
			d.Files = append(d.Files, File{u.Rowset(), units})
		}
	}
	if len(s.Units) <= lookupUnits {
		s.left = len(s.Units)
	}
	s.cachesSets = d.SetBytes <= s.cache.limit()/cacheShare
	return d, nil
}

func (s *Scan) readerIsFaster(files map[*source][]*Unit, e estimate, q Query) bool {
	var rows, converted, allowance int64
	// fileRows holds for up to two values of each row.
	slow, effort := false, min(max(e.share*float64(len(s.Columns))/2, 1), 4)
	for src, units := range files {
		slow = slow || slices.ContainsFunc(src.layout.columns, column.slow)
		allowance += int64(fileRows/effort) + src.Rows/skippedShare
		for _, u := range units {
			rows += int64(u.Rows)
			if len(s.filters) > 0 && src.layout.columns[s.filters[0].column].slow() {
				converted += int64(u.Rows)
			}
		}
	}
	// The engine would read each text, and hand it back to be searched. It wins only by its threads and its statistics.
	if s.Words != nil && (e.searched == 0 || q.Blocking && s.searchesTexts()) && (!q.OrdersJoins() || e.share <= selectiveByList) {
		return true
	}
	most := selective
	if len(s.filters) > 0 && s.filters[0].listed {
		most = selectiveByList
	}
	if q.Picks && !slow && (most == selectiveByList || e.share > selectiveByList) {
		return true
	}
	if e.share <= most && converted <= rows/convertCost && e.testedBytes*float64(rows) <= float64(s.cache.limit()) {
		return true
	}
	return rows <= allowance && !slow && (!q.OrdersJoins() || s.Words != nil)
}

// slow reports whether a Reader takes far more time or memory than the engine for each value.
func (c column) slow() bool { return c.converted() }

type estimate struct {
	// share is that of the rows that pass, uncached that of the columns that are not cached.
	share, uncached float64
	// searched is the share of the rows whose texts must be searched. They count as passing.
	searched float64
	// testedBytes is what the filters need of the cache for each row.
	testedBytes float64
}

// sample leaves out cold units, since each would cost a request.
func (s *Scan) sample(ctx context.Context, units []*Unit) (e estimate, _ error) {
	if isCold := func(u *Unit) bool { return u.source.Cold() }; slices.ContainsFunc(units, isCold) {
		units = slices.DeleteFunc(slices.Clone(units), isCold)
	}
	// Texts take too long to be searched twice.
	r, n := &Reader{scan: s, words: search{byIndex: true}}, min(sampleUnits, len(units))
	var rows, passed int
	for i := range n {
		u := units[(2*i+1)*len(units)/(2*n)]
		selected := u.Rows
		if !u.Covered() {
			list, err := r.Select(ctx, u)
			if err != nil {
				return e, err
			}
			selected = len(list)
		}
		rows, passed = rows+u.Rows, passed+selected
		for _, c := range u.source.layout.columns {
			if selected > 0 && c.stored != nil && !u.has(&c) {
				e.uncached += 1 / float64(n*len(s.Columns))
			}
		}
	}
	e.share, e.testedBytes = float64(passed)/float64(max(rows, 1)), float64(r.testedBytes)/float64(max(rows, 1))
	e.searched = float64(r.words.unread) / float64(max(rows, 1))
	return e, nil
}

func (d *Division) add(u *Unit, e estimate) {
	// These are nanoseconds, and only their magnitude matters.
	const perChunk, perLoad, perLoadedRow, perTestedRow, perSearchedRow, perValue, perDocument = 1000, 20_000, 2, 0.05, 200, 10, 300
	if u.source.Cold() {
		e, d.Cold = estimate{share: 1, uncached: 1}, true
	}
	s, stored := u.source.scan, float64(u.Rows)
	rows, work := stored*e.share, stored*perTestedRow
	if u.Covered() {
		rows = stored
	}
	if u.source.split {
		d.Split = true
		work += rows * perDocument
	}
	if s.hasSets {
		const perSetByte = 4
		bytes := float64(u.Bytes()) * rows / stored
		d.SetBytes += int64(bytes)
		work += bytes * perSetByte
	}
	if s.Words != nil {
		work += 2*perLoad + stored*e.searched*perSearchedRow
	}
	work += float64(len(s.Columns)) * (perChunk + e.uncached*(perLoad+stored*perLoadedRow) + rows*perValue)
	d.Units, d.Rows, d.Work = append(d.Units, u), d.Rows+max(int64(rows), 1), d.Work+time.Duration(work)
}

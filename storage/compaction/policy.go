package compaction

import (
	"slices"
	"time"

	"dorisgo/storage/pk"
	"dorisgo/storage/rowfile"
	"dorisgo/storage/rowset"
	"dorisgo/storage/tablet"
	"dorisgo/value"
)

// Policy says which files of a tablet to merge. storage.Options explains its fields.
type Policy struct {
	MinFiles, MaxRowsets int
	MaxBytes, GroupBytes int64
}

// Backlog is Tablets.Backlog for a tablet that is not a time series.
func (c Policy) Backlog(g *tablet.Graph) int {
	return g.Behind(c.BySize(g), inheritedFiles) - c.MinFiles
}

// The sizes of the largest files, in bytes of rows, unless Policy.MaxBytes is set.
const (
	// keyedFileBytes is for UNIQUE tablets, where a read by key needs a file's footer, and for
	// AGGREGATE tablets, whose merges fold and sort all of their rows.
	keyedFileBytes     = 256 << 20
	duplicateFileBytes = 64 << 30
	// A footer describes each column of each row group, and readers hold all of it. It may have a
	// column chunk for so many bytes of a row group.
	groupBytesPerChunk = 256
)

// BySize merges files of about one size.
func (c Policy) BySize(g *tablet.Graph) tablet.CompactPolicy {
	p := tablet.CompactPolicy{MinFiles: c.MinFiles, MaxFiles: 64, MaxBytes: c.MaxBytes}
	if p.MaxBytes != 0 {
		return p
	}
	p.MaxBytes = keyedFileBytes
	for rs := range g.Live() {
		if !pk.Unique(rs.Columns) && !value.Aggregated(rs.Columns) {
			groups := c.GroupBytes / groupBytesPerChunk / int64(max(len(rs.Columns), 1))
			p.MaxBytes = min(max(groups*c.GroupBytes, keyedFileBytes), duplicateFileBytes)
		}
		if hasUnionFiles(g) {
			p.MaxBytes = min(rowfile.MaxUnionBytes(c.GroupBytes)*2/3, keyedFileBytes) // all of it may be one key's set
		}
		break
	}
	return p
}

// hasUnionFiles looks at every file, since a union column may have been added after the first.
func hasUnionFiles(g *tablet.Graph) bool {
	for rs := range g.Live() {
		if !value.Aggregated(rs.Columns) {
			break
		}
		if rs.Kind != rowset.Inline && slices.ContainsFunc(rs.Columns, func(c value.Column) bool { return c.Aggregation.Unites() }) {
			return true
		}
	}
	return false
}

// inheritedFiles are the sizes at which older releases stopped merging. A tablet may have
// hundreds of such files after an upgrade.
var inheritedFiles = tablet.Sizes{Above: 128 << 20, Through: 256 << 20}

// TimeSeries is the compaction policy of a table whose rows come in order of
// time: each row is rewritten about once.
type TimeSeries struct {
	// GoalBytes of files, or FileCount files, start a merge.
	GoalBytes int64
	FileCount int
	// After is how long files wait for others at most.
	After time.Duration
}

// SeriesRun picks the files of a time series to be merged now, and keeps in waitsSince when the oldest
// file that waits was first seen. A tablet that has come to a quarter of the rowsets that it may have
// is merged by size like any other: so its files stay bounded however slowly
// they come.
func (c Policy) SeriesRun(g *tablet.Graph, policy TimeSeries, size tablet.CompactPolicy, now time.Time, waitsSince *time.Time) []*tablet.Rowset {
	p := tablet.TimeSeriesPolicy{GoalBytes: policy.GoalBytes, FileCount: policy.FileCount, UpTo: size.UpTo}
	if hasUnionFiles(g) { // a run may exceed its goal by half
		p.GoalBytes, p.Uncompressed = min(p.GoalBytes, size.MaxBytes*2/3), true
	}
	waits := false
	for rs := range g.Live() {
		waits = waits || p.Mergeable(rs)
	}
	switch {
	case !waits:
		*waitsSince = time.Time{}
	case waitsSince.IsZero():
		*waitsSince = now // of a start, if they came before it
	default:
		p.Due = now.Sub(*waitsSince) >= policy.After
	}
	if run := g.TimeSeriesRun(p); run != nil && size.Sizes.Has(run) {
		*waitsSince = time.Time{} // what comes later waits again
		return run
	}
	if g.Len() > c.MaxRowsets/4 {
		size.MaxBytes = max(size.MaxBytes, p.GoalBytes)
		return g.CompactRun(size)
	}
	return nil
}

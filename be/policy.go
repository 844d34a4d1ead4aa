package be

import (
	"sync"
	"time"

	"dorisgo/be/catalog"
	"dorisgo/block/parquet"
	"dorisgo/internal/fulltext"
	"dorisgo/meta"
	"dorisgo/meta/prop"
	"dorisgo/sql/inverted"
	"dorisgo/storage/compaction"
)

// policies provides the settings for writing and merging each partition's files. It reads this BE's
// copy of the catalog. It is safe for concurrent use.
type policies struct {
	catalog *catalog.Catalog

	mu    sync.Mutex
	index uint64
	// tables are those of that index.
	tables      meta.Tracker
	byPartition map[int64]*policy
}

// policy is what a table asks of its files.
type policy struct {
	// timeSeries is set for the compaction_policy time_series.
	timeSeries *compaction.TimeSeries
	fields     []fulltext.Field
	key        parquet.SeriesKey
	splits     bool
	// bounded says that the table has partition.retention_bytes.
	bounded bool
}

func newPolicies(c *catalog.Catalog) *policies {
	return &policies{catalog: c, byPartition: map[int64]*policy{}}
}

// of is storage.Options.TimeSeries.
func (p *policies) of(partitionID int64) (compaction.TimeSeries, bool) {
	if s := p.find(partitionID).timeSeries; s != nil {
		return *s, true
	}
	return compaction.TimeSeries{}, false
}

func (p *policies) fieldsOf(partitionID int64) []fulltext.Field { return p.find(partitionID).fields }

func (p *policies) seriesOf(partitionID int64) parquet.SeriesKey { return p.find(partitionID).key }

func (p *policies) splits(partitionID int64) bool { return p.find(partitionID).splits }

func (p *policies) recordsGrowth(partitionID int64) bool { return p.find(partitionID).bounded }

func (p *policies) find(partitionID int64) policy {
	p.mu.Lock()
	defer p.mu.Unlock()
	if index, _ := p.catalog.Index(); index != p.index {
		p.index = index
		p.tables.Update(p.catalog.Tables(), p.replace)
	}
	if found := p.byPartition[partitionID]; found != nil {
		return *found
	}
	return policy{}
}

// replace is the callback of meta.Tracker.Update.
func (p *policies) replace(old, now *meta.Table) {
	if old != nil {
		for _, part := range old.AllPartitions() {
			delete(p.byPartition, part.ID)
		}
	}
	if now != nil {
		own := policyOf(now)
		for _, part := range now.AllPartitions() {
			p.byPartition[part.ID] = own
		}
	}
}

func policyOf(t *meta.Table) *policy {
	p := &policy{fields: inverted.Fields(t), splits: t.Props.SplitVariants, bounded: t.Props.Dynamic.RetentionBytes != 0}
	if t.Props.CompactionPolicy == "time_series" {
		p.timeSeries = &compaction.TimeSeries{
			GoalBytes: t.Props.TimeSeriesGoalSizeMB << 20, FileCount: int(t.Props.TimeSeriesFileCount),
			After: time.Duration(t.Props.TimeSeriesTimeThresholdS) * time.Second,
		}
	}
	// Statements keep the key valid. One of the time alone waits for tags.
	if cols, _ := prop.SeriesKey(t); len(cols) > 1 {
		for _, c := range cols {
			p.key = append(p.key, c.UniqueID)
		}
	}
	return p
}

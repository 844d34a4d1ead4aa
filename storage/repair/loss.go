package repair

import (
	"dorisgo/storage/disk"
	"dorisgo/storage/mend"
	"dorisgo/storage/record"
)

// Loss describes lost data that no tablet reports as a missing version.
type Loss struct {
	// Behind says that a root went back to an earlier state.
	Behind bool
	gaps   mend.Gaps
}

// Add includes the damage of one root.
func (l *Loss) Add(d disk.Damage) { l.Behind, l.gaps = l.Behind || d.Behind, append(l.gaps, d.Gaps...) }

// Forgets reports whether tablets or versions may be gone without a trace.
func (l *Loss) Forgets() bool {
	return l.Behind || l.gaps.Touch(record.Key(record.KeyTablet)) || l.gaps.Touch(record.Key(record.KeyPartition)) || l.gaps.Touch(record.Key(record.KeyEntry))
}

// Tablet reports whether the record of a tablet, if there was one, is lost.
func (l *Loss) Tablet(id int64) bool { return l.gaps.Touch(record.Key(record.KeyTablet, id)) }

package load

import (
	"slices"
	"time"

	"dorisgo/meta"
)

// Renew makes the mapping that of a later load with the same options, which came at now. It
// reports false if that takes a new mapping, since expressions may depend on the time.
func (m *Mapping) Renew(now time.Time) bool {
	if !m.renewable {
		return false
	}
	return !slices.ContainsFunc(m.table.Columns, hasTimedDefault) || m.evaluate(now) == nil
}

func hasTimedDefault(c meta.Column) bool {
	return c.Default != nil && (c.Default.Kind == meta.DefaultCurrentTimestamp || c.Default.Kind == meta.DefaultCurrentDate)
}

package load

import (
	"slices"
	"time"

	"dorisgo/meta"
)

// Renew makes the mapping that of a later load with the same options, which came at now. It
// reports false if that takes a new mapping, since expressions may depend on the time.
func (m *Mapping) Renew(now time.Time) bool {
	timed := slices.ContainsFunc(m.table.Columns, func(c meta.Column) bool { return c.HasTimedDefault() })
	return m.renewable && (!timed || m.evaluate(now) == nil)
}

package record

import (
	"bytes"
	"fmt"
	"slices"
	"time"

	"dorisgo/block"
	"dorisgo/meta"
	"dorisgo/value"
)

// A row that lacks a part of its key, or whose table has a tag outside the key, may be a new version of the stored row
// with that key, or a different row. Most such rows are harmless, and only the stored row can tell. So their load reads
// the stored rows under a table lease, which gives the same verdict on every node and after a restart.

// Documents tells a Guard about the fields of the rows of _bulk.
type Documents interface {
	// Select makes a good row the one that Presence describes, and reports whether the row gets the time of its arrival.
	Select(*Batch, *Row) (untimed bool)
	Presence(column int) Presence
	// MisspelledKey returns a key column that the selected row has only in another spelling, or -1.
	MisspelledKey(*Batch, *Row) int
	// OtherField names a field without a column in which two values of the column doc differ, or returns "".
	OtherField(a, b []byte) string
}

// Guard keeps the rows of one load from overwriting different rows that their key does not tell apart. It is not safe
// for concurrent use.
type Guard struct {
	// NeedsStored says that Check needs the stored rows.
	NeedsStored bool

	key     *Key
	batch   *Batch
	table   *Table
	binding *Binding
	// documents is nil for the other protocols, and series for all but Influx.
	documents Documents
	series    *Series
	// tags are the columns of tags outside the key. timeAt has the time of the rows, in the key or not, or is -1.
	tags   []int
	timeAt int
	// totals says that the table is made to combine different rows, as with SUM.
	totals bool
	// dayStart and dayEnd enclose the times that CURRENT_DATE stands for, in microseconds.
	dayStart, dayEnd int64
	// untimed says that the current document gets the time of its arrival.
	untimed bool
	// added caches addedColumns.
	added []int
	// aliases caches keyAliases.
	aliases []keyAlias
	// arrivals are the keys of this load that have the time of arrival, which is the same for all its rows.
	arrivals map[string]bool
}

// Guard returns nil if the key fits all of the rows, which are indexes in batch.Rows. documents may be nil.
func (k *Key) Guard(batch *Batch, t *Table, b *Binding, rows []int32, documents Documents, zone *time.Location) *Guard {
	if k.Columns == nil || k.OnlyID {
		return nil
	}
	const delay = time.Hour // around midnight, a row may be late or its sender's clock ahead
	now := time.Now()
	year, month, day := now.In(zone).Date()
	g := Guard{
		key: k, batch: batch, table: t, binding: b, documents: documents, series: k.Series(t, b),
		timeAt: k.table.ColumnByName(k.timeName), totals: slices.ContainsFunc(k.table.Columns, accumulates),
		dayStart: min(time.Date(year, month, day, 0, 0, 0, 0, zone).UnixMicro(), now.Add(-delay).UnixMicro()),
		dayEnd:   max(time.Date(year, month, day+1, 0, 0, 0, 0, zone).UnixMicro(), now.Add(delay).UnixMicro()),
	}
	g.findTags()
	needed := false
	for _, i := range rows {
		if row := &batch.Rows[i]; row.Reason == "" && !g.NeedsStored {
			found := g.gapOf(row)
			g.NeedsStored = g.doubts(row, found)
			needed = needed || g.NeedsStored || found.arrivalAt >= 0 || found.kind == timeGap
		}
	}
	if !needed {
		return nil
	}
	g.arrivals = map[string]bool{}
	return new(g)
}

// findTags includes the tags of earlier requests, since a point without a tag may overwrite a point that has it.
func (g *Guard) findTags() {
	if !g.table.Layout.Series {
		return
	}
	t := g.key.table
	add := func(at int) {
		if at >= 0 && !t.Columns[at].Key && !accumulates(t.Columns[at]) {
			g.tags = append(g.tags, at)
		}
	}
	for _, name := range g.table.Layout.Tags {
		add(g.key.table.ColumnByName(name))
	}
	for _, claim := range t.ColumnClaims {
		if claim.Tag {
			add(slices.IndexFunc(t.Columns, func(c meta.Column) bool { return claim.Holds(&c) }))
		}
	}
}

func (g *Guard) gapOf(row *Row) gap {
	k := g.key
	ofToday := g.dayStart <= row.Micros && row.Micros < g.dayEnd
	if g.documents == nil {
		found := k.findGap(func(at int) Presence { return g.binding.presence(g.batch.Values(row), at) }, ofToday)
		if row.Untimed && g.table.Layout.Fixed && k.timeAt >= 0 && !found.identified && precisionOf(&k.table.Columns[k.timeAt]) != days {
			found.arrivalAt = k.timeAt
		}
		return found
	}
	g.untimed = g.documents.Select(g.batch, row)
	found := k.findGap(g.documents.Presence, ofToday)
	if g.untimed && k.timeAt >= 0 && !found.identified {
		found.arrivalAt = k.timeAt
	}
	// A DEFAULT or a SUM expects different documents under one key, but not because of a wrong name.
	if found.kind == defaultGap || found.kind == valueGap && g.totals {
		found.kind = noGap
		if at := g.documents.MisspelledKey(g.batch, row); at >= 0 {
			found.kind, found.column = valueGap, at
		}
	}
	return found
}

// overwrites reports whether a row would take the place of a stored one, and not be added to it.
func (g *Guard) overwrites(row *Row) bool {
	if g.series != nil {
		return slices.ContainsFunc(g.batch.Values(row), g.series.overwrites)
	}
	return g.key.Replaces && !g.totals
}

// doubts reports whether the verdict on a row depends on the stored row.
func (g *Guard) doubts(row *Row, found gap) bool {
	switch {
	case found.identified:
		return false
	case g.documents != nil && found.kind == valueGap:
		return g.key.Replaces
	case g.tags != nil, found.kind == timeGap, g.arrivesCoarsely(found), found.kind == defaultGap && len(g.keyAliases()) > 0:
		return g.overwrites(row)
	}
	return found.kind > defaultGap && (g.series == nil || len(g.addedColumns()) > 0) && g.overwrites(row)
}

// arrivesCoarsely reports whether other requests may get the same time of arrival. A DATE asks for one row a day.
func (g *Guard) arrivesCoarsely(found gap) bool {
	if found.arrivalAt < 0 {
		return false
	}
	c := &g.key.table.Columns[found.arrivalAt]
	scale := c.Type.Scale
	if found.arrivalAt != g.key.timeAt {
		scale = min(scale, c.Default.Scale)
	}
	return c.Type.Kind == value.DateTime && scale < value.MaxDateTimeScale
}

// Pair is a converted row, and the row that it would overwrite.
type Pair struct {
	// Old is nil if the key is free, or was not looked up.
	New, Old       *block.Block
	NewRow, OldRow int
}

func (p Pair) differs(at int) bool {
	a, b := p.Old.Col(at), p.New.Col(at)
	return a.IsNull(p.OldRow) != b.IsNull(p.NewRow) || !bytes.Equal(a.Raw(p.OldRow), b.Raw(p.NewRow))
}

// changes is like differs, but only if both rows have a value.
func (p Pair) changes(at int) bool {
	return !p.Old.Col(at).IsNull(p.OldRow) && !p.New.Col(at).IsNull(p.NewRow) && p.differs(at)
}

// Check gives the reason to filter a row, or "".
func (g *Guard) Check(row *Row, p Pair) (reason string) {
	found := g.gapOf(row)
	switch {
	case p.Old != nil && g.doubts(row, found):
		reason = g.compare(row, found, p)
	case !g.overwrites(row): // a total does not show which times it has merged
		reason = g.key.refusesNullTime(found)
	}
	if k := g.key; reason == "" && found.kind == timeGap && k.Warning == "" {
		k.Warning = fmt.Sprintf("some rows have no value for the key column %s, so rows of different times count as one: %s", k.table.Columns[found.column].Name, k.timeCure(found.column))
	}
	if reason != "" || found.arrivalAt < 0 || !g.overwrites(row) {
		return reason
	}
	key := string(p.New.AppendKey(nil, g.key.Columns, p.NewRow))
	if g.arrivals[key] {
		return g.timeReason(found.arrivalAt)
	}
	g.arrivals[key] = true
	return ""
}

func (g *Guard) timeReason(at int) string {
	return g.key.gapReason(at, "so it would overwrite a different row", g.key.timeCure(at))
}

// compare gives the reason why the rows of a pair are not two versions of one row, or "".
func (g *Guard) compare(row *Row, found gap, p Pair) (reason string) {
	k := g.key
	switch {
	case found.kind == timeGap && g.anyDifference(p) != "":
		return g.timeReason(found.column)
	case g.arrivesCoarsely(found) && !g.totals && g.anyDifference(p) != "":
		return g.timeReason(found.arrivalAt)
	}
	if name := g.foreignDifference(row, found, p); name != "" {
		cure := "send one, or put what tells the rows apart into the key"
		if k.documents {
			cure = "give the field and the column the same name, or send the field as null if that is meant"
		} else if g.series != nil && found.kind != defaultGap {
			cure += ". If they are one series, give the key column a DEFAULT"
		}
		return k.gapReason(found.column, fmt.Sprintf("and would overwrite a row whose %.64s is different", name), cure)
	}
	if g.timeAt < 0 || p.differs(g.timeAt) || k.timeAt < 0 && g.roundsTime(row) {
		return "" // a table of last values, whose tags may change over time
	}
	for _, at := range g.tags {
		if p.differs(at) && (g.sameTime(p) || g.timeAt == k.timeAt && g.isForeignTag(at)) {
			name := k.table.Columns[at].Name
			if g.series == nil {
				return otherSeries(name, "use a DUPLICATE KEY table")
			}
			return otherSeries(name, k.tagCure(name, true))
		}
	}
	return ""
}

// roundsTime reports whether the table drops digits of a row's time, so that two times may look the same.
func (g *Guard) roundsTime(row *Row) bool {
	return row.Nanos != 0 || value.RoundDateTime(row.Micros, g.key.table.Columns[g.timeAt].Type.Scale) != row.Micros
}

// sameTime reports whether the rows have the same time, and not merely the same day.
func (g *Guard) sameTime(p Pair) bool {
	return g.timeAt >= 0 && !p.differs(g.timeAt) && g.key.table.Columns[g.timeAt].Type.Kind != value.Date
}

// anyDifference names a column whose stored value the new row would destroy. A repeated request has none.
func (g *Guard) anyDifference(p Pair) string {
	for at, c := range g.key.table.Visible() {
		generated := c.AutoIncrement || hasDefault(&c) && c.Default.Kind != meta.DefaultLiteral
		if at == g.timeAt {
			generated = g.untimed
		}
		erased := c.Aggregation != value.ReplaceIfNotNull && p.New.Col(at).IsNull(p.NewRow) && p.differs(at)
		if !generated && !accumulates(c) && (erased || p.changes(at)) {
			return c.Name
		}
	}
	return ""
}

// foreignDifference names a tag or field that the table was not made for, and that tells the rows apart in place of
// the missing part of their key.
func (g *Guard) foreignDifference(row *Row, found gap, p Pair) string {
	if found.kind == noGap {
		return ""
	}
	columns := g.key.table.Columns
	for _, at := range g.tags {
		if p.differs(at) && g.isForeignTag(at) {
			return columns[at].Name
		}
	}
	for _, alias := range g.keyAliases() {
		if p.differs(alias.field) && g.binding.presence(g.batch.Values(row), alias.key) == Absent {
			return columns[alias.field].Name
		}
	}
	switch {
	case found.kind == defaultGap:
	case g.documents != nil:
		return g.documentDifference(p)
	case g.series != nil:
		return g.fieldDifference(row, found, p)
	case !g.table.Layout.Series: // log records and spans have no versions
		return g.anyDifference(p)
	}
	return ""
}

func (g *Guard) documentDifference(p Pair) string {
	replacesRows := g.key.table.Keys == meta.UniqueKeys
	for _, name := range []string{IDColumn, "message"} {
		if at := g.key.table.ColumnByName(name); slices.Contains(g.addedColumns(), at) && (p.changes(at) || replacesRows && p.differs(at)) {
			return name
		}
	}
	if at := g.key.table.ColumnByName("doc"); at >= 0 && p.changes(at) {
		return g.documents.OtherField(p.Old.Col(at).Raw(p.OldRow), p.New.Col(at).Raw(p.NewRow))
	}
	return ""
}

// fieldDifference lets added fields change over time once some series has sent the missing tag. Until then, any of
// those fields may be the key column under another name.
func (g *Guard) fieldDifference(row *Row, found gap, p Pair) string {
	simultaneous := g.sameTime(p) && (g.key.timeAt >= 0 || !g.roundsTime(row))
	for _, at := range g.addedColumns() {
		if p.changes(at) && (simultaneous || found.kind == valueGap) {
			return g.key.table.Columns[at].Name
		}
	}
	return ""
}

// keyAlias is the column of an added field, and the key column whose name it has in another spelling.
type keyAlias struct{ field, key int }

// keyAliases is empty for all protocols but Influx.
func (g *Guard) keyAliases() []keyAlias {
	if g.aliases != nil || g.series == nil {
		return g.aliases
	}
	g.aliases = []keyAlias{}
	var keyName, fieldName [64]byte
	letters := func(dst []byte, at int) []byte { return AppendLetters(dst, []byte(g.key.table.Columns[at].Name)) }
	for _, key := range g.key.Columns {
		for _, field := range g.addedColumns() {
			if SameStem(letters(keyName[:0], key), letters(fieldName[:0], field)) {
				g.aliases = append(g.aliases, keyAlias{field, key})
			}
		}
	}
	return g.aliases
}

func (g *Guard) isForeignTag(at int) bool {
	return g.series == nil || slices.Contains(g.addedColumns(), at)
}

// addedColumns lists the tags and fields that the table was not made for: those that came after its creation, and
// look as a direct write adds them. Column ids rise, and a UNIQUE KEY table is created with the delete sign last. An
// AGGREGATE KEY table has no such mark, so after any schema change the columns that follow the time count, except DOUBLEs.
func (g *Guard) addedColumns() []int {
	if g.added != nil {
		return g.added
	}
	g.added = []int{}
	t, last := g.key.table, g.key.table.ColumnByName(meta.DeleteSignColumn)
	if t.Keys == meta.AggregateKeys && len(t.SchemaChanges) > 0 {
		last = g.timeAt
	}
	for at, c := range t.Visible() {
		if last < 0 || c.UniqueID <= t.Columns[last].UniqueID || c.Key || c.Default != nil || !isAddedType(c.Type) {
			continue
		}
		if t.Keys == meta.UniqueKeys || c.Aggregation == value.ReplaceIfNotNull && c.Type.Kind != value.Double {
			g.added = append(g.added, at)
		}
	}
	return g.added
}

// isAddedType reports whether a new tag or field may get a column of the type.
func isAddedType(t value.Type) bool {
	return slices.Contains([]value.Kind{value.String, value.Double, value.BigInt, value.Boolean}, t.Kind) || t.Kind == value.Decimal && t.Scale == 0
}

func accumulates(c meta.Column) bool {
	return c.Aggregation != value.NoAggregation && !c.Aggregation.Replaces()
}

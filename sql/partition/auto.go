package partition

import (
	"fmt"
	"hash/crc32"
	"slices"
	"strconv"
	"time"
	"unicode"

	"dorisgo/block"
	"dorisgo/doriserr"
	"dorisgo/meta"
	"dorisgo/value"
)

// MaxAtOnce bounds the partitions that one statement, or one block of a load, makes.
const MaxAtOnce = 4096

// Needed are the partitions, without tablets, that t lacks for the rows of a transaction
// of an epoch. Unless the table makes them automatically, the error is DataQuality.
func Needed(t *meta.Table, epoch uint64, b *block.Block) (parts []*meta.Partition, _ error) {
	l := NewLocator(t, epoch)
	if l.inOnePeriod(b) {
		return nil, nil
	}
	for row := range b.Rows() {
		switch {
		case l.Find(b, row) != nil:
			continue
		case !t.Partitioning.Auto, l.closed():
			return nil, doriserr.New(doriserr.DataQuality, "%s", l.Reason(b, row))
		case len(parts) == MaxAtOnce:
			return nil, doriserr.New(doriserr.DataQuality, "the load needs more than %d new partitions of table %s: check its partition columns", MaxAtOnce, t.Name)
		case len(parts) == 0:
			l.live = slices.Clone(l.live)
		}
		p, err := l.partitionFor(b, row)
		if err != nil {
			return nil, err
		}
		p.Name = freeName(l.live, p.Name)
		i, _ := slices.BinarySearchFunc(l.live, p, meta.ByBounds)
		l.live, parts = slices.Insert(l.live, i, p), append(parts, p)
	}
	return parts, nil
}

// inOnePeriod reports whether one range of times has the earliest and the latest row, as it does for most loads.
func (l *Locator) inOnePeriod(b *block.Block) bool {
	if b.Rows() <= 2 || l.table.Partitioning.Kind != meta.ByRange || len(l.Columns) != 1 || b.Col(l.Columns[0]).Type().Kind != value.DateTime {
		return false
	}
	c, first, last := b.Col(l.Columns[0]), 0, 0
	least, most := c.Int64(0), c.Int64(0)
	for row := range b.Rows() {
		switch v := c.Int64(row); {
		case c.IsNull(row):
			return false
		case v < least:
			first, least = row, v
		case v > most:
			last, most = row, v
		}
	}
	p := l.Find(b, first)
	return p != nil && p == l.Find(b, last)
}

// partitionFor defines the partition of the row for which Find has just found none.
func (l *Locator) partitionFor(b *block.Block, row int) (*meta.Partition, error) {
	if l.table.Partitioning.Kind == meta.ByList {
		values := make([]Literal, len(l.Columns))
		for i, at := range l.Columns {
			values[i] = literalAt(b.Col(at), row)
		}
		return listOf(l.table, values)
	}
	c := calendar{unit: l.table.Partitioning.Unit}
	at := timeAt(b.Col(l.Columns[0]), row)
	start := c.start(wall(l.table, at))
	for !at.Before(instantOf(c.add(start, 1), Zone(l.table))) { // the clocks went back into a period that had ended
		start = c.add(start, 1)
	}
	bounds, err := between(l.table, start, c.add(start, 1))
	// Partitions that were made by hand may have parts of the period.
	i := l.above()
	if i > 0 && l.live[i-1].Upper.Key > bounds.Lower.Key {
		bounds.Lower = l.live[i-1].Upper
	}
	if i < len(l.live) && l.live[i].Lower.Key < bounds.Upper.Key {
		bounds.Upper = l.live[i].Lower
	}
	return &meta.Partition{Name: start.Format("p20060102150405"), Bounds: bounds}, err
}

// listOf is the partition of one value, named as Doris does.
func listOf(t *meta.Table, values []Literal) (*meta.Partition, error) {
	const longestName, longestKey = 50, 1024
	tuple, err := Parse(t, values...)
	if len(tuple.Key) > longestKey {
		return nil, doriserr.New(doriserr.DataQuality, "the value of an automatic partition of table %s takes more than %d bytes", t.Name, longestKey)
	}
	name := "p"
	for _, v := range values {
		if v.Null {
			name += "X"
			continue
		}
		for _, r := range v.Text {
			if r < unicode.MaxASCII && (unicode.IsLetter(r) || unicode.IsDigit(r)) {
				name += string(r)
			} else {
				name += strconv.FormatInt(int64(r), 16)
			}
		}
		name += strconv.Itoa(len([]rune(v.Text)))
	}
	if len(name) > longestName {
		name = fmt.Sprintf("%.40s_%08x", name, crc32.ChecksumIEEE([]byte(tuple.Key)))
	}
	return &meta.Partition{Name: name, Bounds: meta.Bounds{Values: []meta.Tuple{tuple}}}, err
}

func freeName(parts []*meta.Partition, wanted string) string {
	t, name := &meta.Table{Partitions: parts}, wanted
	for n := len(parts); t.PartitionByName(name) != nil; n++ {
		name = wanted + "_" + strconv.Itoa(n)
	}
	return name
}

func timeAt(c *block.Column, row int) time.Time {
	if c.Type().Kind == value.Date {
		return time.Unix(c.Int64(row)*24*3600, 0).UTC()
	}
	return time.UnixMicro(c.Int64(row)).UTC()
}

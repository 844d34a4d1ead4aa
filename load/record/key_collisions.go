package record

import (
	"bytes"
	"encoding/binary"
	"fmt"
	"hash/maphash"
	"math"
	"slices"
	"strconv"
	"strings"
	"sync"
	"time"

	"dorisgo/block"
	"dorisgo/meta"
	"dorisgo/value"
)

// A key column may store two times as one: it drops digits, or the time zone repeats an hour. The
// stored row does not say which of them it had, and most senders never send both. So a node
// remembers what its recent keys were made from, refuses the collisions that it sees, and warns of
// those that it could miss.
//
// In a repeated hour, all senders send both. There the key of a point must be new to the table, or
// remembered with the same instant. A table that can never be asked stores only the first of the two hours.

// RecentKeys takes 4 MB. A key stays until bucketKeys others have come to its bucket, which has
// happened to one in a hundred after 50,000 keys.
const (
	keyShards    = 64
	shardBuckets = 1024
	bucketKeys   = 4
)

var keySeed = maphash.MakeSeed()

// RecentKeys maps hashes of stored keys to their exact values. Its zero value is empty, and it
// is safe for concurrent use.
type RecentKeys struct{ shards [keyShards]keyShard }

type keyShard struct {
	mu      sync.Mutex
	buckets *[shardBuckets]keyBucket
}

// keyBucket has its newest key first. It is one line of the processor's cache; a map would miss several for each row.
type keyBucket [bucketKeys]struct {
	key   uint64
	exact int64
}

func (r *RecentKeys) lock(key uint64) (*sync.Mutex, *keyBucket) {
	s := &r.shards[key%keyShards]
	s.mu.Lock()
	if s.buckets == nil {
		s.buckets = new([shardBuckets]keyBucket)
	}
	return &s.mu, &s.buckets[key/keyShards%shardBuckets]
}

// add returns the exact value that a key has from now on.
func (r *RecentKeys) add(key uint64, exact int64) (first int64, isNew bool) {
	mu, b := r.lock(key)
	defer mu.Unlock()
	for i := range b {
		if b[i].key == key {
			return b[i].exact, false
		}
	}
	copy(b[1:], b[:])
	b[0].key, b[0].exact = key, exact
	return exact, true
}

func (r *RecentKeys) remove(key uint64) {
	mu, b := r.lock(key)
	defer mu.Unlock()
	for i := range b {
		if b[i].key == key {
			b[i].key = 0
		}
	}
}

// Collisions checks the rows of one load against the recent keys.
type Collisions struct {
	// Warning is set once the key has dropped digits of a row.
	Warning string

	key *Key
	// merges says that the table decides what becomes of the rows of one period. Only the two repeated hours collide then.
	merges bool
	recent *RecentKeys
	added  []uint64
	// clock is nil unless the key has the local time, in a zone other than UTC.
	clock *value.Clock
}

// Collisions is nil if the key stores no two values as one.
func (k *Key) Collisions(recent *RecentKeys, zone *time.Location) *Collisions {
	picks := func(c meta.Column) bool { return c.Aggregation == value.Min || c.Aggregation == value.Max }
	if k.inexact == nil && (k.Replaces || k.timeAt < 0 || !slices.ContainsFunc(k.table.Columns, picks)) {
		return nil
	}
	c := &Collisions{key: k, recent: recent, merges: k.table.Sequence() != "" || slices.ContainsFunc(k.table.Columns, accumulates)}
	if k.timeAt >= 0 && !value.IsUTC(zone) {
		if t := k.table.Columns[k.timeAt].Type; t.Kind == value.DateTime && !t.IsInstant() {
			c.clock = &value.Clock{Zone: zone}
		}
	}
	if k.inexact == nil && c.clock == nil {
		return nil
	}
	return c
}

const keepInstants = "copy the rows to a table whose time is a DATETIME(6) WITH LOCAL TIME ZONE"

func (c *Collisions) repeats(row *Row) (twice, second bool) {
	if c.clock == nil {
		return false, false
	}
	return c.clock.Repeats(row.Micros)
}

// InRepeatedHour reports whether a row is best checked by CheckAgainst.
func (c *Collisions) InRepeatedHour(row *Row) bool {
	twice, _ := c.repeats(row)
	return twice
}

// Check gives the reason to filter a row, or "". Its fields were converted to row n of b.
func (c *Collisions) Check(row *Row, fields [][]byte, b *block.Block, n int) (reason string) {
	twice, second := c.repeats(row)
	if twice {
		c.Warning = "the time zone repeats the hour of some rows, so a row may overwrite one of the other hour: " + keepInstants
	}
	return c.CheckAgainst(second, row, fields, b, n)
}

// CheckAgainst is Check for a caller that knows whether the table has the row's key.
func (c *Collisions) CheckAgainst(taken bool, row *Row, fields [][]byte, b *block.Block, n int) (reason string) {
	k := c.key
	var room [128]byte
	if k.GetsNewID(b, n) {
		return ""
	}
	stored := k.appendStored(room[:0], b, n)
	const mixer = 0x2545f4914f6cdd1d
	exact, blamed, hasBlame := int64(0), k.timeAt, false
	for _, at := range k.inexact {
		v, dropped := k.exactValue(at, row, fields[at])
		if k.table.Columns[at].Type.Kind != value.Date { // a DATE asks for one row a day
			exact = exact*mixer + v
			if dropped || !hasBlame {
				blamed, hasBlame = at, true
			}
		}
		if dropped && c.Warning == "" {
			c.Warning = fmt.Sprintf("key column %s drops digits that the rows have, so a row may overwrite a different one: %s", k.table.Columns[at].Name, k.cure(at))
		}
	}
	if c.merges {
		if !c.InRepeatedHour(row) {
			return ""
		}
		exact = c.clock.Offset(row.Micros)
	}
	hash := maphash.Bytes(keySeed, stored)
	first, isNew := c.recent.add(hash, exact)
	if isNew && taken && c.InRepeatedHour(row) {
		c.recent.remove(hash)
		return c.otherHour()
	}
	if isNew {
		c.added = append(c.added, hash)
	}
	if first == exact {
		return ""
	}
	if c.merges {
		return c.otherHour()
	}
	column, cure := &k.table.Columns[blamed], k.cure(blamed)
	if len(k.inexact) == 1 && column.Type.Kind == value.DateTime && time.Duration(first-exact).Abs() > time.Minute {
		cure = keepInstants
	}
	return fmt.Sprintf("column_name[%s], the row would overwrite an earlier one whose %[1]s is different, because %s stores both as one: %s",
		column.Name, strings.ToUpper(column.Type.String()), cure)
}

// appendStored appends what identifies the key of row n of b among the recent keys.
func (k *Key) appendStored(dst []byte, b *block.Block, n int) []byte {
	dst = binary.AppendUvarint(binary.AppendVarint(dst, k.table.ID), k.table.Epoch) // a TRUNCATE frees all keys
	for _, at := range k.Columns {
		if c := b.Col(at); c.IsNull(n) {
			dst = append(dst, 0)
		} else {
			dst = append(binary.AppendUvarint(dst, uint64(len(c.Raw(n))+1)), c.Raw(n)...)
		}
	}
	return dst
}

func (c *Collisions) otherHour() (reason string) {
	return fmt.Sprintf("column_name[%s], the time zone repeats this hour, so the row could overwrite one of the other hour: %s", c.key.table.Columns[c.key.timeAt].Name, keepInstants)
}

// Undo forgets the keys of a load that has failed. Its retry may have other times of arrival.
func (c *Collisions) Undo() {
	for _, hash := range c.added {
		c.recent.remove(hash)
	}
}

// exactValue is a time in nanoseconds, or the bits of a number. It reports whether its column drops some of its digits.
func (k *Key) exactValue(at int, row *Row, field []byte) (exact int64, dropped bool) {
	t := &k.table.Columns[at].Type
	if t.Kind == value.Decimal {
		x, _ := strconv.ParseFloat(string(field), 64) // 0 for a default
		return int64(math.Float64bits(x)), rounds(field, *t)
	}
	micros, nanos := row.Micros, row.Nanos
	if at != k.timeAt || k.documents { // a document may have a local time instead
		micros, _ = value.ParseDateTime(field, value.MaxDateTimeScale, time.UTC) // 0 for a default
	}
	if at != k.timeAt {
		nanos = NanosOf(field)
	}
	switch t.Kind {
	case value.Date:
		dropped = micros%(24*time.Hour).Microseconds() != 0
	case value.DateTime:
		dropped = t.Scale < value.MaxDateTimeScale && value.RoundDateTime(micros, t.Scale) != micros
	}
	return micros*1000 + int64(nanos), dropped || nanos != 0 && (at != k.timeAt || k.nanosAt < 0)
}

// cure says how to make a key column keep more digits.
func (k *Key) cure(at int) string {
	const orRound = ", or have the sender round its values"
	switch t := &k.table.Columns[at].Type; {
	case t.Kind == value.Decimal:
		return "give the column a larger scale" + orRound
	case !t.IsVar() && t.Scale < value.MaxDateTimeScale:
		return "make the column a DATETIME(6)" + orRound
	case at != k.timeAt || k.nanosAt >= 0:
		return "make the column a VARCHAR" + orRound
	}
	return "run ALTER TABLE `" + k.table.Name + "` ADD COLUMN " + nanosColumn + " SMALLINT KEY DEFAULT '0'" + orRound
}

// NanosOf is the number that the 7th to 9th digits of a time's fraction make.
func NanosOf(text []byte) (nanos uint16) {
	_, fraction, _ := bytes.Cut(text, []byte("."))
	for i, weight := range [...]uint16{6: 100, 10, 1} {
		if i == len(fraction) || fraction[i]-'0' > 9 {
			break
		}
		nanos += weight * uint16(fraction[i]-'0')
	}
	return nanos
}

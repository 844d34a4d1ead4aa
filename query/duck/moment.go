package duck

import (
	"fmt"
	"strconv"
	"time"

	"github.com/duckdb/duckdb-go/v2/mapping"

	"dorisgo/value"
)

// moment(text, zone) is the TIMESTAMP that a text means by the rules of package value, NULL for
// one that means none. DuckDB's own casts know other spellings and no zones. The zone, to which
// texts with a zone of their own are converted, is a name, or seconds east of UTC, and the same in all rows.
func parseMoment(c call) {
	zone := c.clock().Zone
	c.parseEach(func(text []byte, scale uint8) (int64, error) { return value.ParseDateTime(text, scale, zone) })
}

// parse_instant(text, zone) is moment for an instant.
func parseInstant(c call) {
	clock := c.clock()
	c.parseEach(clock.Parse)
}

func (c call) parseEach(parse func(text []byte, scale uint8) (int64, error)) {
	doubted := false
	c.eachWord(func(text []byte) (int64, bool) {
		v, err := parse(text, value.MaxDateTimeScale)
		if err == nil && !doubted && value.MayBeginWithDay(text) {
			doubted = true
			c.caller().shortYear.CompareAndSwap(nil, new(string(text)))
		}
		return v, err == nil
	})
}

// sharedArgument is the second argument of the first row, if there is a row.
func (c call) sharedArgument() (string, bool) {
	if c.rows == 0 {
		return "", false
	}
	return string(bytesAt(mapping.VectorGetData(mapping.DataChunkGetVector(c.input, 1)), 0)), true
}

// byWord is byText for eachWord.
func byWord(read func(text []byte) (word int64, ok bool)) func(call) {
	return func(c call) { c.eachWord(read) }
}

// eachWord calls read for the first arguments that are not NULL. The result has values of 8 bytes.
func (c call) eachWord(read func(text []byte) (word int64, ok bool)) {
	texts, out := c.arg(0), writable(c.output)
	for i := range c.rows {
		if !texts.null(i) {
			if v, ok := read(bytesAt(texts.data, i)); ok {
				*at[int64](out.data, i) = v
				continue
			}
		}
		out.setNull(i)
	}
}

func location(zone string) (*time.Location, error) {
	if seconds, err := strconv.Atoi(zone); err == nil {
		return time.FixedZone("", seconds), nil
	}
	loc, err := value.ParseZone(zone)
	if err != nil {
		return nil, fmt.Errorf("time zone %s: %w", zone, err)
	}
	return loc, nil
}

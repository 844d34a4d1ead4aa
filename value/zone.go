package value

import (
	_ "embed"
	"errors"
	"fmt"
	"os"
	"strings"
	"sync"
	"time"
	_ "time/tzdata" // images may have no zone files
)

// maxOffset is how far from UTC an offset may be, in seconds.
const maxOffset = 14 * 3600

// SystemZone is the name of the process's time zone.
var SystemZone = sync.OnceValue(func() string {
	name := time.Local.String()
	if name == "Local" {
		if target, err := os.Readlink("/etc/localtime"); err == nil {
			if _, zone, ok := strings.Cut(target, "zoneinfo/"); ok {
				name = zone
			}
		}
	}
	if _, err := time.LoadLocation(name); err != nil || name == "Local" || name == "" {
		return "Etc/UTC"
	}
	return name
})

// ParseZone reads a time zone, in any case and with blanks around:
//
//	an offset   +08:00, +8:00, +0800 or +8, also behind UTC or GMT, or 8:00
//	UTC         also GMT, Z and Zulu
//	a name      of the zone database; CST and PRC are China's, as in Doris
//	SYSTEM      the zone of this process
//
// The result's String is the zone's one spelling, such as +08:00 or Asia/Shanghai. Store and
// send that, for earlier releases read no other.
func ParseZone(s string) (*time.Location, error) {
	b := trimBlanks([]byte(s))
	if equalFold(b, "system") {
		s = SystemZone()
		b = []byte(s)
	}
	if digitRun(b) > 0 && strings.Contains(s, ":") {
		b = append([]byte{'+'}, b...)
	}
	if loc, offset, ok := scanZone(b); loc != nil {
		return loc, nil
	} else if ok && strings.Count(s, ":") < 2 {
		return offsetZone(offset), nil
	}
	if len(b) > 0 && isSign(b[0]) {
		return nil, errors.New("expected an offset from -14:00 to +14:00, or a zone's name")
	}
	// The machine may know zones that are newer than zones.txt.
	if loc, err := time.LoadLocation(s); err == nil && s != "Local" && s != "" {
		return loc, nil
	}
	return nil, errors.New("no such zone")
}

// scanZone reads all of b as a zone: one with a name, or else seconds east of UTC.
func scanZone(b []byte) (loc *time.Location, offset int, ok bool) {
	c := cursor{b: b}
	switch {
	case equalFold(b, "z"), equalFold(b, "utc"), equalFold(b, "gmt"), equalFold(b, "zulu"):
		return time.UTC, 0, true
	case len(b) > 3 && isSign(b[3]) && (equalFold(b[:3], "utc") || equalFold(b[:3], "gmt")):
		c.b = b[3:]
	case len(b) > 0 && isLetter(b[0]):
		loc = namedZone(b)
		return loc, 0, loc != nil
	}
	offset, ok = c.offset()
	return nil, offset, ok && len(c.b) == 0
}

// offset reads a sign and H, HH, HMM, HHMM, H:M or H:M:S.
func (c *cursor) offset() (seconds int, ok bool) {
	neg := c.skip('-')
	if !neg && !c.skip('+') {
		return 0, false
	}
	var h, m, s int
	if n := digitRun(c.b); n == 3 || n == 4 {
		h, m = c.take(n-2), c.take(2)
	} else if !c.short(&h) || c.skip(':') && (!c.short(&m) || c.skip(':') && !c.short(&s)) {
		return 0, false
	}
	seconds = h*3600 + m*60 + s
	ok = m < 60 && s < 60 && seconds <= maxOffset
	if neg {
		seconds = -seconds
	}
	return seconds, ok
}

// offsetZones keeps the zones of offsets by their seconds: pools set theirs at each checkout.
var offsetZones sync.Map

func offsetZone(seconds int) *time.Location {
	loc, ok := offsetZones.Load(seconds)
	if !ok {
		sign, minutes := '+', seconds/60
		if seconds < 0 {
			sign, minutes = '-', -minutes
		}
		loc, _ = offsetZones.LoadOrStore(seconds, time.FixedZone(fmt.Sprintf("%c%02d:%02d", sign, minutes/60, minutes%60), seconds))
	}
	return loc.(*time.Location)
}

// zoneNames are the names in Go's lib/time/zoneinfo.zip. Package time cannot list them, and
// finds a name only in its right case.
//
//go:embed zones.txt
var zoneNames string

// namedZones finds a zone by its name in lower case. Each is read when it is first asked for.
var namedZones = sync.OnceValue(func() map[string]func() (*time.Location, error) {
	zones := map[string]func() (*time.Location, error){}
	for name := range strings.FieldsSeq(zoneNames) {
		zones[strings.ToLower(name)] = sync.OnceValues(func() (*time.Location, error) { return time.LoadLocation(name) })
	}
	zones["cst"], zones["prc"] = zones["asia/shanghai"], zones["asia/shanghai"]
	return zones
})

// namedZone is nil for an unknown name. That costs no access to the disk, since a load may
// have one in every row.
func namedZone(name []byte) *time.Location {
	var buf [40]byte
	if len(name) > len(buf) {
		return nil
	}
	for i, c := range name {
		if buf[i] = c; isLetter(c) {
			buf[i] |= 0x20
		}
	}
	load := namedZones()[string(buf[:len(name)])]
	if load == nil {
		return nil
	}
	loc, _ := load() // nil if the machine's files are damaged
	return loc
}

// offsetAt is a zone's seconds east of UTC at an instant.
func offsetAt(loc *time.Location, unix int64) int64 {
	_, east := time.Unix(unix, 0).In(loc).Zone()
	return int64(east)
}

// instantOf is the instant at which a zone's clocks show a time. One that they skip or show
// twice counts by the offset before the change, which time.Date does not promise.
func instantOf(wall int64, loc *time.Location) int64 {
	before := offsetAt(loc, wall-86400)
	if after := offsetAt(loc, wall-before); offsetAt(loc, wall-after) == after {
		return wall - after
	}
	return wall - before
}

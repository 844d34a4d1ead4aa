package partition

import (
	"fmt"
	"strings"
	"time"

	"dorisgo/meta"
	"dorisgo/value"
)

// Split is a partition of instants in which a period of another zone begins. A client in that zone who
// selects one such period gets only the rows on one side. At is From if the partition is a whole period there
// too, but another one, as an hour is in most zones. All times are microseconds since 1970.
type Split struct {
	Name         string
	From, At, To int64
}

// Splits lists in order where a zone's periods begin within the named partitions, or within all without names.
func Splits(t *meta.Table, names []string, zone *time.Location) (splits []Split) {
	if t.Partitioning.Kind != meta.ByRange || !firstType(t).IsInstant() {
		return nil
	}
	parts, _ := t.Named(names) // the load reports an unknown name
	own, other := value.Clock{Zone: Zone(t)}, value.Clock{Zone: zone}
	for _, p := range parts {
		from, to := boundInstant(p.Lower), boundInstant(p.Upper)
		for _, bound := range []int64{from, to} {
			if bound <= value.MinDateTime || bound > value.MaxDateTime || from == to {
				continue
			}
			local := own.Local(bound)
			if bound == to { // the clocks may jump ahead at the end, even by a day
				local = min(local, own.Local(bound-1)+1)
			}
			shift := other.Instant(local) - bound
			at := bound + shift%(to-from)
			// A statement that names such a partition and selects its local times finds none of its rows.
			mistaken := bound == from && at == from && shift != 0 && len(names) > 0 && firstType(t).HasLocalZone()
			if mistaken || from < at && at < to {
				splits = append(splits, Split{p.Name, from, at, to})
			}
		}
	}
	return splits
}

func boundInstant(bound meta.Tuple) int64 {
	if len(bound.Literals) == 0 {
		return value.MinDateTime
	}
	at, err := new(value.Clock).Parse([]byte(strings.Trim(bound.Literals[0], `"`)), value.MaxDateTimeScale)
	if err != nil {
		return value.MaxDateTime + 1 // MAXVALUE
	}
	return at
}

// ZoneWarning tells a client whose periods have Splits which zone the partitions follow.
func ZoneWarning(t *meta.Table, zone *time.Location) string {
	return fmt.Sprintf("the partitions of table %s are periods of %s, not of time zone %s", t.Name, Zone(t), zone)
}

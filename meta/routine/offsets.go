package routine

import (
	"cmp"
	"slices"
	"strconv"
	"strings"
	"time"
)

// DefaultOffsets is the key for where a job begins in the partitions that have no offset of their own.
const DefaultOffsets = ClientPrefix + "kafka_default_offsets"

// MostPartitions bounds a topic. Each commit copies the job's cursors.
const MostPartitions = 10_000

// Place is where a job begins in a partition.
type Place struct {
	Kind PlaceKind
	// N is an offset, or a time in Unix milliseconds.
	N int64
}

// PlaceKind says how a Place is given.
type PlaceKind uint8

// The kinds of places.
const (
	AtEnd PlaceKind = iota
	AtBeginning
	AtOffset
	AtTime
)

// Start is where a statement has a job begin.
type Start struct {
	// Partitions are those that it names. Places has one for each, or is nil if all take Default.
	Partitions []int32
	Places     []Place
	Default    Place
}

// ParseStart reads the offsets of a clause. zone is that of their times.
func ParseStart(g *Given, zone *time.Location) (s Start, err error) {
	text := g.Source[DefaultOffsets]
	if s.Default, err = parsePlace(cmp.Or(text, "OFFSET_END"), zone); err != nil {
		return s, err
	}
	partitions, offsets := Items(g.Partitions), Items(g.Offsets)
	switch {
	case len(partitions) > MostPartitions:
		return s, invalid("kafka_partitions has more than %d partitions", MostPartitions)
	case offsets != nil && len(offsets) != len(partitions):
		return s, invalid("Partitions number should be equals to offsets number: kafka_partitions has %d, kafka_offsets %d", len(partitions), len(offsets))
	case offsets != nil && text != "":
		return s, invalid("Only one of kafka_offsets and kafka_default_offsets can be set")
	}
	for _, p := range partitions {
		n, err := strconv.ParseUint(p, 10, 31)
		if err != nil || slices.Contains(s.Partitions, int32(n)) {
			return s, invalid("kafka_partitions must be different numbers, and has %.100q", p)
		}
		s.Partitions = append(s.Partitions, int32(n))
	}
	for _, o := range offsets {
		place, err := parsePlace(o, zone)
		if err != nil {
			return s, err
		}
		s.Places = append(s.Places, place)
	}
	return s, nil
}

func parsePlace(text string, zone *time.Location) (Place, error) {
	switch strings.ToUpper(text) {
	case "OFFSET_BEGINNING":
		return Place{Kind: AtBeginning}, nil
	case "OFFSET_END":
		return Place{Kind: AtEnd}, nil
	}
	if n, err := strconv.ParseUint(text, 10, 63); err == nil {
		return Place{AtOffset, int64(n)}, nil
	}
	if t, err := time.ParseInLocation(time.DateTime, text, zone); err == nil && t.Unix() >= 0 {
		return Place{AtTime, t.UnixMilli()}, nil
	}
	return Place{}, invalid("%.100q is not an offset: give a number, OFFSET_BEGINNING, OFFSET_END or a time such as 2026-05-22 11:00:00", text)
}

// Times are those that the brokers must look up.
func (s *Start) Times() (times []int64) {
	for _, p := range append([]Place{s.Default}, s.Places...) {
		if p.Kind == AtTime && !slices.Contains(times, p.N) {
			times = append(times, p.N)
		}
	}
	return times
}

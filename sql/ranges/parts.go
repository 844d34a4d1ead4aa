package ranges

import (
	"encoding/binary"
	"time"

	"dorisgo/value"
	"dorisgo/value/domain"
)

// month(t) = 4 holds in one range of each year. Such a condition is solved by searching the calendar: years are
// divided into months, days and hours until the condition holds in all of a period, or in none of it.

// depth is how finely the search has divided the calendar.
type depth int

const (
	inAges depth = iota // several years
	inYears
	inMonths
	inDays
	inHours
)

// Part is a function such as month(), which has one value throughout each period of some depth.
type Part struct {
	depth       depth
	least, most int
	of          func(time.Time) int
}

// Parts has them by their names in SQL.
var Parts = map[string]*Part{
	"year":       {inYears, 0, 0, time.Time.Year},
	"quarter":    {inMonths, 1, 4, func(t time.Time) int { return (int(t.Month()) + 2) / 3 }},
	"month":      {inMonths, 1, 12, func(t time.Time) int { return int(t.Month()) }},
	"day":        {inDays, 1, 31, time.Time.Day},
	"dayofmonth": {inDays, 1, 31, time.Time.Day},
	"dayofyear":  {inDays, 1, 366, time.Time.YearDay},
	"dayofweek":  {inDays, 1, 7, func(t time.Time) int { return int(t.Weekday()) + 1 }},
	"weekday":    {inDays, 0, 6, func(t time.Time) int { return (int(t.Weekday()) + 6) % 7 }},
	"hour":       {inHours, 0, 23, time.Time.Hour},
}

// Term is a multiple of a Part. The factor is not negative.
type Term struct {
	Part   *Part
	Factor int64
}

// PartSum is a sum of terms of one date, such as year(t) * 100 + month(t).
type PartSum struct {
	Terms []Term
	// Date is the type of that date, and Zone the one in which an instant is read.
	Date value.Type
	Zone *time.Location
}

// SumType is the type in which the values of a PartSum are given.
var SumType = value.Type{Kind: value.BigInt}

const (
	// MaxPeriods bounds the periods that one search looks at, and maxFound the ranges that it finds.
	MaxPeriods = 2048
	maxFound   = 256
	// A search without a bound goes through the years from 1990 to 2059.
	searchFrom, searchUntil = 7305 * day, 32872 * day
)

// calendarSearch is the state of PartSum.Solve.
type calendarSearch struct {
	PartSum
	// wanted and unwanted divide the values of the sum.
	wanted, unwanted domain.Set
	// Only the periods between from and until are divided.
	from, until int64
	periods     int
	found       [][2]int64
}

// Solve returns the values of a column for which the sum, of the date calls(column), may be among the wanted
// values. It is precise only within the ends of near, and only if those are not too far apart.
func (p PartSum) Solve(near domain.Set, calls []Call, wanted domain.Set) domain.Set {
	column, s := near.Type, calendarSearch{PartSum: p, wanted: wanted, unwanted: wanted.Complement()}
	s.from, s.until = searchFrom, searchUntil
	if n := len(near.Ranges); n > 0 && isDate(column) {
		s.from, s.until = timeOf(column, near.Ranges[0].Low, s.from), timeOf(column, near.Ranges[n-1].High, s.until-1)+1
	}
	if len(calls) > 0 || p.Date.IsInstant() { // the date may be in another zone than the column
		s.from, s.until = s.from-day, s.until+day
	}
	start := func(at, years int64) int64 {
		at = min(max(at, value.MinDateTime), value.MaxDateTime)
		return time.Date(utc(at).Year()+int(years), 1, 1, 0, 0, 0, 0, time.UTC).UnixMicro()
	}
	first, last := start(min(s.from, s.until), 0), start(s.until-1, 1)
	s.visit(value.MinDateTime, first, inAges)
	s.divide(first, last, inYears)
	s.visit(last, value.MaxDateTime+1, inAges)
	if s.periods > MaxPeriods || len(s.found) > maxFound || !isDate(column) && !isExact(column) {
		return domain.NotNull(column)
	}
	local := Call{Func: *ToDate, Operand: p.Date, Result: value.Type{Kind: value.DateTime}, Zone: p.Zone}
	calls = append([]Call{local}, calls...)
	out := make([]domain.Range, len(s.found))
	for i, f := range s.found {
		out[i] = calendarSpan(f[0], f[1]).ofColumn(column, calls)
	}
	return domain.New(column, out)
}

// calendarSpan is open where it reaches an end of the calendar.
func calendarSpan(from, until int64) (s span) {
	if from > value.MinDateTime {
		s.low = whole(from)
	}
	if until <= value.MaxDateTime {
		s.high = whole(until)
	}
	return s
}

// timeOf is the value of a bound in microseconds, or otherwise if it has none.
func timeOf(t value.Type, b domain.Bound, otherwise int64) int64 {
	switch {
	case !b.Finite():
		return otherwise
	case t.Kind == value.Date:
		days := int64(int32(binary.LittleEndian.Uint32(b.Value)))
		return days*day + int64(b.Side-domain.Below)*(day-1)
	}
	return int64(binary.LittleEndian.Uint64(b.Value))
}

// divide visits the periods of a depth that make up a longer one.
func (s *calendarSearch) divide(from, until int64, d depth) {
	for from < until && s.periods <= MaxPeriods {
		p := units[[...]string{inYears: "year", inMonths: "month", inDays: "day", inHours: "hour"}[d]]
		next := from + p.micros
		if p.months > 0 {
			next = monthStart(from, p.months)
		}
		s.visit(from, next, d)
		from = next
	}
}

func (s *calendarSearch) visit(from, until int64, d depth) {
	s.periods++
	least, most := s.extremes(from, until, d)
	switch last := len(s.found) - 1; {
	case from == until, !s.wanted.Overlaps(least, most):
	case d != inAges && d != inHours && from < s.until && until > s.from && s.unwanted.Overlaps(least, most):
		s.divide(from, until, d+1)
	case last >= 0 && s.found[last][1] == from:
		s.found[last][1] = until
	default:
		s.found = append(s.found, [2]int64{from, until})
	}
}

// extremes bound the sum within a period.
func (p PartSum) extremes(from, until int64, d depth) (_, _ []byte) {
	var least, most int64
	for _, t := range p.Terms {
		low, high := t.Part.least, t.Part.most
		if t.Part.depth <= max(d, inYears) {
			low, high = t.Part.of(utc(from)), t.Part.of(utc(until-1))
		}
		least, most = least+t.Factor*int64(low), most+t.Factor*int64(high)
	}
	return physical(SumType, value.Int128FromInt64(least)), physical(SumType, value.Int128FromInt64(most))
}

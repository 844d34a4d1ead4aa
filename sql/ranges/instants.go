package ranges

import (
	"slices"
	"time"

	"dorisgo/value"
)

// A Func is about local times. Where its operand or its result is an instant, the conversion is one more step.

// steps says which conversions a call has. One that counts elapsed time has none, and works in UTC.
func (c Call) steps() (_ Call, ofOperand, ofResult bool) {
	ofOperand, ofResult = c.Operand.IsInstant(), c.Result.IsInstant()
	if ofOperand && c.Func.elapsed || (ofOperand || ofResult) && value.IsUTC(c.Zone) {
		c.Zone = time.UTC
		return c, false, false
	}
	return c, ofOperand, ofResult
}

// invert maps a span of the call's results to one of its operand.
func (c Call) invert(s span) span {
	c, ofOperand, ofResult := c.steps()
	if ofResult {
		s = s.unclamped().inZone(c.Zone)
	}
	s = c.invertLocal(s)
	if ofOperand {
		s = s.unclamped().inUTC(c.Zone)
	}
	return s
}

// unclamped allows for conversions that stop at the ends of the calendar.
func (s span) unclamped() span {
	first, last := whole(value.MinDateTime+second), whole(value.MaxDateTime-second)
	switch {
	case s.low == nil:
	case s.low.Cmp(first) < 0:
		s.low = nil
	case s.low.Cmp(last) > 0:
		s.low = last
	}
	switch {
	case s.high == nil:
	case s.high.Cmp(last) > 0:
		s.high = nil
	case s.high.Cmp(first) < 0:
		s.high = first
	}
	return s
}

// mayElapse reports whether a difference may be elapsed time, and not that of two local times.
func (c Call) mayElapse() bool {
	return (c.Operand.IsInstant() || slices.ContainsFunc(c.Args, func(a Constant) bool { return a.Type.IsInstant() })) && !value.IsUTC(c.Zone)
}

func (c Call) band() band {
	c, ofOperand, ofResult := c.steps()
	b := c.localBand()
	if ofOperand && !b.steady {
		b.height += b.slope * spread(c.Zone)
	}
	if ofResult && !b.steady {
		b.height += spread(c.Zone)
	}
	return b
}

// changesBetween reports whether a zone's clocks are only set between periods, and by whole periods.
func changesBetween(zone *time.Location, length, origin int64) bool {
	for at := range changes(zone) {
		least, most := offsets(zone, at.UnixMicro(), at.UnixMicro())
		if least != most && ((most-least)%length != 0 || (at.UnixMicro()+least-origin)%length != 0) {
			return false
		}
	}
	return true
}

// DatesRise reports whether a zone's clocks were never set back to the day before.
func DatesRise(zone *time.Location) bool {
	for at := range changesSince(time.Time{}, zone) {
		before := at.Add(-time.Second)
		if at.Year() > 1 && before.Format(time.DateOnly) > at.Format(time.DateOnly) {
			return false
		}
	}
	return true
}

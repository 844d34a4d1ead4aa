package function

import (
	"cmp"
	"slices"
	"strings"
	"time"

	"dorisgo/sql/expr"
	"dorisgo/value"
)

// In the engine an instant is a TIMESTAMP in UTC, so it is sorted, grouped and compared as it is stored.
// Rules that need its date, its text or its digits get the local time, through Value.Local. A local
// time beside an instant becomes an instant, so that a condition keeps its column bare. In UTC, neither
// conversion leaves a trace in the SQL.

// Local is an instant as a DATETIME in its Zone. Any other value stays.
func (e Value) Local() Value {
	if !e.Type.IsInstant() {
		return e
	}
	e.Type = e.Type.Local()
	if !value.IsUTC(e.Zone) {
		e.Node = expr.SQL("local_time($1, $2)", e.Node, e.zone())
	}
	return e
}

func (e Value) zone() *expr.Node { return zoneOf(time.Unix(0, 0).In(cmp.Or(e.Zone, time.UTC))) }

func (e Value) isInstant() bool { return e.Type.IsInstant() }

// marked reads a DATETIME in UTC as an instant of the same sort as like.
func (e Value) marked(like value.Type) Value {
	e.Type.Precision = like.Precision
	return Value{Node: e.Node, Type: e.Type, Zone: e.Zone}
}

// instant converts a date in its Zone.
func (e Value) instant(like value.Type) Value {
	if e.isInstant() {
		return e
	}
	out, o := timestampOf(e).marked(like), e.Origin()
	if l := e.Node.Literal(); l != nil && (o == nil || l.Instant != "") {
		if x, ok := instantConstant(cmp.Or(l.Instant, l.Text), out.Type, e.Zone); ok {
			x.Zone = e.Zone
			return x
		}
	}
	if value.IsUTC(e.Zone) {
		return out
	}
	out = out.With(expr.SQL("instant_of($1, $2)", out.Node, e.zone()))
	if o != nil {
		return o.instantOr(out)
	}
	return out
}

func instantConstant(text string, typ value.Type, zone *time.Location) (Value, bool) {
	micros, err := (&value.Clock{Zone: zone}).Parse([]byte(text), typ.Scale)
	return dateConstant(typ, string(value.AppendDateTime(nil, micros, typ.Scale))), err == nil
}

// AnInstant is the type of instants with all fraction digits.
var AnInstant = localInstant(value.MaxDateTimeScale)

// instantOf converts any value, of which local is the date in the session's zone.
func (t *Translator) instantOf(x, local Value, like value.Type) Value {
	local.Zone = t.Now.Location()
	if x.isInstant() {
		return x
	}
	if x.Class() != TextClass || value.IsUTC(local.Zone) {
		return local.instant(like)
	}
	out := local.WithOrigin(nil).instant(like)
	if x.Literal == nil {
		out = out.With(expr.SQL("COALESCE(parse_instant($1, $2), $3)", Unquoted(x).Node, t.zone(), out.Node))
	}
	if o := x.Origin(); o != nil {
		return o.instantOr(out)
	}
	return out
}

// coerceInstants is Coerce for an instant and what can be read as a date.
func (t *Translator) coerceInstants(l, r Value) (_, _ Value, _ error) {
	a, errLeft := t.comparedDate(l)
	b, errRight := t.comparedDate(r)
	if err := cmp.Or(errLeft, errRight); err != nil {
		return l, r, err
	}
	return t.instantOf(l, a, AnInstant), t.instantOf(r, b, AnInstant), nil
}

func (t *Translator) castInstant(x Value, typ value.Type) (Value, error) {
	if text, ok := constantString(x); ok {
		if out, ok := instantConstant(cmp.Or(x.Literal.Instant, text), typ, t.Now.Location()); ok {
			t.warnOfShortYear(text)
			return out, nil
		}
		return NullOf(typ), nil
	}
	if x.Class() == DateClass {
		x = t.Stored(x)
	}
	local, err := t.castTemporal(x, AnInstant.Local())
	if err != nil {
		return local, err
	}
	return temporalAs(t.instantOf(x, local, typ).marked(datetimeType), typ), nil
}

// instantText is AsText for an instant.
func instantText(x Value) *expr.Node {
	local := x.Local()
	if !x.Type.ShowsOffset() {
		return AsText(local)
	}
	return expr.SQL("($1 || $2)", AsText(local), offsetText(local, x))
}

// offsetText is how far a local time is east of its instant, as in +08:00.
func offsetText(local, instant Value) *expr.Node {
	return expr.SQL("replace(regexp_replace('+' || CAST($1 - $2 AS VARCHAR), ':00$', ''), '+-', '-')", local.Node, instant.Node)
}

// adds makes a function add elapsed time to an instant, which is its first argument.
func (f entry) adds() entry {
	return takes(f.min, f.max, func(t *Translator, a []Value) (Value, error) {
		if !a[0].isInstant() {
			return f.build(t, a)
		}
		x, err := f.build(t, []Value{a[0].marked(datetimeType), a[1]})
		return x.marked(a[0].Type), err
	}).ofInstants(1, byElapsed)
}

// subtracts makes a function of two dates count the elapsed time, if one is an instant.
func (f entry) subtracts() entry {
	return takes(f.min, f.max, func(t *Translator, a []Value) (Value, error) { return f.build(t, t.inUTC(a...)) }).ofInstants(2, byElapsed)
}

// inUTC gives dates as DATETIMEs in UTC, if one of them is an instant. But as in MySQL, a DATETIME WITH
// LOCAL TIME ZONE is a local time beside another: programs count hours from a date to make their buckets.
func (t *Translator) inUTC(dates ...Value) []Value {
	if !slices.ContainsFunc(dates, Value.isInstant) || slices.ContainsFunc(dates, func(x Value) bool { return x.Class() == TimeClass || SpellsTime(x) }) {
		return dates
	}
	isLocal := func(x Value) bool { return !x.isInstant() }
	if slices.ContainsFunc(dates, isLocal) && slices.ContainsFunc(dates, func(x Value) bool { return x.Type.HasLocalZone() }) {
		return dates
	}
	out := make([]Value, len(dates))
	for i, x := range dates {
		out[i] = t.instantOf(x, t.temporal(x), AnInstant).marked(datetimeType)
	}
	return out
}

// shiftInstant is addInterval for an instant. Hours are elapsed time, but days keep the time of day.
func (t *Translator) shiftInstant(d, n Value, unit string, sub bool) (Value, error) {
	if !intervalFuncs[unit].days {
		x, err := t.addInterval(d.marked(datetimeType), n, unit, sub)
		return x.marked(d.Type), err
	}
	x, err := t.addInterval(t.temporal(d), n, unit, sub)
	return t.like(x, d), err
}

// like is the instant of a local time. Of a repeated one it takes that with the offset of another instant.
func (t *Translator) like(local, other Value) Value {
	if value.IsUTC(t.Now.Location()) {
		return t.near(local, other)
	}
	return local.marked(other.Type).With(expr.SQL("instant_like($1, $2, $3)", local.Node, t.zone(), other.Node))
}

// near is the instant of a local time that was rounded from another instant, with that one's offset if possible.
func (t *Translator) near(local, other Value) Value {
	if !value.IsUTC(t.Now.Location()) {
		local.Node = expr.SQL("instant_near($1, $2, $3)", local.Node, t.zone(), other.Node)
	}
	return local.marked(other.Type)
}

var unitSeconds = map[string]int64{"second": 1, "minute": 60, "hour": 3600, "day": 86400}

// rounded is x rounded to a period, given that of its local time. units is the length of a
// period if it is constant, counts from midnight, and x is rounded down; otherwise 0.
func (t *Translator) rounded(x, local Value, unit string, units int64) Value {
	unit = strings.ToLower(unit)
	switch seconds := units * unitSeconds[unit]; {
	case !x.isInstant():
		return local
	case seconds > 0 && unitSeconds["day"]%seconds == 0 && !value.IsUTC(t.Now.Location()):
		return local.marked(x.Type).With(expr.SQL("floor_instant($1, $2, $3)", x.Node, t.zone(), seconds))
	case intervalFuncs[unit].days:
		return t.instantOf(local, local, x.Type)
	}
	return t.near(local, x)
}

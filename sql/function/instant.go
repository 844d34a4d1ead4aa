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
	out := timestampOf(e).marked(like)
	if l := e.Node.Literal(); l != nil {
		if x, ok := instantConstant(cmp.Or(l.Instant, l.Text), out.Type, e.Zone); ok {
			return x
		}
	}
	if value.IsUTC(e.Zone) {
		return out
	}
	if x, ok := knownInstant(e.Node, e.Zone); ok {
		return x.marked(like)
	}
	return out.With(expr.SQL("instant_of($1, $2)", out.Node, e.zone()))
}

func instantConstant(text string, typ value.Type, zone *time.Location) (Value, bool) {
	micros, err := (&value.Clock{Zone: zone}).Parse([]byte(text), typ.Scale)
	return dateConstant(typ, string(value.AppendDateTime(nil, micros, typ.Scale))), err == nil
}

var (
	anInstant  = value.Type{Kind: value.DateTime, Precision: value.WithLocalZone, Scale: value.MaxDateTimeScale}
	fromEpochs = []string{"from_unixtime", "from_second", "from_millisecond", "from_microsecond"}
)

// knownInstant is the instant that a local time was made from, as in from_unixtime(n) or now() - INTERVAL 5 MINUTE.
// Converting the local time back would be ambiguous when summer time ends and an hour occurs twice.
func knownInstant(n *expr.Node, zone *time.Location) (x Value, ok bool) {
	if l := n.Literal(); l != nil && l.Instant != "" {
		return instantConstant(l.Instant, anInstant, nil)
	}
	ofEpoch := len(n.Args) == 1 && slices.Contains(fromEpochs, n.Name)
	if n.Kind != expr.Call || !ofEpoch && (n.Type.Kind != value.DateTime || !n.IsConstant() || Monotonic(n) == nil) {
		return x, false
	}
	args := make([]Value, len(n.Args))
	for i, arg := range n.Args {
		args[i] = Value{Node: arg, Type: arg.Type}
		if known, found := knownInstant(arg, zone); found && !ofEpoch {
			args[i], ok = known, true
		} else if arg.Kind == expr.Constant {
			args[i].Literal, args[i].Null = arg.Literal(), arg.Literal() == nil
		}
		args[i].Zone = zone
	}
	// The call has been translated before, so it does not fail.
	t := &Translator{}
	if ofEpoch {
		x, _ = t.Call(n.Name, args)
		return t.temporal(x).marked(anInstant), true
	}
	t.Now = t.Now.In(zone)
	if n.Unit != "" {
		x, _ = t.CallWithUnit(n.Name, n.Unit, args)
	} else {
		x, _ = t.Call(n.Name, args)
	}
	return x, ok && x.isInstant()
}

// instantOf converts any value, of which local is the date in the session's zone.
func (t *Translator) instantOf(x, local Value, like value.Type) Value {
	local.Zone = t.Now.Location()
	out := local.instant(like)
	switch {
	case x.isInstant():
		return x
	case x.Class() != TextClass, x.Literal != nil, value.IsUTC(local.Zone):
		return out
	}
	if known, ok := knownInstant(x.Node, local.Zone); ok {
		return known.marked(like)
	}
	return out.With(expr.SQL("COALESCE(parse_instant($1, $2), $3)", Unquoted(x).Node, t.zone(), out.Node))
}

// coerceInstants is Coerce for an instant and what can be read as a date.
func (t *Translator) coerceInstants(l, r Value) (_, _ Value, _ error) {
	a, errLeft := t.comparedDate(l)
	b, errRight := t.comparedDate(r)
	if err := cmp.Or(errLeft, errRight); err != nil {
		return l, r, err
	}
	return t.instantOf(l, a, anInstant), t.instantOf(r, b, anInstant), nil
}

func (t *Translator) castInstant(x Value, typ value.Type) (Value, error) {
	if text, ok := constantString(x); ok {
		if out, ok := instantConstant(text, typ, t.Now.Location()); ok {
			t.warnOfShortYear(text)
			return out, nil
		}
		return NullOf(typ), nil
	}
	local, err := t.castTemporal(x, anInstant.Local())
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
	return expr.SQL("($1 || replace(regexp_replace('+' || CAST($2 - $3 AS VARCHAR), ':00$', ''), '+-', '-'))", AsText(local), local.Node, x.Node)
}

// adds makes a function add elapsed time to an instant, which is its first argument.
func (f entry) adds() entry {
	return takes(f.min, f.max, func(t *Translator, a []Value) (Value, error) {
		if !a[0].isInstant() {
			return f.build(t, a)
		}
		x, err := f.build(t, []Value{a[0].marked(datetimeType), a[1]})
		return x.marked(a[0].Type), err
	})
}

// subtracts makes a function of two dates count the elapsed time, if one is an instant.
func (f entry) subtracts() entry {
	return takes(f.min, f.max, func(t *Translator, a []Value) (Value, error) { return f.build(t, t.inUTC(a...)) })
}

// inUTC gives dates as DATETIMEs in UTC, if one of them is an instant. But as in MySQL, a DATETIME WITH
// LOCAL TIME ZONE is a local time beside another: programs count hours from a date to make their buckets.
func (t *Translator) inUTC(dates ...Value) []Value {
	if !slices.ContainsFunc(dates, Value.isInstant) || slices.ContainsFunc(dates, func(x Value) bool { return x.Class() == TimeClass || SpellsTime(x) }) {
		return dates
	}
	isLocal := func(x Value) bool {
		_, known := knownInstant(x.Node, t.Now.Location())
		return !known && !x.isInstant()
	}
	if slices.ContainsFunc(dates, isLocal) && slices.ContainsFunc(dates, func(x Value) bool { return x.Type.HasLocalZone() }) {
		return dates
	}
	out := make([]Value, len(dates))
	for i, x := range dates {
		out[i] = t.instantOf(x, t.temporal(x), anInstant).marked(datetimeType)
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
	return t.near(x, d), err
}

// near is the instant of a local time that was computed from another instant, with that one's offset if possible.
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

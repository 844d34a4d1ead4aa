package function

import (
	"cmp"
	"slices"
	"strings"
	"sync"

	"dorisgo/sql/expr"
	"dorisgo/value"
)

// Some local times are made from an instant: now(), from_unixtime(n), a text with a zone. They keep the type
// that they have in Doris, but converting them back would be ambiguous when summer time ends and an hour occurs
// twice. So such a value carries its Origin, which rules pass on, and use wherever they need an instant.
//
// An origin never changes the rows of a result. And a column of instants gets the time that the value shows: on the
// way there, the origin only chooses between the two repeated hours (Translator.Stored).

// Origin is the instant that a DATETIME or a text shows. That of an ARRAY has its elements in UTC.
type Origin struct {
	// Partial says that the instant is NULL in rows where the value is a plain local time.
	Partial bool
	// Checked says that the value must get to fail where the instant is NULL. Only writes have such checks, so no type
	// or result may depend on this: a write stores what its SELECT shows.
	Checked bool
	// Weak says that the statement asked for a local time, as by a cast. The instant then only tells
	// the repeated hours apart, and arithmetic stays that of local times.
	Weak bool
	// Present says that the value comes from now(). Added hours move it by local time, as in Doris, since a deadline in a
	// plain DATETIME must not lie before the present. But its instant moves by elapsed time, so that "the last hour" lasts an hour.
	Present bool

	instant func() Value
}

// From is an origin of the same sort as o. instant is called at most once, and only if the statement needs it.
func (o Origin) From(instant func() Value) *Origin {
	o.instant = sync.OnceValue(func() Value {
		x := instant()
		return Value{Node: x.Node.With(expr.Origins), Type: x.Type, Zone: x.Zone}
	})
	return &o
}

// FallsBack reports whether the value is needed in the rows where the instant is NULL.
func (o *Origin) FallsBack() bool { return o.Partial || o.Checked }

// Instant computes the origin.
func (o *Origin) Instant() Value { return o.instant() }

// Origin is nil for most values.
func (e Value) Origin() *Origin {
	if e.originOf != e.Node.ID() { // a rule has changed the value since
		return nil
	}
	return e.origin
}

// WithOrigin is the value with another origin, which may be nil.
func (e Value) WithOrigin(o *Origin) Value {
	if !showsTimes(e.Type) && e.Type.Kind != value.Array {
		o = nil
	}
	e.origin, e.originOf = o, e.Node.ID()
	return e
}

// showsTimes reports whether the values of a type can be local times.
func showsTimes(typ value.Type) bool {
	return typ.Kind == value.DateTime && !typ.IsInstant() || ClassOf(typ) == TextClass && !typ.IsJSON()
}

// LosesInstant reports whether x needs its origin in a column of a type.
func (t *Translator) LosesInstant(x Value, typ value.Type) bool {
	has := Known(x) != nil || typ.Kind == value.DateTime && Possible(x) != nil // a text keeps the zone that it names
	return has && showsTimes(typ) && x.Class() != NestedClass && t.tracksOrigins()
}

// tracksOrigins is false in a zone with one offset, where each local time is one instant.
func (t *Translator) tracksOrigins() bool {
	return !value.IsFixed(t.Now.Location())
}

// Finished is an expression with the origin that its rule gave it, or with that of a literal.
func (t *Translator) Finished(x Value, o *Origin) Value {
	if o == nil {
		o = literalOrigin(x)
	}
	if o != nil && x.Node.Has(expr.Failures) && x.Class() != NestedClass {
		o = o.From(o.Instant)
		o.Checked = true
	}
	// Such an origin is computed beside the value, and would draw other random numbers.
	if o == nil || o.FallsBack() && x.Node.Has(expr.Volatile) || !t.tracksOrigins() {
		return x.WithOrigin(nil)
	}
	return x.WithOrigin(o)
}

func literalOrigin(x Value) *Origin {
	l := cmp.Or(x.Literal, x.Node.Literal())
	if l == nil || l.Instant == "" && !(l.String && value.NamesZone([]byte(l.Text))) {
		return nil
	}
	text := cmp.Or(l.Instant, l.Text)
	inUTC, ok := new(Translator).parseDateLiteral(text)
	if !ok {
		return nil
	}
	return Origin{Present: x.Literal != nil && !l.String}.From(func() Value {
		instant, _ := instantConstant(text, localInstant(max(scaleOf(x.Type), inUTC.Type.Scale)), nil)
		return instant
	})
}

func localInstant(scale uint8) value.Type {
	return value.Type{Kind: value.DateTime, Precision: value.WithLocalZone, Scale: scale}
}

// Known is the origin of a value, or one that stands for the value if that is an instant. It may be nil.
func Known(x Value) *Origin {
	if x.isInstant() {
		return Origin{}.From(func() Value { return x.marked(AnInstant) })
	}
	return x.Origin()
}

// Possible is Known for a value that is read as a date. A computed text may name a zone in any row.
func Possible(x Value) *Origin {
	o := Known(x)
	switch {
	case x.Class() == NestedClass:
		return nil
	case o != nil, x.Class() != TextClass, x.Literal != nil, x.Node.Has(expr.Volatile):
		return o
	}
	return Origin{Partial: true}.From(func() Value {
		// Only a text with a zone is the same instant in any two zones. The usual spelling is not parsed.
		return Typed(AnInstant, "(CASE WHEN $1 NOT LIKE '____-__-__ __:__:__' THEN CASE WHEN parse_instant($1, '0') = parse_instant($1, '1') THEN parse_instant($1, '0') END END)", Unquoted(x).Node)
	})
}

// standsForInstant reports whether a value is an instant, or has an origin that is neither partial nor weak.
func (e Value) standsForInstant() bool {
	o := e.Origin()
	return e.isInstant() || o != nil && !o.Partial && !o.Weak && e.Class() != NestedClass
}

// instantOr is the instant of an origin, and else that of the local time.
func (o *Origin) instantOr(local Value) Value {
	if o.FallsBack() {
		return local.With(expr.SQL("COALESCE($1, $2)", o.Instant().Node, local.Node))
	}
	return local.With(o.Instant().Node)
}

// ChosenOrigin is that of an expression that gives one of some values, or nil. choose builds it from their instants.
func ChosenOrigin(vals []Value, choose func(instants []*expr.Node) *expr.Node) *Origin {
	if !slices.ContainsFunc(vals, func(x Value) bool { return x.Class() != NestedClass && (x.isInstant() || x.Origin() != nil) }) {
		return nil
	}
	origins, out := make([]*Origin, len(vals)), Origin{Present: true}
	for i, x := range vals {
		o := Possible(x)
		if o == nil {
			out.Partial = out.Partial || !x.Null
			continue
		}
		origins[i], out.Partial, out.Weak, out.Present = o, out.Partial || o.Partial, out.Weak || o.Weak, out.Present && o.Present
		out.Checked = out.Checked || o.Checked
	}
	return out.From(func() Value {
		typ, instants := localInstant(0), make([]*expr.Node, len(origins))
		for i, o := range origins {
			x := NullOf(typ)
			if o != nil {
				x = o.Instant()
			}
			instants[i], typ.Scale = x.Node, max(typ.Scale, x.Type.Scale)
		}
		return Value{Node: choose(instants), Type: typ}
	})
}

// Stored is a value on its way to a column of instants.
func (t *Translator) Stored(x Value) Value {
	o := x.Origin()
	// A volatile value would draw other numbers beside its origin. Literals and from_unixtime and the like show theirs.
	if o != nil && x.Literal == nil && !x.Node.Has(expr.Volatile) && (x.Node.Kind != expr.Call || !strings.HasPrefix(x.Node.Name, "from_")) && x.Class() != NestedClass {
		x = x.WithOrigin(t.agreeing(x, *o))
	}
	return Exactly(x)
}

// agreeing is the origin that a local time shows. Of a repeated time, it is the one with the offset of o.
func (t *Translator) agreeing(local Value, o Origin) *Origin {
	quiet := t.Quiet()
	return o.From(func() Value {
		other, date := o.Instant(), timestampOf(quiet.temporal(local))
		if local.Class() == TextClass {
			date.Type.Scale = other.Type.Scale
		}
		at := quiet.like(date, other)
		if o.FallsBack() {
			at.Node = expr.SQL("(CASE WHEN $1 IS NOT NULL THEN $2 END)", other.Node, at.Node)
		}
		return at.castFrom(local)
	})
}

// Exactly is a value in a form that has no need of its origin.
func Exactly(x Value) Value {
	switch o := x.Origin(); {
	case o == nil, x.Class() == NestedClass:
		return x
	case x.Class() == DateClass:
		return x.instant(AnInstant).castFrom(x)
	case x.Literal != nil && x.Literal.Instant == "": // it names its zone
		return x
	case x.Literal != nil, !o.FallsBack() && x.Node.Name == "from_unixtime":
		instant := o.Instant()
		instant.Zone = x.Zone
		return instant
	}
	return exactText(x, repeatedTime+" OR "+jumpTime)
}

// castFrom says that a value is a conversion of another.
func (e Value) castFrom(x Value) Value {
	if !e.Node.Equal(x.Node) && e.Node.Kind != expr.Constant {
		e.Node = expr.New(expr.Node{Kind: expr.Cast, Type: e.Type, Args: []*expr.Node{x.Node}}, e.Node)
	}
	return e
}

// Conditions on an instant $3, whose local time in the zone $2 is $1.
const (
	// A text of this time would be read as its first occurrence.
	repeatedTime expr.Template = "instant_of($1, $2) <> $3"
	// The moment of a jump also stands for the times that the clocks skip, whose texts cannot be stored.
	jumpTime expr.Template = "instant_of($1 - INTERVAL 1 MICROSECOND, $2) = $3"
)

// exactText is the text of a value, or that of its instant with the offset where this meets a condition.
func exactText(x Value, where expr.Template) Value {
	o := Known(x)
	if o == nil || x.Type.ShowsOffset() || value.IsFixed(x.Zone) || x.Class() == NestedClass {
		return x
	}
	at := o.Instant()
	at.Type.Precision, at.Zone = value.WithZone, x.Zone
	ifMet := func(at Value) *expr.Node {
		return expr.SQL("CASE WHEN "+where+" THEN $4 END", at.Local().Node, at.zone(), at.Node, AsText(at))
	}
	withOffset := ifMet(at)
	if at.Node.Kind != expr.Column {
		withOffset = expr.Let("__i", at.Node, ifMet(at.With(expr.Raw("__i"))))
	}
	text := Typed(StringType, "COALESCE($1, $2)", withOffset, AsText(x))
	text.Zone = x.Zone
	return text.WithOrigin(o)
}

// BesideInstants prepares values that cannot keep their origins for their common type. If that makes texts of
// instants, those of the second repeated hour get their offset.
func BesideInstants(vals []Value) {
	if slices.ContainsFunc(vals, Value.isInstant) && CommonType(vals) == StringType {
		for i, x := range vals {
			vals[i] = exactText(x, repeatedTime)
		}
	}
}

// dateUse says what a function does with the instants of its first arguments, which dates counts.
type dateUse struct {
	dates int
	how   timeRule
}

// timeRule is what a function of dates goes by.
type timeRule uint8

const (
	byPeriod   timeRule = iota // it rounds the local time, and likewise the origin
	byCalendar                 // it keeps the time of day that the value shows
	byElapsed                  // the result is another than for local times
)

// adding is the rule of functions that add a unit.
func adding(unit string) timeRule {
	if CountsDays(unit) {
		return byCalendar
	}
	return byElapsed
}

func (f entry) ofInstants(dates int, how timeRule) entry {
	f.use = dateUse{dates, how}
	return f
}

// withOrigins applies the rule of a call, and lets it see the origins of its dates. call has the Name and the Unit.
func (t *Translator) withOrigins(call expr.Node, use dateUse, build rule, a []Value) (Value, error) {
	if use.dates == 0 || len(a) < use.dates || !t.tracksOrigins() {
		return build(t, a)
	}
	a = slices.Clone(a)
	out, err := build(t, slices.Clone(a))
	origins, all := make([]*Origin, use.dates), Origin{}
	for i := range origins {
		o := Possible(a[i])
		if o == nil || o.Weak && use.dates > 1 {
			return out, err
		}
		origins[i], all.Partial, all.Weak, all.Present = o, all.Partial || o.Partial, o.Weak, o.Present
		all.Checked = all.Checked || o.Checked
	}
	if err != nil || out.isInstant() || !slices.ContainsFunc(a[:use.dates], func(x Value) bool { return !x.isInstant() }) {
		return out, err
	}
	call.Kind = expr.Call
	if out.Class() == DateClass && (use.how == byCalendar || use.how == byElapsed && all.Weak) {
		call.Args = NodesOf(a)
		return out.WithOrigin(t.agreeing(out.Meaning(call), *origins[0])), nil
	}
	if all.Present && use.dates == 1 && out.Class() != DateClass && a[0].Literal == nil { // unix_timestamp is that of what would be stored
		origins[0] = t.agreeing(a[0], *origins[0])
	}
	quiet := t.Quiet()
	exact := all.From(func() Value {
		for i, o := range origins {
			a[i] = quiet.inPlaceOf(a[i], o)
		}
		x, _ := build(quiet, a) // it has accepted the local times
		call.Args = NodesOf(a)
		x.Zone = quiet.Now.Location()
		return x.Meaning(call)
	})
	if use.how != byElapsed || all.Present && out.Class() == DateClass {
		return out.WithOrigin(exact), nil
	}
	shown := exact.Instant()
	shown = shown.Local().castFrom(shown)
	if all.FallsBack() { // the meaning of the call would promise what holds only for local times
		shown.Node = expr.New(expr.Node{Kind: expr.Call, Type: out.Type, Name: "coalesce", Args: []*expr.Node{shown.Node, out.Node}}, expr.SQL("COALESCE($1, $2)", shown.Node, out.Node))
	}
	return out.With(shown.Node).WithOrigin(exact), nil
}

// inPlaceOf is the instant of an operand, with as many fraction digits as the operand has as a date.
func (t *Translator) inPlaceOf(x Value, o *Origin) Value {
	if x.isInstant() {
		return x
	}
	return Value{Node: o.Instant().Node, Type: localInstant(scaleOf(t.temporal(x).Type)), Zone: t.Now.Location()}.castFrom(x)
}

// Quiet is a copy for computing an origin later. The value itself has had its warnings and checks.
func (t *Translator) Quiet() *Translator {
	quiet := *t
	quiet.Conversions, quiet.Warnings = nil, nil
	return &quiet
}

// localized gives a weak origin to a local time that was made of a value with an origin, which may be nil.
func (t *Translator) localized(local Value, from *Origin) Value {
	if from == nil || !t.tracksOrigins() {
		return local
	}
	o := t.agreeing(local, *from)
	o.Partial, o.Weak, o.Present = from.Partial || local.Class() == TextClass, true, false
	return local.WithOrigin(o)
}

// ElementsOrigin is that of an ARRAY of some values, nil unless all of them are instants or always have one.
func (t *Translator) ElementsOrigin(vals []Value, array func(t *Translator, inUTC []Value) (Value, error)) *Origin {
	lacks := func(x Value) bool { return x.Class() != DateClass || !x.standsForInstant() }
	if len(vals) == 0 || slices.ContainsFunc(vals, lacks) || !t.tracksOrigins() {
		return nil
	}
	quiet, vals := t.Quiet(), slices.Clone(vals)
	return Origin{}.From(func() Value {
		for i, x := range vals {
			vals[i] = quiet.inPlaceOf(x, Known(x)).marked(datetimeType)
		}
		x, _ := array(quiet, vals) // it has accepted the local times
		return x
	})
}

package function

import (
	"cmp"
	"slices"
	"sync"
	"time"

	"dorisgo/sql/expr"
	"dorisgo/value"
)

// Some local times are made from an instant: now(), from_unixtime(n), a text with a zone. They keep the type
// that they have in Doris, but converting them back would be ambiguous when summer time ends and an hour occurs
// twice. So such a value carries its Origin, which rules pass on, and use wherever they need an instant.

// instantsLevel is the feature level from which all backends have the functions of instants.
const instantsLevel = 4

// Origin is the instant that a DATETIME or a text shows. That of an ARRAY has its elements in UTC.
type Origin struct {
	// Partial says that the instant is NULL in rows where the value is a plain local time.
	Partial bool
	// Weak says that the statement asked for a local time, as by a cast. The instant then only tells
	// the repeated hours apart, and arithmetic stays that of local times.
	Weak bool
	// Present says that the value comes from now(). Hours that are added to it move the instant by elapsed time, but
	// the value by local time: a deadline in a plain DATETIME must not lie before the present.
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

// Instant computes the origin.
func (o *Origin) Instant() Value { return o.instant() }

// IfRepeated is the instant if it lies in the second of two repeated hours of a zone, and else NULL.
func (o *Origin) IfRepeated(zone *time.Location) *expr.Node {
	at := Value{Node: expr.Raw("__i"), Type: anInstant, Zone: zone}
	return expr.Let("__i", o.Instant().Node, expr.SQL("CASE WHEN instant_of($1, $2) <> __i THEN __i END", at.Local().Node, at.zone()))
}

// Origin is nil for most values.
func (e Value) Origin() *Origin {
	if e.originOf != e.Node.ID() { // a rule has changed the value since
		return nil
	}
	return e.origin
}

// WithOrigin is the value with another origin, which may be nil.
func (e Value) WithOrigin(o *Origin) Value {
	if e.Type.Kind != value.DateTime && e.Class() != TextClass && e.Type.Kind != value.Array || e.isInstant() || e.Type.IsJSON() {
		o = nil
	}
	e.origin, e.originOf = o, e.Node.ID()
	return e
}

// tracksOrigins is false in a zone with one offset, where each local time is one instant.
func (t *Translator) tracksOrigins() bool {
	return !value.IsFixed(t.Now.Location()) && t.hasLevel(instantsLevel)
}

// Finished is an expression with the origin that its rule gave it, or with that of a literal.
func (t *Translator) Finished(x Value, o *Origin) Value {
	if o == nil {
		o = literalOrigin(x)
	}
	if o != nil && x.Node.Has(expr.Failures) && x.Class() != NestedClass {
		o = o.From(o.Instant)
		o.Partial = true // where it is NULL, the value must get to fail
	}
	// A partial origin is computed beside the value, and would draw other random numbers.
	if o == nil || o.Partial && x.Node.Has(expr.Volatile) || !t.tracksOrigins() {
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
		return Origin{}.From(func() Value { return x.marked(anInstant) })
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
		return Typed(anInstant, "(CASE WHEN $1 NOT LIKE '____-__-__ __:__:__' THEN CASE WHEN parse_instant($1, '0') = parse_instant($1, '1') THEN parse_instant($1, '0') END END)", Unquoted(x).Node)
	})
}

// standsForInstant reports whether a value is an instant, or has an origin that is neither partial nor weak.
func (e Value) standsForInstant() bool {
	o := e.Origin()
	return e.isInstant() || o != nil && !o.Partial && !o.Weak && e.Class() != NestedClass
}

// known is Possible, except in a step of WITH RECURSIVE, which writes a text back in the form that it read.
func (t *Translator) known(x Value) *Origin {
	if t.InStep {
		return nil
	}
	return Possible(x)
}

// instantOr is the instant of an origin, and else that of the local time.
func (o *Origin) instantOr(local Value) Value {
	if o.Partial {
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

// Exactly is a value on its way to a column of instants, in a form that has no need of its origin.
func Exactly(x Value) Value {
	switch o := x.Origin(); {
	case o == nil, x.Class() == NestedClass:
		return x
	case x.Class() == DateClass:
		return x.instant(anInstant).castFrom(x)
	case x.Literal != nil && x.Literal.Instant == "": // it names its zone
		return x
	case x.Literal != nil, !o.Partial && x.Node.Name == "from_unixtime":
		instant := o.Instant()
		instant.Zone = x.Zone
		return instant
	}
	return exactText(x)
}

// castFrom says that a value is a conversion of another.
func (e Value) castFrom(x Value) Value {
	if !e.Node.Equal(x.Node) && e.Node.Kind != expr.Constant {
		e.Node = expr.New(expr.Node{Kind: expr.Cast, Type: e.Type, Args: []*expr.Node{x.Node}}, e.Node)
	}
	return e
}

// exactText is the text of a value, with the offset where it would otherwise be read as another instant.
func exactText(x Value) Value {
	o := Known(x)
	if o == nil || x.Type.ShowsOffset() || value.IsFixed(x.Zone) || x.Class() == NestedClass {
		return x
	}
	at := o.Instant()
	at.Type.Precision, at.Zone = value.WithZone, x.Zone
	ifSecond := func(at Value) *expr.Node {
		return expr.SQL("CASE WHEN instant_of($1, $2) <> $3 THEN $4 END", at.Local().Node, at.zone(), at.Node, AsText(at))
	}
	withOffset := ifSecond(at)
	if at.Node.Kind != expr.Column {
		withOffset = expr.Let("__i", at.Node, ifSecond(at.With(expr.Raw("__i"))))
	}
	text := Typed(StringType, "COALESCE($1, $2)", withOffset, AsText(x))
	text.Zone = x.Zone
	return text.WithOrigin(o)
}

// BesideInstants prepares values for their common type, if that would make texts of instants. Literals that
// spell dates become instants instead. Beside other texts, an instant of the repeated hour keeps its offset.
func BesideInstants(vals []Value) {
	first := slices.IndexFunc(vals, Value.isInstant)
	if first < 0 || CommonType(vals) != StringType {
		return
	}
	dates := slices.Clone(vals)
	for i, x := range dates {
		if x.Literal != nil && x.Literal.String {
			dates[i] = spelledInstant(x, vals[first].Type)
		}
	}
	if CommonType(dates).IsInstant() {
		copy(vals, dates)
		return
	}
	for i, x := range vals {
		vals[i] = exactText(x)
	}
}

// spelledInstant is the instant that a string literal spells. Without one, as at the end of the calendar, it is the literal.
func spelledInstant(x Value, like value.Type) Value {
	text := cmp.Or(x.Literal.Instant, x.Literal.Text)
	date, isDate := new(Translator).parseDateLiteral(text)
	like.Scale = max(like.Scale, scaleOf(date.Type))
	instant, ok := instantConstant(text, like, x.Zone)
	if !isDate || !ok || len(text) < len("2024-1-1") {
		return x
	}
	instant.Zone = x.Zone
	return instant
}

// dateUse says what a function does with the instants of its first arguments.
type dateUse struct {
	// dates counts those arguments.
	dates int
	// elapsed says that the result is another than for their local times. Otherwise only its origin depends on them.
	elapsed bool
}

func (f entry) ofInstants(dates int, elapsed bool) entry {
	f.use = dateUse{dates, elapsed}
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
		o := t.known(a[i])
		if o == nil || o.Weak && use.elapsed {
			return out, err
		}
		origins[i], all.Partial, all.Weak, all.Present = o, all.Partial || o.Partial, o.Weak, o.Present
	}
	if err != nil || out.isInstant() || !slices.ContainsFunc(a[:use.dates], func(x Value) bool { return !x.isInstant() }) {
		return out, err
	}
	quiet := t.Quiet()
	exact := all.From(func() Value {
		for i, o := range origins {
			a[i] = quiet.inPlaceOf(a[i], o)
		}
		x, _ := build(quiet, a) // it has accepted the local times
		call.Kind, call.Args = expr.Call, NodesOf(a)
		x.Zone = quiet.Now.Location()
		return x.Meaning(call)
	})
	if !use.elapsed || all.Present && out.Class() == DateClass {
		return out.WithOrigin(exact), nil
	}
	shown := exact.Instant()
	shown = shown.Local().castFrom(shown)
	if all.Partial { // the meaning of the call would promise what holds only for local times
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
	quiet := t.Quiet()
	return local.WithOrigin(Origin{Partial: from.Partial || local.Class() == TextClass, Weak: true}.From(func() Value {
		near := from.Instant()
		date := quiet.temporal(local)
		if local.Class() == TextClass {
			date.Type.Scale = near.Type.Scale
		}
		return quiet.near(timestampOf(date), near)
	}))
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

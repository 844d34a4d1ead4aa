package function

import (
	"cmp"
	"fmt"
	"slices"
	"time"

	"dorisgo/doriserr"
	"dorisgo/internal/fulltext"
	"dorisgo/sql/expr"
	"dorisgo/value"
)

// Session is what functions depend on besides their arguments. The fields are those of translate.Env.
type Session struct {
	DB, User, Version                 string
	ConnectionID                      uint64
	FoundRows, RowCount, LastInsertID int64
	Now                               time.Time
	FeatureLevel                      func() uint32
	// MaySleep says that the caller waits for sleep().
	MaySleep bool
}

// Translator applies the rules to the expressions of one statement.
type Translator struct {
	Session
	Budget *expr.Budget
	// MemberColumn is the column that has a member of a VARIANT, or nil.
	MemberColumn func(x Value, key string) *expr.Node
	// OneRow says that this is an expression of a load, InStep that it is in a step of WITH RECURSIVE.
	OneRow, InStep bool
	// Grouping says that the current call is in a SELECT with groups, and not in its FROM or WHERE.
	Grouping bool
	// FinerScale, unless it is 0, is the scale of the current calculation with DECIMALs: see the function of that name.
	FinerScale int
	// Conversions collects those of the current node, if its value is stored; nil for none.
	Conversions *Conversions

	// Refusal is the first error of a conversion, which the node that asked for it returns.
	Refusal  error
	Warnings []string
	// Volatile counts the calls of functions that return a different value each time.
	Volatile int
	// Timed says that the statement's time was used.
	Timed bool
	// Sleep is the sum of the calls of sleep().
	Sleep time.Duration

	// draws are the volatile calls of a load's expression.
	draws []*expr.Node
	// lambdas counts those around the current expression.
	lambdas int
}

// Conversions are what a rule does to its arguments that may lose a value.
type Conversions struct {
	// Dates and Integers are the texts that it reads as such.
	Dates, Integers []Value
	Readings        []Reading
	// Substitutes are the conditions under which its result is only a stand-in, such as the largest TIME.
	Substitutes []*expr.Node
}

// Reading is a text and what a rule has made of it, which is NULL if the text is unreadable.
type Reading struct{ From, To Value }

// read records a Reading of an argument, and returns its result. The members of an argument are out of reach for a check.
func (c *Conversions) read(from, to Value) Value {
	if c != nil && from.Node.Kind < expr.Part && to.Literal == nil {
		c.Readings = append(c.Readings, Reading{from, to})
	}
	return to
}

func (c *Conversions) substitute(condition *expr.Node) {
	if c != nil {
		c.Substitutes = append(c.Substitutes, condition)
	}
}

// note records that x is converted to a type.
func (c *Conversions) note(x Value, typ value.Type) {
	if c == nil || x.Literal != nil || ClassOf(elementType(x.Type)) != TextClass {
		return
	}
	switch ClassOf(elementType(typ)) {
	case DateClass:
		c.Dates = append(c.Dates, x)
	case IntegerClass:
		if !x.Type.IsJSON() { // which has numbers
			c.Integers = append(c.Integers, x)
		}
	}
}

// now is the time of the statement.
func (t *Translator) now() time.Time {
	t.Timed = true
	return t.Now
}

// HasLevel reports whether all backends know what a feature level brings.
func (s *Session) HasLevel(level uint32) bool {
	return s.FeatureLevel == nil || s.FeatureLevel() >= level
}

// NeedLevel refuses something that came with a feature level, if a backend may not know it yet.
func (s *Session) NeedLevel(level uint32, what string) error {
	if s.HasLevel(level) {
		return nil
	}
	return doriserr.New(doriserr.Unsupported, "%s needs feature level %d, and this cluster is at %d: finish its upgrade", what, level, s.FeatureLevel())
}

// Analyzer is a, or the nearest one that all backends know: fulltext.Default came with feature level 8.
func (s *Session) Analyzer(a fulltext.Analyzer) fulltext.Analyzer {
	if a == fulltext.Default && !s.HasLevel(8) {
		return fulltext.Analyzer{Parser: fulltext.English}
	}
	return a
}

// refuse fails the node that is being translated. It serves conversions, which return no error.
func (t *Translator) refuse(err error) { t.Refusal = cmp.Or(t.Refusal, err) }

// maxWarnings bounds those of one statement.
const maxWarnings = 16

// Warn adds a warning for the client, once.
func (t *Translator) Warn(text string) {
	if len(t.Warnings) < maxWarnings && !slices.Contains(t.Warnings, text) {
		t.Warnings = append(t.Warnings, text)
	}
}

// Failure fails the statement with a message, SQL for a text; but the errors of a load's row
// are NULL. A limit on the work of a call belongs in an argument, not around the call: the engine
// computes constants while it plans, also in a branch of CASE that no row takes.
func (t *Translator) Failure(message *expr.Node) *expr.Node {
	if t.OneRow {
		return expr.Raw("NULL")
	}
	return expr.New(expr.Node{Kind: expr.Failure}, expr.SQL("error($1)", message))
}

// draw is a call of a volatile function. The engine allows none within TRY, so in an expression
// of a load a name stands for it.
func (t *Translator) draw(call *expr.Node) *expr.Node {
	if !t.OneRow {
		return call.With(expr.Draws)
	}
	t.draws = append(t.draws, call)
	return expr.SQL("__drawn[$1]", len(t.draws))
}

// Tried is the final form of a load's expression, which is NULL where it fails.
func (t *Translator) Tried(x *expr.Node) *expr.Node {
	x = expr.Optional("TRY($1)", x)
	if x == nil || t.draws == nil {
		return x
	}
	return expr.Let("__drawn", expr.SQL("row($1)", t.draws), x)
}

// Unsupported refuses by name.
func Unsupported(format string, args ...any) error {
	return doriserr.New(doriserr.Unsupported, "%s is not supported", fmt.Sprintf(format, args...))
}

// FailureAbout is Failure with the start of a text in the middle of the message.
func (t *Translator) FailureAbout(before string, text *expr.Node, after string) *expr.Node {
	return t.Failure(expr.SQL("$1 || left($2, 64) || $3", expr.Quote(before), text, expr.Quote(after)))
}

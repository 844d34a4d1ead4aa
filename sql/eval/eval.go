// Package eval evaluates the commonest expressions without the query engine, which takes a
// millisecond for any query. It declines all others, and the caller asks the engine.
//
// Start with Env.Eval; operators and functions are the tables in rules.go.
//
// Invariants, each with the test that breaks without it:
//   - in modes Query and Assignment, a result is the one that the engine gives
//     (TestEvalAgrees in test/sqltest, TestQuickEqualsEngine in fe/change);
//   - the modes differ only as testdata/modes.txt shows (TestModes);
//   - no expression makes it panic (FuzzEval).
package eval

import (
	"errors"
	"strings"
	"time"

	"dorisgo/doriserr"
	"dorisgo/sql/syntax"
	"dorisgo/value"
)

// Mode is where an expression stands. It decides what is evaluated, and by which arithmetic.
type Mode uint8

const (
	// Query is a SELECT without tables.
	Query Mode = iota
	// Values is a row of an INSERT, where arithmetic is MySQL's: exact numbers have up to
	// 76 digits, quotients are rounded, and a text counts as a DOUBLE or is an error.
	Values
	// Assignment is the new value of a column in many rows, with one operator at most. What is
	// declined depends on types alone, so one trial with NULLs in the columns answers for all rows.
	Assignment
)

// ErrDeclined says that only the engine can evaluate an expression.
var ErrDeclined = errors.New("the expression needs the query engine")

// Env is what an expression depends on besides its text.
type Env struct {
	Mode Mode
	// Into is the kind of the column that gets the result, if that is known.
	Into value.Kind
	// Now is the time of the statement, in the session's zone.
	Now time.Time
	// Resolve is asked, in the order of the text, for each node that has no rule here: columns,
	// parameters, variables, other functions. Nil declines them all.
	Resolve func(syntax.Expr) (Value, bool)
}

// Eval returns the value of an expression, ErrDeclined, or an error for the client.
func (env *Env) Eval(e syntax.Expr) (Value, error) {
	if digits, ok := Numeral(e); ok {
		return env.number(digits)
	}
	switch e := e.(type) {
	case *syntax.Literal:
		switch e.Kind {
		case syntax.Null:
			return Value{Null: true}, nil
		case syntax.Bool:
			return boolean(e.Value == "1"), nil
		case syntax.String:
			return Text(e.Value), nil
		}
	case *syntax.Unary:
		if r := unaries[e.Op]; r.serves(env.Mode) {
			return env.apply(r, e.X)
		}
	case *syntax.Binary:
		if r := binaries[e.Op]; r.serves(env.Mode) && e.Quantifier == "" {
			return env.apply(r, e.Left, e.Right)
		}
	case *syntax.Logic:
		if r := binaries[e.Op]; r.serves(env.Mode) {
			return env.apply(r, e.Args...)
		}
	case *syntax.Call:
		if f := functions[e.Name]; f.serves(env.Mode) && e.Over == nil {
			if len(e.Args) < f.least || len(e.Args) > f.most {
				return Value{}, wrongArguments(e.Name)
			}
			return env.apply(f.rule, e.Args...)
		}
	}
	if env.Resolve != nil {
		if v, ok := env.Resolve(e); ok {
			return v, nil
		}
	}
	return Value{}, ErrDeclined
}

func (env *Env) apply(r rule, operands ...syntax.Expr) (v Value, err error) {
	args := make([]Value, len(operands))
	for i, e := range operands {
		if _, nested := e.(*syntax.Binary); nested && env.Mode == Assignment {
			return v, ErrDeclined
		}
		if args[i], err = env.Eval(e); err != nil {
			return v, err
		}
		if op, ok := e.(*syntax.Binary); ok && op.Op == syntax.Div && args[i].Type.Kind == value.Decimal && !env.finer() {
			return v, ErrDeclined
		}
	}
	return r.apply(env, args)
}

func wrongArguments(function string) error {
	return doriserr.New(doriserr.Analysis, "wrong arguments of function %s", strings.ToUpper(function))
}

// finer reports whether quotients get FinerDigits more, for a column that rounds the result. Otherwise
// a quotient of DECIMALs is declined as an operand.
func (env *Env) finer() bool {
	return env.Mode == Values && env.Into >= value.TinyInt && env.Into <= value.Decimal
}

// Numeral is a number literal with its sign, as it was written. The sign is no operator here,
// since the lowest value of a type does not fit without it.
func Numeral(e syntax.Expr) (text string, ok bool) {
	if u, ok := e.(*syntax.Unary); ok && u.Op == syntax.Minus {
		text, e = string(u.Op), u.X
	}
	if l, ok := e.(*syntax.Literal); ok && (l.Kind == syntax.Integer || l.Kind == syntax.Decimal || l.Kind == syntax.Float) {
		return text + l.Value, true
	}
	return "", false
}

// number is the value of a Numeral, in the narrowest type from INT on that holds it.
func (env *Env) number(text string) (Value, error) {
	if strings.ContainsAny(text, "eE") {
		if env.Mode != Query && value.CheckLoss([]byte(text), value.Double) != nil {
			return Value{}, doriserr.New(doriserr.OutOfRange, "the number %.64s is out of range for a DOUBLE", text)
		}
		f, err := value.ParseFloat([]byte(text), value.Double)
		return Double(f), err
	}
	if len(strings.TrimLeft(text, "+-")) <= maxDigits+len(".") {
		if v := exact(text); env.Mode == Values || v.Type.Precision <= value.MaxDecimalPrecision {
			return v, nil
		}
	}
	if env.Mode == Values {
		return Value{}, errTooManyDigits
	}
	return Value{}, ErrDeclined // the engine takes it as a DOUBLE
}

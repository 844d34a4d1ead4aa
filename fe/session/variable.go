package session

import (
	"errors"
	"fmt"
	"math"
	"slices"
	"strconv"
	"strings"

	"dorisgo/meta/prop"
)

// Variable is a row of the table of system variables.
type Variable struct {
	Name string
	// Default is the value without SET GLOBAL.
	Default Value
	Scope   Scope
	// OnOff shows a Bool as ON and OFF in SHOW VARIABLES, as MySQL's own
	// variables are; Doris' are true and false.
	OnOff bool
	// Nullable allows SET name = NULL.
	Nullable bool
	// Min and Max bound an Int or Float; both zero means no bounds.
	Min, Max float64
	// Enum lists the allowed texts of a String in their stored form. Case does
	// not matter when one is set.
	Enum []string
	// check returns the stored form of a text.
	check func(name, text string) (string, error)
	// warn returns the warnings for a stored value that is not obeyed.
	warn func(Value) []string
	// affects are the phrases of the statements that any value but the default would change, if it were obeyed.
	affects []string

	id     int
	effect effect
}

// effect says what comes of setting a variable. Each has a file vars_*.go.
type effect uint8

const (
	obeyed effect = iota
	unobeyed
	harmless
	unsettable
)

// Warnings says what is not obeyed of a stored value.
func (v *Variable) Warnings(val Value) []string {
	if v.warn == nil {
		return nil
	}
	return v.warn(val)
}

// Scope says where a variable can be set.
type Scope uint8

// The scopes.
const (
	// Both: SET and SET GLOBAL.
	Both Scope = iota
	// SessionOnly: SET alone.
	SessionOnly
	// GlobalOnly: SET GLOBAL alone.
	GlobalOnly
	// ReadOnly: never.
	ReadOnly
)

var (
	// variables is the table, in order of name.
	variables = joinTables(map[effect][]*Variable{obeyed: slices.Concat(obeyedVars, tokenVars), unobeyed: unobeyedVars, harmless: harmlessVars, unsettable: serverVars})
	byName    = indexTable(variables)
)

// Lookup finds a variable by its name in any case.
func Lookup(name string) (*Variable, error) {
	if v := byName[name]; v != nil {
		return v, nil
	}
	if v := byName[strings.ToLower(name)]; v != nil {
		return v, nil
	}
	return nil, errUnknown(name)
}

// Show is the value as SHOW VARIABLES prints it.
func (v *Variable) Show(val Value) string {
	if val.Kind == BoolValue {
		switch {
		case v.OnOff && val.Int != 0:
			return "ON"
		case v.OnOff:
			return "OFF"
		}
		return strconv.FormatBool(val.Int != 0)
	}
	text, _ := val.Text()
	return text
}

// Convert makes the stored value from one that a client set, of any kind. The
// error is the client's.
func (v *Variable) Convert(val Value) (Value, error) {
	text, null := val.Text()
	switch {
	case null && v.Nullable:
		return Null, nil
	case null:
		return Null, errWrongValue(v.Name, "NULL", v.expected())
	case v.Default.Kind == BoolValue:
		return v.toBool(text)
	case v.Default.Kind == IntValue:
		return v.toInt(text)
	case v.Default.Kind == FloatValue:
		return v.toFloat(text)
	case v.Enum != nil:
		if i := slices.IndexFunc(v.Enum, func(e string) bool { return strings.EqualFold(e, text) }); i >= 0 {
			return String(v.Enum[i]), nil
		}
		return Null, errWrongValue(v.Name, text, v.expected())
	case v.check != nil:
		stored, err := v.check(v.Name, text)
		return String(stored), err
	}
	return String(text), nil
}

// expected describes the values that Convert takes.
func (v *Variable) expected() string {
	var bounds string
	if v.Min != 0 || v.Max != 0 {
		bounds = fmt.Sprintf(" from %.0f to %.0f", v.Min, v.Max)
	}
	if v.Max >= 1<<53 { // as a float, such a bound is not exact
		bounds = fmt.Sprintf(" of at least %.0f", v.Min)
	}
	switch {
	case v.Enum != nil:
		return "one of " + strings.Join(v.Enum, ", ")
	case v.Default.Kind == BoolValue:
		return "ON or OFF"
	case v.Default.Kind == IntValue:
		return "an integer" + bounds
	case v.Default.Kind == FloatValue:
		return "a number" + bounds
	}
	return "a string"
}

func (v *Variable) toBool(text string) (Value, error) {
	switch strings.ToLower(text) {
	case "1", "on", "true", "yes":
		return Bool(true), nil
	case "0", "off", "false", "no":
		return Bool(false), nil
	}
	return Null, errWrongValue(v.Name, text, v.expected())
}

func (v *Variable) toInt(text string) (Value, error) {
	n, err := strconv.ParseInt(strings.TrimSpace(text), 10, 64)
	if bytes, ok := prop.SizeOf(text); ok && strings.HasSuffix(v.Name, "_mem_limit") {
		n, err = bytes, nil
	}
	switch {
	case errors.Is(err, strconv.ErrRange) && n > 0:
		// MySQL's "no limit" is the unsigned maximum, which clients send back;
		// n is the signed one now.
	case err != nil:
		return Null, errWrongType(v.Name, v.expected())
	}
	if v.outside(float64(n)) {
		return Null, errWrongValue(v.Name, text, v.expected())
	}
	return Int(n), nil
}

func (v *Variable) toFloat(text string) (Value, error) {
	f, err := strconv.ParseFloat(strings.TrimSpace(text), 64)
	switch {
	case err != nil, math.IsNaN(f):
		return Null, errWrongType(v.Name, v.expected())
	case v.outside(f):
		return Null, errWrongValue(v.Name, text, v.expected())
	}
	return Float(f), nil
}

func (v *Variable) outside(f float64) bool {
	return (v.Min != 0 || v.Max != 0) && (f < v.Min || f > v.Max)
}

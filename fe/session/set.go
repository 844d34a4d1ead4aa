package session

import (
	"strings"
	"time"

	"dorisgo/doriserr"
	"dorisgo/fe/result"
	"dorisgo/value"
)

// Get is the session's value of a variable; GLOBAL-only ones have the global.
func (s *Session) Get(name string) (Value, error) {
	v, err := Lookup(name)
	if err != nil {
		return Null, err
	}
	return s.value(v.id), nil
}

// Set sets a session variable. On an error the old value stays.
func (s *Session) Set(name string, val Value) error {
	v, err := s.settable(name)
	if err != nil {
		return err
	}
	if val, err = v.Convert(val); err != nil {
		return err
	}
	val.Str = strings.Clone(val.Str) // a part of a statement would keep all of it
	s.forSession(v.id, override{val, true})
	return nil
}

// SetDefault sets a session variable back to its global value (SET x = DEFAULT).
func (s *Session) SetDefault(name string) error {
	v, err := s.settable(name)
	if err != nil {
		return err
	}
	s.forSession(v.id, override{})
	return nil
}

// override is an entry of Session.over or, unless it is set, the lack of one.
type override struct {
	val Value
	set bool
}

func (s *Session) forSession(variable int, to override) {
	for _, id := range twins(variable) {
		delete(s.hinted, id) // a SET outlasts its own hints
		s.put(id, to)
	}
}

func (s *Session) put(id int, to override) {
	switch {
	case !to.set:
		delete(s.over, id)
	case s.over == nil:
		s.over = map[int]Value{id: to.val}
	default:
		s.over[id] = to.val
	}
	s.refresh(id)
}

func (s *Session) settable(name string) (*Variable, error) {
	v, err := Lookup(name)
	if err != nil {
		return nil, err
	}
	switch v.Scope {
	case ReadOnly:
		return nil, errReadOnly(v.Name)
	case GlobalOnly:
		return nil, result.Errorf(1229, "HY000", "Variable '%s' is a GLOBAL variable and should be set with SET GLOBAL", v.Name)
	}
	return v, nil
}

// twinned are pairs of names of one thing.
var twinned = pairs(map[string]string{
	"tx_isolation": "transaction_isolation",
	"tx_read_only": "transaction_read_only",
	"identity":     "last_insert_id",
})

func pairs(names map[string]string) map[int]int {
	m := make(map[int]int)
	for a, b := range names {
		m[mustID(a)], m[mustID(b)] = mustID(b), mustID(a)
	}
	return m
}

func twins(id int) []int {
	if other, ok := twinned[id]; ok {
		return []int{id, other}
	}
	return []int{id}
}

// maxUserVars and maxUserVarBytes bound what one client can make a session
// keep.
const (
	maxUserVars     = 1024
	maxUserVarBytes = 1 << 20
)

// SetUserVar sets @name.
func (s *Session) SetUserVar(name string, val Value) error {
	name = strings.ToLower(name)
	if _, known := s.user[name]; !known && len(s.user) >= maxUserVars {
		return doriserr.New(doriserr.ExceededLimit, "a session can have at most %d user variables", maxUserVars)
	}
	held := s.userBytes - len(s.user[name].Str) + len(val.Str)
	if held > maxUserVarBytes {
		return doriserr.New(doriserr.ExceededLimit, "the user variables of a session can hold at most %d bytes", maxUserVarBytes)
	}
	s.userBytes = held
	if s.user == nil {
		s.user = make(map[string]Value)
	}
	val.Str = strings.Clone(val.Str) // as in Set
	s.user[strings.Clone(name)] = val
	return nil
}

// TextBytes is the length of all texts that the session's variables keep.
func (s *Session) TextBytes() int {
	n := s.userBytes
	for name := range s.user {
		n += len(name)
	}
	for _, v := range s.over {
		n += len(v.Str)
	}
	return n
}

// UserVar is @name, NULL if it was never set.
func (s *Session) UserVar(name string) Value {
	v := s.user[strings.ToLower(name)]
	switch {
	case v.zone == nil, v.zone.String() == s.Location().String():
		return v
	case v.typ.IsInstant():
		at, _ := new(value.Clock).Parse([]byte(v.Instant), value.MaxDateTimeScale)
		return s.Instant(at, v.typ)
	}
	v.Instant = ""
	return v
}

// Moved names the zone in which a variable got its local time, if that is another instant in the session's zone. Else it is "".
func (s *Session) Moved(v Value) string {
	if v.zone == nil {
		return ""
	}
	then, _ := (&value.Clock{Zone: v.zone}).Parse([]byte(v.Str), value.MaxDateTimeScale)
	if now, _ := (&value.Clock{Zone: s.Location()}).Parse([]byte(v.Str), value.MaxDateTimeScale); now == then {
		return ""
	}
	return v.zone.String()
}

// Computed is the value of a variable that is set to the text of an expression, which may be a local time.
func (s *Session) Computed(text string) Value {
	v := String(text)
	if _, err := time.Parse(time.DateTime, text); err == nil {
		v.zone = s.Location()
	}
	return v
}

// Instant is the value of a variable that is set to an instant. Without an offset, its text follows the session's zone.
func (s *Session) Instant(at int64, t value.Type) Value {
	text := string((&value.Clock{Zone: s.Location()}).AppendExactly(nil, at, t))
	if t.ShowsOffset() {
		return String(text)
	}
	v := s.LocalTime(text, at)
	v.typ = t
	return v
}

// LocalTime is that of one that is set to a local time with a known instant, such as now(). As in MySQL, it keeps its text in any zone.
func (s *Session) LocalTime(text string, at int64) Value {
	v := String(text)
	v.Instant, v.zone = string(new(value.Clock).Append(nil, at, value.MaxDateTimeScale)), s.Location()
	return v
}

// Row is a row of SHOW VARIABLES.
type Row struct{ Name, Value, Default string }

// Show is SHOW [SESSION] VARIABLES, in order of name.
func (s *Session) Show() []Row {
	return show(func(v *Variable) (Value, bool) { return s.value(v.id), true })
}

// Show is SHOW GLOBAL VARIABLES, in order of name.
func (g *Globals) Show() []Row {
	return show(func(v *Variable) (Value, bool) { return g.vals[v.id], v.Scope != SessionOnly })
}

func show(get func(*Variable) (Value, bool)) []Row {
	var rows []Row
	for _, v := range variables {
		if val, ok := get(v); ok {
			rows = append(rows, Row{Name: v.Name, Value: v.Show(val), Default: v.Show(v.Default)})
		}
	}
	return rows
}

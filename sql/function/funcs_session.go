package function

import (
	"strconv"
	"time"

	"dorisgo/doriserr"
)

var sessionFuncs = map[string]entry{
	"database": takes(0, 0, currentDB), "schema": takes(0, 0, currentDB),
	"version":         takes(0, 0, func(t *Translator, _ []Value) (Value, error) { return StringLiteral(t.Version) }),
	"user":            takes(0, 0, currentUser),
	"current_user":    takes(0, 0, currentUser),
	"session_user":    takes(0, 0, currentUser),
	"system_user":     takes(0, 0, currentUser),
	"connection_id":   takes(0, 0, func(t *Translator, _ []Value) (Value, error) { return Constant(t.ConnectionID) }),
	"current_catalog": takes(0, 0, func(*Translator, []Value) (Value, error) { return StringLiteral("internal") }),
	"found_rows":      takes(0, 0, func(t *Translator, _ []Value) (Value, error) { return Constant(t.FoundRows) }),
	"row_count":       takes(0, 0, func(t *Translator, _ []Value) (Value, error) { return Constant(t.RowCount) }),
	"sleep":           takes(1, 1, sleep),
	"last_insert_id":  takes(0, 0, func(t *Translator, _ []Value) (Value, error) { return Constant(t.LastInsertID) }),
}

func currentDB(t *Translator, _ []Value) (Value, error) {
	if t.DB == "" {
		return Null, nil
	}
	return StringLiteral(t.DB)
}

func currentUser(t *Translator, _ []Value) (Value, error) { return StringLiteral(t.User) }

// maxSleep keeps the sum of all calls from overflowing.
const maxSleep = 365 * 24 * time.Hour

// sleep leaves the waiting to the caller: in the engine it would hold a thread that
// other queries need. Its value is 1, as in Doris.
func sleep(t *Translator, a []Value) (Value, error) {
	t.Volatile++
	if a[0].Null {
		return t.Cast(Null, IntType)
	}
	if !t.MaySleep {
		return Value{}, Unsupported("sleep outside a SELECT that returns rows to the client")
	}
	seconds, err := strconv.ParseFloat(LiteralText(t.Number(a[0])), 64)
	if err != nil || seconds < 0 {
		return Value{}, doriserr.New(doriserr.Analysis, "the argument of sleep must be a constant number of seconds, 0 or more")
	}
	t.Sleep = min(t.Sleep+time.Duration(min(seconds, maxSleep.Seconds())*float64(time.Second)), maxSleep)
	return integerLiteral("1"), nil
}

package expr

import "dorisgo/doriserr"

// Budget bounds what a statement becomes, which can be far larger than its text: functions repeat
// their arguments, and a name stands for a whole expression or table. A rule that repeats something
// as often as the statement likes takes its bytes first.
type Budget struct {
	// Bytes of SQL are left. They are negative if there were not enough.
	Bytes int
	// Ended is the Err of the statement's context; nil for none.
	Ended func() error
}

// Take uses up n bytes for what is named. It also fails once the statement has ended.
func (b *Budget) Take(n int, what string) error {
	b.Bytes -= n
	if b.Bytes < 0 {
		return TooComplex("%s is repeated too often", what)
	}
	return b.Err()
}

// Err is why the statement was canceled, or nil.
func (b *Budget) Err() error {
	if b.Ended == nil {
		return nil
	}
	return b.Ended()
}

// TooComplex refuses a statement that exceeds a limit.
func TooComplex(why string, args ...any) error {
	return doriserr.New(doriserr.Analysis, "the statement is too complex: "+why, args...)
}

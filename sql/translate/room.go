package translate

import (
	"dorisgo/doriserr"
	"dorisgo/sql/syntax"
)

// What a statement becomes can be far larger than its text: functions repeat their arguments
// (bind.go), and a name stands for a whole expression or table. So all that is made is taken from
// translator.room, and a rule that repeats something as often as the statement likes takes
// its room first.

const (
	// baseRoom is how many bytes of SQL even the shortest statement may become; each byte
	// of its text adds roomPerByte.
	baseRoom    = 8 << 20
	roomPerByte = 32
	// columnRoom is what a column of a table, or of a *, takes at each mention.
	columnRoom = 16
)

// roomFor is the room of a statement. Nodes that a program has built have no text, but those
// below them may.
func roomFor(root syntax.Node) int {
	room := baseRoom
	syntax.Walk(root, func(n syntax.Node) bool {
		room += roomPerByte * len(n.Source().Text)
		return n.Source().Text == ""
	})
	return room
}

// take uses up n bytes for what is named. It also fails once the statement has ended.
func (t *translator) take(n int, what string) error {
	if t.room -= n; t.room < 0 {
		return tooComplex(what + " is repeated too often")
	}
	return t.ended()
}

// ended is why nobody waits for the translation any more, or nil.
func (t *translator) ended() error {
	if t.env.Ended == nil {
		return nil
	}
	return t.env.Ended()
}

func tooComplex(why string) error {
	return doriserr.New(doriserr.Analysis, "the statement is too complex: %s", why)
}

package token

// Programs are the kinds of things with code or state of their own that MySQL's dumps create.
var Programs = []string{"TRIGGER", "PROCEDURE", "FUNCTION", "EVENT", "SEQUENCE"}

// Program is the one of Programs that a statement creates, and where that word ends; "" for none.
func Program(sql []byte, noBackslash bool) (kind string, end int) {
	l := Scanner{Lexer: Lexer{Src: sql, NoBackslash: noBackslash}}
	t := l.Next()
	if !t.IsWord(sql, "CREATE") {
		return "", 0
	}
	if t = l.Next(); t.IsWord(sql, "OR") {
		l.Next()
		t = l.Next()
	}
	if t.IsWord(sql, "DEFINER") {
		l.Next()
		l.Next()
		// The user may have a host, or be CURRENT_USER().
		for t = l.Next(); t.Kind != Word && t.Kind != EOF && !t.Is(sql, ';'); {
			t = l.Next()
		}
	}
	for _, kind := range Programs {
		if t.IsWord(sql, kind) {
			return kind, t.End
		}
	}
	return "", 0
}

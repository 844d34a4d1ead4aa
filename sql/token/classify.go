package token

// Class says which part of the product reads a statement.
type Class uint8

// The classes.
const (
	// Empty has no token besides semicolons: nothing to do, answered OK.
	Empty Class = iota
	// Query returns rows from tables: SELECT, WITH, VALUES, a parenthesis.
	Query
	// Insert is INSERT in all its forms, and REPLACE.
	Insert
	// Update and Delete change rows.
	Update
	Delete
	// Command is everything else, read by sql/ddl.
	Command
)

// Classify looks at the first token after blanks, comments and semicolons.
func Classify(sql []byte) Class { return ClassifyMode(sql, false) }

// ClassifyMode is Classify with or without NO_BACKSLASH_ESCAPES, which matters for the strings of a WITH.
func ClassifyMode(sql []byte, noBackslash bool) Class {
	l := Lexer{Src: sql, NoBackslash: noBackslash}
	t := l.Next()
	for t.Is(sql, ';') {
		t = l.Next()
	}
	switch {
	case t.Kind == EOF:
		return Empty
	case t.IsWord(sql, "INSERT"), t.IsWord(sql, "REPLACE"):
		return Insert
	case t.IsWord(sql, "SELECT"), t.IsWord(sql, "VALUES"), t.Is(sql, '('):
		return Query
	case t.IsWord(sql, "UPDATE"):
		return Update
	case t.IsWord(sql, "DELETE"):
		return Delete
	case t.IsWord(sql, "WITH"):
		return afterWith(l)
	}
	return Command
}

// afterWith is the class of the statement that follows the subqueries of WITH.
func afterWith(l Lexer) Class {
	for depth := 0; ; {
		switch t := l.Next(); {
		case t.Kind == EOF, t.Is(l.Src, ';'), depth == 0 && (t.IsWord(l.Src, "SELECT") || t.IsWord(l.Src, "FOR")):
			return Query
		case t.Is(l.Src, '('):
			depth++
		case t.Is(l.Src, ')'):
			depth--
		case depth == 0 && t.IsWord(l.Src, "UPDATE"):
			return Update
		case depth == 0 && t.IsWord(l.Src, "DELETE"):
			return Delete
		case depth == 0 && (t.IsWord(l.Src, "INSERT") || t.IsWord(l.Src, "REPLACE")) && !l.Peek().Is(l.Src, '('):
			return Insert
		}
	}
}

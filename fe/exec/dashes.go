package exec

import (
	"fmt"

	"dorisgo/doriserr"
	"dorisgo/sql/token"
)

// dashAdvice ends each message about two dashes.
const dashAdvice = "write '-- ' with a blank for a comment, or '- -' for two minus signs"

// normalize returns a client's statement as the parsers read it, even with an error. The warning may be empty.
func (s *Session) normalize(sql []byte) (text []byte, warning string, err error) {
	s.noBackslash = s.vars.NoBackslashEscapes()
	text, doubt, line := token.Normalize(sql, s.noBackslash)
	switch {
	case doubt == token.NoDoubt:
	case doubt == token.NumberEndsLine, doubt == token.NumberEndsWhere && s.trimsStatements:
		err = doriserr.New(doriserr.Parse, "'--' and a number at the end of line %d may be a comment or arithmetic: %s", line, dashAdvice)
	case doubt == token.MaybeSigns:
		warning = fmt.Sprintf("'--' in line %d is read as a comment: %s", line, dashAdvice)
	default:
		warning = fmt.Sprintf("'--' in line %d is read as two minus signs: %s", line, dashAdvice)
	}
	return text, warning, err
}

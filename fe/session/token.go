package session

import (
	"dorisgo/doriserr"
	"dorisgo/meta/txn"
)

// tokenVars give the INSERTs of a session their tokens. A global one would make repeats
// of unrelated loads.
var tokenVars = []*Variable{
	{Name: "group_commit_token", Default: String(""), Scope: SessionOnly, check: checkToken},
	{Name: "group_commit_token_number", Default: Int(1), Scope: SessionOnly, Min: 1, Max: 1 << 62},
}

var tokenID, tokenNumberID = mustID("group_commit_token"), mustID("group_commit_token_number")

func checkToken(name, text string) (string, error) {
	if len(text) > txn.MaxTokenText {
		return "", doriserr.New(doriserr.WrongVariableValue, "Variable '%s' can't be set to a value of more than %d bytes", name, txn.MaxTokenText)
	}
	return text, nil
}

// NextToken returns the key of the next INSERT's token, and counts that INSERT. It is 0
// while group_commit_token is empty.
func (s *Session) NextToken() uint64 {
	if s.token == "" {
		return 0
	}
	number := s.value(tokenNumberID).Int
	s.over[tokenNumberID] = Int(number + 1)
	return txn.TokenKey(s.token, number)
}

package session

import (
	"dorisgo/doriserr"
	"dorisgo/fe/result"
	"dorisgo/internal/spell"
)

func errUnknown(name string) error {
	names := make([]string, len(variables))
	for i, v := range variables {
		names[i] = v.Name
	}
	return doriserr.New(doriserr.UnknownVariable, "Unknown system variable '%s'%s", name, spell.Suggest(name, names))
}

func errWrongValue(name, val, expected string) error {
	return doriserr.New(doriserr.WrongVariableValue, "Variable '%s' can't be set to the value of '%s': expected %s", name, val, expected)
}

func errWrongType(name, expected string) error {
	return result.Errorf(1232, "42000", "Incorrect argument type to variable '%s': expected %s", name, expected)
}

func errReadOnly(name string) error {
	return result.Errorf(1238, "HY000", "Variable '%s' is a read only variable", name)
}

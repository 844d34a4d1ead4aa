package session

import (
	"time"

	"dorisgo/fe/result"
	"dorisgo/value"
)

// SystemZone is the name of the process's time zone.
var SystemZone = value.SystemZone

// LoadLocation finds a time zone as value.ParseZone does. The stored form of the name is returned too.
func LoadLocation(text string) (*time.Location, string, error) {
	loc, err := value.ParseZone(text)
	if err != nil {
		return nil, "", result.Errorf(1298, "HY000", "Unknown or incorrect time zone: '%s': expected a name such as 'Europe/Berlin' or an offset such as '+02:00'", text)
	}
	return loc, loc.String(), nil
}

func checkTimeZone(_, text string) (string, error) {
	_, name, err := LoadLocation(text)
	return name, err
}

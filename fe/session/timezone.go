package session

import (
	"os"
	"strings"
	"sync"
	"time"

	"dorisgo/value"
)

// SystemZone is the name of the process's time zone.
var SystemZone = sync.OnceValue(func() string {
	name := time.Local.String()
	if name == "Local" {
		if target, err := os.Readlink("/etc/localtime"); err == nil {
			if _, zone, ok := strings.Cut(target, "zoneinfo/"); ok {
				name = zone
			}
		}
	}
	if _, err := time.LoadLocation(name); err != nil || name == "Local" || name == "" {
		return "Etc/UTC"
	}
	return name
})

// LoadLocation finds a time zone as value.ParseZone does, or the process's by the name
// SYSTEM. The stored form of the name is returned too.
func LoadLocation(text string) (*time.Location, string, error) {
	name := text
	if strings.EqualFold(strings.TrimSpace(text), "SYSTEM") {
		name = SystemZone()
	}
	loc, err := value.ParseZone(name)
	if err != nil {
		return nil, "", errTimeZone(text)
	}
	return loc, loc.String(), nil
}

func checkTimeZone(_, text string) (string, error) {
	_, name, err := LoadLocation(text)
	return name, err
}

package conf

import (
	"fmt"
	"math"
	"os"
	"strconv"
	"strings"
	"sync/atomic"
	"time"

	"github.com/docker/go-units"

	"dorisgo/internal/latest"
)

// Int is an integer key.
type Int struct {
	v atomic.Int64
	// takesAuto says that the key also takes the word auto.
	takesAuto bool
}

// The word auto, and the number that stands for it.
const (
	autoWord   = "auto"
	autoNumber = -1
)

// Get is the present value, or -1 for auto.
func (i *Int) Get() int64 { return i.v.Load() }

// IsAuto reports whether the key is set to the word auto.
func (i *Int) IsAuto() bool { return i.takesAuto && i.v.Load() == autoNumber }

// Int is the value as an int.
func (i *Int) Int() int { return int(i.v.Load()) }

// Seconds is the value of a key that counts seconds.
func (i *Int) Seconds() time.Duration { return time.Duration(i.v.Load()) * time.Second }

// Millis is the value of a key that counts milliseconds.
func (i *Int) Millis() time.Duration { return time.Duration(i.v.Load()) * time.Millisecond }

func (i *Int) String() string {
	if i.IsAuto() {
		return autoWord
	}
	return strconv.FormatInt(i.v.Load(), 10)
}

func (i *Int) parse(text string) (func(), float64, error) {
	n, err := strconv.ParseInt(text, 10, 64)
	if err != nil && i.takesAuto {
		return nil, 0, fmt.Errorf("%q is neither an integer nor %s", text, autoWord)
	}
	if err != nil {
		return nil, 0, fmt.Errorf("%q is not an integer", text)
	}
	return func() { i.v.Store(n) }, float64(n), nil
}

// Bool is a boolean key.
type Bool struct{ v atomic.Bool }

// Get is the present value.
func (b *Bool) Get() bool { return b.v.Load() }

func (b *Bool) String() string { return strconv.FormatBool(b.v.Load()) }

func (b *Bool) parse(text string) (func(), float64, error) {
	var x bool
	switch strings.ToLower(text) {
	case "true":
		x = true
	case "false":
	default:
		return nil, 0, fmt.Errorf("%q is neither true nor false", text)
	}
	return func() { b.v.Store(x) }, 0, nil
}

// Text is a key with free text.
type Text struct{ v latest.Value[string] }

// Get is the present value.
func (t *Text) Get() string { return t.v.Get() }

func (t *Text) String() string { return t.Get() }

// List is the value of a key that lists things with a separator, without
// blanks and empty entries.
func (t *Text) List(sep string) []string {
	var list []string
	for s := range strings.SplitSeq(t.Get(), sep) {
		if s = strings.TrimSpace(s); s != "" {
			list = append(list, s)
		}
	}
	return list
}

func (t *Text) parse(text string) (func(), float64, error) {
	return func() { t.v.Set(text) }, 0, nil
}

// secretFile is the path of a file that has the value of a secret key.
type secretFile struct {
	Text
	into *field
}

func (s *secretFile) parse(path string) (func(), float64, error) {
	if path == "" {
		return func() { s.v.Set(path) }, 0, nil
	}
	data, err := os.ReadFile(path)
	if err != nil {
		return nil, 0, err
	}
	line, _, _ := strings.Cut(string(data), "\n")
	value := strings.TrimSpace(line)
	if value == "" {
		return nil, 0, fmt.Errorf("the first line of %s is empty", path)
	}
	store, _, err := s.into.at.parse(value)
	return func() { store(); s.v.Set(path) }, 0, err
}

// Size is a key in bytes, or in percent of something that the user of the key
// knows.
type Size struct{ Text }

// Bytes is the value; total is what a percentage is of.
func (s *Size) Bytes(total int64) int64 {
	n, percent, _ := parseSize(s.Get()) // it was checked when it was set
	if percent {
		return int64(n / 100 * float64(total))
	}
	return int64(n)
}

func (s *Size) parse(text string) (func(), float64, error) {
	if _, _, err := parseSize(text); err != nil {
		return nil, 0, err
	}
	return s.Text.parse(text)
}

// parseSize reads "10%", "67108864", "64M", "64MB" or "1.5G".
func parseSize(text string) (n float64, percent bool, err error) {
	s, percent := strings.CutSuffix(strings.TrimSpace(text), "%")
	most := 100.0
	if percent {
		n, err = strconv.ParseFloat(strings.TrimSpace(s), 64)
	} else {
		var bytes int64
		bytes, err = units.RAMInBytes(s)
		n = float64(bytes)
		most = 1 << 62 // an overflow gives either extreme of an int64
	}
	if err != nil || math.IsNaN(n) || n < 0 || n > most {
		return 0, false, fmt.Errorf("%q is neither a size (like 64M) nor a percentage", text)
	}
	return n, percent, nil
}

// inBytes writes a size such as 64M as an integer. Any other text stays as it is.
func inBytes(text string) string {
	n, percent, err := parseSize(text)
	if err != nil || percent || !strings.ContainsAny(text, "KMGTkmgt") {
		return text
	}
	return strconv.FormatInt(int64(n), 10)
}

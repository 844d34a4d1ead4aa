package sniff

import (
	"bytes"
	"context"
	"fmt"
	"io"
	"strings"
	"unicode"
	"unicode/utf8"

	"golang.org/x/text/encoding"
	"golang.org/x/text/encoding/charmap"
	"golang.org/x/text/encoding/htmlindex"
	"golang.org/x/text/encoding/ianaindex"
	utf16 "golang.org/x/text/encoding/unicode"
	"golang.org/x/text/encoding/unicode/utf32"
)

const byteOrderMark = "\ufeff"

// compressions are known by their first bytes.
var compressions = []struct{ magic, name string }{
	{"\x1f\x8b\x08", "gz"}, {"\x28\xb5\x2f\xfd", "zstd"}, {"\x04\x22\x4d\x18", "lz4"}, {"\xff\x06\x00\x00sNaPpY", "snappy"},
}

func compressionOf(b []byte) string {
	for _, c := range compressions {
		if bytes.HasPrefix(b, []byte(c.magic)) {
			return c.name
		}
	}
	if len(b) >= 10 && string(b[:3]) == "BZh" && string(b[4:10]) == "1AY&SY" {
		return "bz2"
	}
	return ""
}

// unpack takes the sample, of the unpacked bytes.
func (f *File) unpack(ctx context.Context) (err error) {
	s, n := f.source, SampleBytes
	if f.o.StreamBytes > 0 && s.Once() {
		n = int(min(SampleBytes, max(f.o.StreamBytes, 4<<10)))
	}
	unpack := s.Unpack
	if f.sample, err = s.Peek(ctx, n); err != nil {
		return err
	}
	if found := compressionOf(f.sample); found != "" && unpack == "" && f.packed == "" {
		unpack, s.Unpack, s.Size = found, found, -1
		if f.sample, err = s.Peek(ctx, n); err != nil {
			return err
		}
	}
	if unpack != "" {
		f.find("compressed (%s)", unpack)
	}
	f.whole = len(f.sample) < n
	return f.read(bytes.NewReader(f.sample), false, func(r io.Reader) error {
		// The sample may end within a block. Of other damage the server tells.
		f.sample, err = io.ReadAll(io.LimitReader(r, SampleBytes))
		f.whole = f.whole && err == nil && len(f.sample) < SampleBytes
		return nil
	})
}

// wideEncodings are known by their byte order marks, the longer ones first.
var wideEncodings = []struct {
	mark, name string
	encoding.Encoding
}{
	{"\xff\xfe\x00\x00", "UTF-32LE", utf32.UTF32(utf32.LittleEndian, utf32.IgnoreBOM)},
	{"\x00\x00\xfe\xff", "UTF-32BE", utf32.UTF32(utf32.BigEndian, utf32.IgnoreBOM)},
	{"\xff\xfe", "UTF-16LE", utf16.UTF16(utf16.LittleEndian, utf16.IgnoreBOM)},
	{"\xfe\xff", "UTF-16BE", utf16.UTF16(utf16.BigEndian, utf16.IgnoreBOM)},
}

func encodingOf(name string) (encoding.Encoding, error) {
	for _, w := range wideEncodings {
		if strings.EqualFold(name, w.name) {
			return w.Encoding, nil
		}
	}
	if e, err := htmlindex.Get(name); err == nil && e != encoding.Replacement {
		return e, nil
	}
	if e, err := ianaindex.IANA.Encoding(name); err == nil && e != nil && e != encoding.Replacement {
		return e, nil
	}
	return nil, fmt.Errorf("--encoding %s is not known: give a name such as utf-8, utf-16le, windows-1252, windows-1251, macintosh, gbk, shift_jis or euc-kr", name)
}

// decode finds the encoding, and turns the sample into UTF-8.
func (f *File) decode() error {
	name := wideName(f.sample)
	if given := f.o.Encoding; given != "" && (name == "" || !strings.HasPrefix(name, strings.ToUpper(given))) {
		name = given
	}
	if name == "" && !f.o.AnyBytes && !bytes.HasPrefix(f.sample, []byte(byteOrderMark)) {
		var err error
		if name, err = f.narrowName(); err != nil {
			return err
		}
	}
	if name == "" {
		return nil
	}
	e, err := encodingOf(name)
	if err != nil || e == utf16.UTF8 {
		return err
	}
	eol, err := e.NewEncoder().String("\n")
	if f.encoding, f.wide = e, eol != "\n"; err != nil {
		return err
	}
	f.find("in %s", name)
	f.sample, err = e.NewDecoder().Bytes(f.sample)
	return err
}

// decoded is a text of a file with an encoding, in UTF-8.
func (f *File) decoded(r io.Reader) io.Reader { return f.encoding.NewDecoder().Reader(r) }

// wideName names the encoding of a text with a byte order mark, or with a zero in most of
// its odd or even bytes and hardly any of the others.
func wideName(b []byte) string {
	for _, w := range wideEncodings {
		if bytes.HasPrefix(b, []byte(w.mark)) {
			return w.name
		}
	}
	var zeros [2]int
	for i, c := range b {
		if c == 0 {
			zeros[i%2]++
		}
	}
	switch {
	case zeros[1] > len(b)/4 && zeros[0] <= zeros[1]/10 && bytes.Contains(b, []byte("\n\x00")):
		return "UTF-16LE"
	case zeros[0] > len(b)/4 && zeros[1] <= zeros[0]/10 && bytes.Contains(b, []byte("\x00\n")):
		return "UTF-16BE"
	}
	return ""
}

// narrowName names the encoding of a sample that is not UTF-8. No bytes prove one, so only
// the commonest is taken, where it gives Western words, and with a warning.
func (f *File) narrowName() (string, error) {
	text := f.lines()
	if utf8.Valid(text) {
		return "", nil
	}
	bad, good, first := 0, 0, 0
	for i := 0; i < len(text); {
		r, n := utf8.DecodeRune(text[i:])
		if r == utf8.RuneError && n == 1 {
			if bad++; bad == 1 {
				first = i
			}
		} else if n > 1 {
			good++
		}
		i += n
	}
	if good >= bad || !f.whole && first > len(text)-utf8.UTFMax {
		return "", nil // damaged UTF-8: its chunk is refused
	}
	from := bytes.LastIndexAny(text[:first], "\r\n\t,;|\"") + 1
	word := text[from:min(len(text), first+24)]
	if i := bytes.IndexAny(word, "\r\n\t,;\""); i >= 0 {
		word = word[:i]
	}
	line := 1 + bytes.Count(text[:first], []byte("\n"))
	if good == 0 && western(text) {
		f.warn("line %d is not UTF-8; read as windows-1252 it has %q. If that is wrong, name the encoding with --encoding", line, readAs(charmap.Windows1252, word))
		return "windows-1252", nil
	}
	var readings []string
	for _, name := range []string{"windows-1252", "windows-1250", "windows-1251", "macintosh", "ibm850", "gbk", "big5", "shift_jis", "euc-kr"} {
		if e, err := encodingOf(name); err == nil && !strings.ContainsRune(readAs(e, word), utf8.RuneError) {
			readings = append(readings, fmt.Sprintf("%q in %s", readAs(e, word), name))
		}
	}
	return "", fmt.Errorf("line %d is not valid UTF-8: name the encoding with --encoding. It has %s", line, strings.Join(readings, ", "))
}

func readAs(e encoding.Encoding, b []byte) string {
	out, err := e.NewDecoder().Bytes(b)
	if err != nil {
		return string(utf8.RuneError)
	}
	return string(out)
}

// western reports whether a text is made of words and signs in windows-1252: accented
// letters among plain ones, no capital after a small letter, no sign inside a word.
func western(text []byte) bool {
	at := func(i int) rune {
		if i < 0 || i >= len(text) {
			return ' '
		}
		return charmap.Windows1252.DecodeByte(text[i])
	}
	run := 0
	for i, c := range text {
		if c < utf8.RuneSelf {
			run = 0
			continue
		}
		before, r, after := at(i-1), at(i), at(i+1)
		switch run++; {
		case run > 2:
			return false
		case strings.ContainsRune("\u00a0’–—…°²³®™”»", r):
		case strings.ContainsRune("€£¥§©µºª‘“„«¡¿·•±×½¼", r):
			if unicode.IsLetter(before) && r != 'º' && r != 'ª' {
				return false
			}
		case !unicode.IsLetter(r), r == 'ˆ', r == 'ƒ', unicode.IsUpper(r) && unicode.IsLower(before):
			return false
		case run == 2 && !unicode.IsLetter(at(i-2)) && !unicode.IsLetter(after):
			return false // two bytes alone are rather one character
		}
	}
	return true
}

package csv

import (
	"encoding/hex"
	"strings"

	"dorisgo/doriserr"
)

// Separator reads a column_separator or line_delimiter header: plain text, in
// which \x and pairs of hex digits stand for bytes, and \n, \r, \t, \0, \\
// for what they do everywhere. Other backslashes are themselves.
//
// An HTTP server drops spaces and tabs around a header's value and refuses
// other control characters, so those have to be written that way.
func Separator(header string) (string, error) {
	if header == "" {
		return "", doriserr.New(doriserr.Analysis, "Column separator is null or empty")
	}
	var out strings.Builder
	for i := 0; i < len(header); {
		c := header[i]
		if c != '\\' || i+1 == len(header) {
			out.WriteByte(c)
			i++
			continue
		}
		i += 2
		switch letter := strings.IndexByte(`nrt0\`, header[i-1]); {
		case letter >= 0:
			out.WriteByte("\n\r\t\x00\\"[letter])
		case header[i-1] == 'x', header[i-1] == 'X':
			n, err := hexRun(&out, header[i:])
			if err != nil {
				return "", err
			}
			i += n
		default:
			out.WriteString(header[i-2 : i])
		}
	}
	return out.String(), nil
}

// hexRun writes the bytes that the hex digits at the start of s stand for.
func hexRun(out *strings.Builder, s string) (int, error) {
	n := 0
	for n < len(s) && strings.IndexByte("0123456789abcdefABCDEF", s[n]) >= 0 {
		n++
	}
	switch {
	case s == "":
		return 0, doriserr.New(doriserr.Analysis, "Hex str is empty")
	case n == 0:
		return 0, doriserr.New(doriserr.Analysis, "Hex str format error")
	case n%2 != 0:
		return 0, doriserr.New(doriserr.Analysis, "Hex str length error")
	}
	b, err := hex.DecodeString(s[:n])
	out.Write(b)
	return n, err
}

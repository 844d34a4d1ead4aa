package duck

import (
	"bytes"
	"compress/zlib"
	"crypto/sha256"
	"crypto/sha512"
	"encoding/binary"
	"encoding/hex"
	"fmt"
	"hash/crc32"
	"io"
	"net/url"
	"strconv"
	"strings"
	"unicode"
	"unicode/utf8"

	"github.com/twmb/murmur3"
	"github.com/zeebo/xxh3"
)

func digestOf(a []string) (string, bool) {
	seed, err := strconv.ParseInt(a[2], 10, 64)
	sum := digest(a[0], a[1], seed)
	return sum, err == nil && sum != ""
}

// digest is a hash as SQL shows it, or empty for an unknown algorithm.
func digest(algorithm, text string, seed int64) string {
	switch algorithm {
	case "crc32":
		return strconv.FormatUint(uint64(crc32.ChecksumIEEE([]byte(text))), 10)
	case "murmur3":
		return strconv.Itoa(int(int32(murmur3.SeedStringSum32(uint32(seed), text))))
	case "xxh3":
		return strconv.FormatInt(int64(xxh3.HashStringSeed(text, uint64(seed))), 10)
	case "sha224":
		return fmt.Sprintf("%x", sha256.Sum224([]byte(text)))
	case "sha384":
		return fmt.Sprintf("%x", sha512.Sum384([]byte(text)))
	case "sha512":
		return fmt.Sprintf("%x", sha512.Sum512([]byte(text)))
	}
	return ""
}

// compress writes MySQL's format: the length in four bytes, then a zlib stream.
func compress(c call) {
	z := zlib.NewWriter(nil)
	c.eachText(func(a []string) (string, bool) {
		raw, err := hex.DecodeString(a[0])
		if err != nil || len(raw) == 0 {
			return "", err == nil
		}
		out := bytes.NewBuffer(binary.LittleEndian.AppendUint32(nil, uint32(len(raw))))
		z.Reset(out)
		if _, err = z.Write(raw); err == nil {
			err = z.Close()
		}
		return fmt.Sprintf("%X", out.Bytes()), err == nil
	})
}

// maxUncompressed bounds what a few bytes may expand to.
const maxUncompressed = 1 << 20

func uncompress(c call) {
	c.eachText(func(a []string) (string, bool) {
		raw, err := hex.DecodeString(a[0])
		if err != nil || len(raw) <= 4 {
			return "", a[0] == ""
		}
		z, err := zlib.NewReader(bytes.NewReader(raw[4:]))
		if err != nil {
			return "", false
		}
		size := int64(binary.LittleEndian.Uint32(raw))
		if size > maxUncompressed {
			c.fail("uncompress would make a text longer than 1 MB")
			return "", false
		}
		out, err := io.ReadAll(io.LimitReader(z, size+1))
		return fmt.Sprintf("%X", out), err == nil && int64(len(out)) == size
	})
}

func formDecode(a []string) (string, bool) {
	s, err := url.QueryUnescape(a[0])
	return s, err == nil && utf8.ValidString(s)
}

func initcap(a []string) (string, bool) {
	inWord := false
	return strings.Map(func(c rune) rune {
		first := !inWord
		inWord = unicode.In(c, unicode.Letter, unicode.Digit, unicode.Mark)
		if first {
			return unicode.ToTitle(c)
		}
		return unicode.ToLower(c)
	}, a[0]), true
}

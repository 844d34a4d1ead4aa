package bulkload

import (
	"crypto/sha256"
	"encoding/base64"
	"encoding/binary"
	"fmt"
	"hash"
	"hash/crc32"
	"regexp"
	"strings"

	"dorisgo/meta"
)

// DefaultPrefix starts labels unless the user gives another.
const DefaultPrefix = "dorisgo_load"

// Of a prefix of up to maxPrefix characters, a label's 128 have room for keptPrefix.
const maxPrefix, keptPrefix = 64, 36

var prefixRule = regexp.MustCompile(`^[-_A-Za-z0-9:]+$`)

func checkPrefix(p string) error {
	if len(p) > maxPrefix || !prefixRule.MatchString(p) {
		return fmt.Errorf("the label prefix %q must be 1 to %d of the characters A-Z, a-z, 0-9, -, _ and :", p, maxPrefix)
	}
	return nil
}

// labelStart is what the labels of a prefix begin with.
func labelStart(prefix string) string {
	if len(prefix) > keptPrefix {
		prefix = fmt.Sprintf("%s%08x", prefix[:keptPrefix-8], checksum([]byte(prefix)))
	}
	return prefix + meta.ChunkMark
}

// newHash starts the hash of a chunk, with form.meaning.
func newHash(meaning string) hash.Hash {
	h := sha256.New()
	h.Write([]byte(meaning))
	h.Write([]byte{0})
	return h
}

func checksum(b []byte) uint32 { return crc32.ChecksumIEEE(b) }

// fileID names a version of a file: it stays while lines are appended.
type fileID struct {
	// Name and Folder are hashes: see identify. Version counts from a hash of the table and its era, since labels are a database's.
	Name            uint64
	Folder, Version uint32
}

// stamp is what a label says of its chunk. Clusters keep labels, so its layout and its hashes cannot change.
type stamp struct {
	File         fileID
	Offset, Size int64
	// Head is the checksum of the first headBytes, by which the chunk is found at another offset.
	Head uint32
	Sum  [sumBytes]byte
}

const (
	headBytes = 1024
	sumBytes  = 14
	// placeChars are those of File and Offset in a label.
	placeChars = 32
)

func (s *stamp) label(start string) string {
	b, _ := binary.Append(nil, binary.BigEndian, s) // its size is fixed
	text := base64.RawURLEncoding.EncodeToString(b)
	return start + text[:placeChars] + ":" + text[placeChars:] + ":"
}

func parseLabel(start, label string) (s stamp, ok bool) {
	b, err := base64.RawURLEncoding.DecodeString(strings.ReplaceAll(strings.TrimPrefix(label, start), ":", ""))
	if err == nil {
		_, err = binary.Decode(b, binary.BigEndian, &s)
	}
	return s, err == nil && s.Offset >= 0 && s.Size > 0 && s.label(start) == label
}

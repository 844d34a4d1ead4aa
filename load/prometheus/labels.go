package prometheus

import (
	"bytes"
	"encoding/binary"
	"fmt"
	"slices"
	"unicode/utf8"

	"github.com/zeebo/xxh3"

	"dorisgo/value"
)

// maxLabelBytes bounds the names and values of one series.
const maxLabelBytes = 256 << 10

const nameLabel = "__name__"

type label struct{ name, value []byte }

// labelSet has the labels of one series at a time.
type labelSet struct {
	labels []label
	// size counts the bytes of all labels, also of those that did not fit.
	size int
	// name is the metric's.
	name []byte
	// hashed is the buffer of id.
	hashed []byte
}

func (s *labelSet) reset() { *s = labelSet{labels: s.labels[:0], hashed: s.hashed} }

// add skips a label with an empty value, which PromQL cannot tell from a missing one.
func (s *labelSet) add(name, value []byte) {
	s.size += len(name) + len(value) + len(`"":"",`)
	if len(value) == 0 || s.size > maxLabelBytes {
		return
	}
	s.labels = append(s.labels, label{name, value})
	if string(name) == nameLabel {
		s.name = value
	}
}

// id sorts the labels and hashes them.
func (s *labelSet) id() uint64 {
	slices.SortFunc(s.labels, func(a, b label) int { return bytes.Compare(a.name, b.name) })
	b := s.hashed[:0]
	for _, l := range s.labels {
		b = append(binary.AppendUvarint(b, uint64(len(l.name))), l.name...)
		b = append(binary.AppendUvarint(b, uint64(len(l.value))), l.value...)
	}
	s.hashed = b
	return xxh3.Hash(b)
}

// fault says why the sorted labels do not form a valid series, or returns "".
func (s *labelSet) fault() string {
	switch {
	case s.size > maxLabelBytes:
		return fmt.Sprintf("the size of the labels exceeds the limit of %d bytes", maxLabelBytes)
	case s.name == nil:
		return "the series has no label " + nameLabel
	}
	for i, l := range s.labels {
		switch {
		case len(l.name) == 0:
			return "a label has no name"
		case !utf8.Valid(l.name) || !utf8.Valid(l.value):
			return fmt.Sprintf("the label %.80q is not valid UTF-8", l.name)
		case i > 0 && bytes.Equal(l.name, s.labels[i-1].name):
			return fmt.Sprintf("the label %.80q has two values", l.name)
		}
	}
	return ""
}

// appendJSON appends the value of the column labels, which leaves out the metric's name.
func (s *labelSet) appendJSON(dst []byte) []byte {
	dst = append(dst, '{')
	for _, l := range s.labels {
		if string(l.name) != nameLabel {
			dst = append(value.AppendQuoted(dst, l.name), ':')
			dst = append(value.AppendQuoted(dst, l.value), ',')
		}
	}
	return append(bytes.TrimSuffix(dst, []byte(",")), '}')
}

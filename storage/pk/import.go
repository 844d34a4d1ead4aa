package pk

import (
	"bufio"
	"bytes"
	"encoding/binary"
	"errors"
	"fmt"
	"io"
	"slices"

	"github.com/cockroachdb/pebble/v2"

	"dorisgo/storage/keyrun"
	"dorisgo/storage/rowset"
)

// ExportsSorted reports whether Export writes the entries of a pinned index in the order of a run. ExportAt always does.
func (x Index) ExportsSorted() bool { return x.pinned.Complete() }

// Import replaces an index by what Export or ExportAt wrote. If the index has Runs, which must be empty, the
// entries must be sorted, and become one run. After an error the index must not be used.
func (x Index) Import(r io.Reader) error {
	if err := x.write(x.Clear); err != nil {
		return err
	}
	return x.write(func(b *pebble.Batch) error {
		set := func(k, v []byte) error {
			return errors.Join(b.Set(slices.Concat(x.Prefix, k), v, nil), x.spill(b, batchBytes))
		}
		if x.Runs == nil {
			return readPairs(r, set)
		}
		return x.Runs.Import(sortedEntries(r, set), x.Apply)
	})
}

// sortedEntries reads the entries of an export, and passes the pairs that no run holds to other.
func sortedEntries(r io.Reader, other func(k, v []byte) error) keyrun.Source {
	const historyPrefix = 1 + 8
	return func(visit func(key []byte, e keyrun.Entry, later int64) error) error {
		var key []byte
		var later int64
		return readPairs(r, func(k, v []byte) error {
			switch {
			case k[0] == sectionDeletes:
				return nil // a run needs no list of its deletes
			case k[0] != sectionKeys && k[0] != sectionHistory:
				return other(k, v)
			case k[0] == sectionKeys && bytes.Compare(k[1:], key) > 0:
				key, later = append(key[:0], k[1:]...), 0
			case k[0] == sectionKeys || len(k) <= historyPrefix || !bytes.Equal(k[historyPrefix:], key):
				return errors.New("the key index arrived damaged: its keys are out of order")
			}
			e, err := decodeEntry(v)
			if err == nil {
				err = visit(key, v, later)
			}
			later = e.Version
			return err
		})
	}
}

// readPairs visits what export wrote, and then checks its checksum. A pair is valid only during its visit.
func readPairs(r io.Reader, visit func(k, v []byte) error) (err error) {
	in, sum := bufio.NewReaderSize(r, 64<<10), rowset.NewHash()
	var k, v []byte
	for {
		if k, err = readField(in, k); err == nil {
			v, err = readField(in, v)
		}
		if err != nil {
			return fmt.Errorf("cannot read the key index: %w", err)
		}
		if len(k) == 0 {
			break
		}
		sum.Write(k)
		sum.Write(v)
		if err := visit(k, v); err != nil {
			return err
		}
	}
	if !bytes.Equal(v, sum.Sum(nil)) {
		return errors.New("the key index arrived damaged: its checksum differs")
	}
	return nil
}

// readField returns the next field in the memory of buf.
func readField(in *bufio.Reader, buf []byte) ([]byte, error) {
	const limit = 1 << 30
	n, err := binary.ReadUvarint(in)
	if err != nil {
		return nil, err
	}
	if n > limit {
		return nil, fmt.Errorf("a field has %d bytes", n)
	}
	buf = slices.Grow(buf[:0], int(n))[:n]
	_, err = io.ReadFull(in, buf)
	return buf, err
}

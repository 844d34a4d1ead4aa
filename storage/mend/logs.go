package mend

import (
	"encoding/binary"
	"errors"
	"fmt"
	"io/fs"
	"slices"
	"strconv"
	"strings"

	"github.com/cockroachdb/pebble/v2"

	"dorisgo/internal/bin"
)

// ErrNoManifest says that the MANIFEST which a Pebble names is missing.
var ErrNoManifest = errors.New("could not open manifest file")

// Logs is what CheckLogs found.
type Logs struct {
	Flips int
	// Lost says why the Pebble lacks its last writes; it is empty if nothing shows that.
	Lost string
	// Cut is the path of a log of which only Keep counts, and Later are the logs after it.
	Cut   string
	Keep  []byte
	Later []string
}

// CheckLogs reads the MANIFEST and the logs of a closed Pebble, and puts back bits that were
// flipped. Pebble itself takes most damage in them for the end, and deletes the files that it
// then does not know. ErrDamaged says that the MANIFEST is of no use.
func CheckLogs(o *pebble.Options, dir, manifest string) (l Logs, err error) {
	m, err := l.readManifest(o, manifest)
	if err != nil {
		return l, err
	}
	names, err := o.FS.List(dir)
	if err != nil {
		return l, err
	}
	all := numbered(names, ".log")
	if len(all) == 0 && m.sequence > firstSequence {
		l.Lost = "its log is missing"
	}
	path := func(n uint64, suffix string) string { return o.FS.PathJoin(dir, fmt.Sprintf("%06d%s", n, suffix)) }
	logs := slices.DeleteFunc(all, func(n uint64) bool { return n < m.firstLog })
	for i, n := range logs {
		if l.Cut != "" {
			l.Later = append(l.Later, path(n, ".log"))
		} else if err := l.readLog(o, &m, path(n, ".log"), uint32(n), i == len(logs)-1); err != nil {
			return l, err
		}
	}
	for _, n := range numbered(names, tableSuffix) {
		if n < m.nextFile || l.Lost != "" {
			continue
		}
		newest, err := newestIn(o, path(n, tableSuffix))
		if err != nil {
			return l, err
		}
		if newest >= m.sequence {
			l.Lost = "its MANIFEST lacks " + path(n, tableSuffix)
		}
	}
	return l, nil
}

// numbered are the numbers of the files with a suffix, ascending.
func numbered(names []string, suffix string) (out []uint64) {
	for _, name := range names {
		digits, ok := strings.CutSuffix(name, suffix)
		if n, err := strconv.ParseUint(digits, 10, 64); ok && err == nil {
			out = append(out, n)
		}
	}
	slices.Sort(out)
	return out
}

// firstSequence numbers the first write of a Pebble.
const firstSequence = 10

// state is how far a Pebble has come.
type state struct {
	// firstLog is the first log that is not in tables yet.
	firstLog, nextFile uint64
	// sequence is the highest number that the next write can have.
	sequence uint64
}

func (l *Logs) readManifest(o *pebble.Options, path string) (state, error) {
	m := state{sequence: firstSequence}
	f, err := readChunks(o.FS, path, 0)
	if errors.Is(err, fs.ErrNotExist) {
		// Like a missing directory: it may be found again, or an earlier one may be right.
		return m, fmt.Errorf("%w: %w", ErrNoManifest, err)
	}
	if unreadable(err) {
		return m, fmt.Errorf("%w: %w", ErrDamaged, err)
	}
	if err != nil {
		return m, err
	}
	end, flips, err := f.walk(o.FS, m.edit)
	l.Flips += flips
	if err == nil && (m.nextFile == 0 || f.continuesAfter(end)) {
		err = fmt.Errorf("%w: %s cannot be read at byte %d", ErrDamaged, path, end)
	}
	return m, err
}

// edit takes in the numbers that a record of the MANIFEST begins with.
func (m *state) edit(record []byte) bool {
	const comparer, firstLog, nextFile, lastSequence = 1, 2, 3, 4
	for in := bin.NewReader(record); in.Len() > 0 && in.Err() == nil; {
		switch tag, n := in.Uvarint(), in.Uvarint(); tag {
		case comparer:
			in.Bytes(int(n))
		case firstLog:
			m.firstLog = n
		case nextFile:
			m.nextFile = n
		case lastSequence:
			m.sequence = max(m.sequence, n+1)
		default:
			return true
		}
	}
	return true
}

func (l *Logs) readLog(o *pebble.Options, m *state, path string, number uint32, last bool) error {
	f, err := readChunks(o.FS, path, number)
	badSector := f != nil && unreadable(err)
	if err != nil && !badSector {
		return err
	}
	follows := true
	end, flips, err := f.walk(o.FS, func(batch []byte) bool {
		// A batch begins with the number of its first write and their count.
		if follows = len(batch) >= 12 && binary.LittleEndian.Uint64(batch) <= m.sequence; follows {
			m.sequence = max(m.sequence, binary.LittleEndian.Uint64(batch)+uint64(binary.LittleEndian.Uint32(batch[8:])))
		}
		return follows
	})
	l.Flips += flips
	switch {
	case !follows:
		l.Lost = fmt.Sprintf("the writes before byte %d of %s are missing", end, path)
	case badSector || !f.closedAt(end) && (!last || f.continuesAfter(end)):
		l.Lost = fmt.Sprintf("%s cannot be read at byte %d", path, end)
	default:
		return err
	}
	l.Cut, l.Keep = path, f.data[:min(end, len(f.data))]
	return err
}

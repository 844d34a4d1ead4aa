package wal

import (
	"errors"
	"fmt"
)

// The decisions that a caller makes by an error.
var (
	// ErrDead: a write or fsync of this file failed once; it takes nothing any
	// more, since a later fsync may succeed on lost pages.
	ErrDead = errors.New("wal: file is closed for ever after a failed write")
	// ErrMirror: the file is dead because its second copy is.
	ErrMirror = errors.New("wal: the second copy failed")
	// ErrClosed: the file was sealed.
	ErrClosed = errors.New("wal: file is sealed")
	// ErrNoSpace: the directory's limit (group_commit_wal_max_disk_limit) or
	// the disk has no room for the record. Nothing was written.
	ErrNoSpace = errors.New("wal: no space")
	// ErrTorn: the file ends in an unfinished frame; every record before it was
	// returned. The error is a *TornError.
	ErrTorn = errors.New("wal: torn tail")
	// ErrDamaged: a frame is bad and sound frames follow, or the header is bad
	// and bytes follow: acknowledged rows may be lost, a person must look.
	ErrDamaged = errors.New("wal: damaged")
	// ErrNoHeader: the file ends before its header is complete. If its group
	// began the file was emptied, or cut off, since.
	ErrNoHeader = errors.New("wal: file has no complete header")
	// ErrVersion: the file or directory was written by a later version of the format.
	ErrVersion = errors.New("wal: unknown format version")
)

// TornError says where the sound part of a file ends.
type TornError struct {
	// Offset is the length of the sound part, Bytes the length of the rest.
	Offset, Bytes int64
	// Cut says that the file has lost frames after they were written: what was acknowledged
	// from them is lost. A crash leaves whole blocks, and all that the length file names.
	Cut bool
}

// Error describes the tail.
func (e *TornError) Error() string {
	if e.Cut {
		return fmt.Sprintf("%v: the file was cut off, its frames end at offset %d", ErrTorn, e.Offset)
	}
	return fmt.Sprintf("%v: %d bytes after offset %d", ErrTorn, e.Bytes, e.Offset)
}

// Is makes errors.Is(err, ErrTorn) true.
func (e *TornError) Is(target error) bool { return target == ErrTorn }

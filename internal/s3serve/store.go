package s3serve

import (
	"bytes"
	"context"
	"io"
)

// Store has the objects of one node.
type Store interface {
	// Open is asked only for paths of its node, and for clients who may read the path's table. It
	// must not give an object of another table. For an object that is not there, or no longer, the
	// error is fs.ErrNotExist or of kind doriserr.VersionGone. Other errors make clients try again.
	Open(ctx context.Context, p Path) (Object, error)
}

// Object is an open object. It stays readable until it is closed, also if its pin expires.
type Object interface {
	io.ReaderAt
	io.Closer
	// Size is its length in bytes.
	Size() int64
}

// Bytes is an object in memory. Nobody may change b afterwards.
func Bytes(b []byte) Object { return objectOf(bytes.NewReader(b), int64(len(b))) }

// objectOf makes an object of a reader that holds nothing open.
func objectOf(r io.ReaderAt, size int64) Object { return nopCloser{io.NewSectionReader(r, 0, size)} }

type nopCloser struct{ *io.SectionReader }

// Close implements Object.
func (nopCloser) Close() error { return nil }

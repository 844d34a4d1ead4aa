// Package filestore reads and writes files that belong to users and not to the database:
// in one directory of this machine, or in a bucket of an S3 service.
//
// Invariants:
//   - No name leads out of the directory, neither by ".." nor by a symbolic link.
//   - A file has its name only once it is complete and published.
//   - No wait for a service is without a bound, and a failure that passes within seconds fails nothing.
//   - Requests are signed with the keys that the caller gave, with those of the pod's identity if
//     the caller asks for that, or not at all. No instance metadata service is ever asked.
//   - Errors contain neither keys nor the text of a server's reply.
package filestore

import (
	"context"
	"errors"
	"io"
	"io/fs"
	"iter"
)

// Store is a directory or a bucket. Names are relative to it and use slashes.
type Store interface {
	// Open opens a file for reading.
	Open(ctx context.Context, name string) (File, error)
	// Create starts a file that nobody sees yet. size is about what it will have at most.
	Create(name string, size int64) (Draft, error)
	// MakeFolder lets files be created in a folder.
	MakeFolder(name string) error
	// Remove removes files durably, if they exist.
	Remove(ctx context.Context, names ...string) error
	Close() error
	// list yields at least the files whose names start with prefix and have depth slashes.
	list(ctx context.Context, prefix string, depth int) iter.Seq2[string, error]
}

// File is one version of a file: reads never mix it with another that took its name.
type File interface {
	Size() int64
	// Range reads n bytes, at least one, from an offset.
	Range(ctx context.Context, offset, n int64) (io.ReadCloser, error)
	Close() error
}

// Draft is a file in the making: Write, Finish, Publish. It belongs to one goroutine.
type Draft interface {
	Write(ctx context.Context, p []byte) error
	// Finish makes the content durable and frees the buffers.
	Finish(ctx context.Context) error
	// Publish gives the file its name.
	Publish(ctx context.Context) error
	// Discard removes the file at any stage, even after Publish or the end of ctx.
	Discard(ctx context.Context) error
}

// Content writes a file.
type Content func(context.Context, io.Writer) error

// Bytes is the Content of a file that is in memory.
func Bytes(data []byte) Content {
	return func(_ context.Context, w io.Writer) error {
		_, err := w.Write(data)
		return err
	}
}

// Put writes a file of at most about size bytes. It is not an error if another writer was first. After an error the file may exist.
func Put(ctx context.Context, s Store, name string, size int64, content Content) error {
	d, err := s.Create(name, size)
	if err != nil {
		return err
	}
	if err = content(ctx, draftWriter{ctx, d}); err == nil {
		err = errors.Join(d.Finish(ctx), context.Cause(ctx))
	}
	if err != nil {
		return errors.Join(err, d.Discard(ctx))
	}
	// After any other failure the name may exist, and others may rely on it.
	if err = d.Publish(ctx); errors.Is(err, fs.ErrExist) {
		return d.Discard(ctx)
	}
	return err
}

type draftWriter struct {
	ctx   context.Context
	draft Draft
}

// Write implements io.Writer.
func (w draftWriter) Write(p []byte) (int, error) { return len(p), w.draft.Write(w.ctx, p) }

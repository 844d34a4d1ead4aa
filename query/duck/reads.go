package duck

import (
	"cmp"
	"context"
	"errors"
	"strings"

	"dorisgo/internal/filesum"
)

// watchedFile is a file whose damage DuckDB does not get to see. It ignores the CRCs of pages.
type watchedFile struct {
	watch
	file *File
}

// watch has the files of a relation checked for as long as the connection is open.
func (c *conn) watch(ctx context.Context, in *TableInput) error {
	var files []*File
	for i := range in.Files {
		files = append(files, &in.Files[i])
	}
	for i := range in.Runs {
		files = append(files, &in.Runs[i].File)
	}
	for _, f := range files {
		if f.Source == nil {
			continue
		}
		w, err := startWatch(ctx, f)
		if err != nil {
			return err
		}
		c.watched = append(c.watched, watchedFile{w, f})
	}
	return nil
}

// blame replaces an error of DuckDB's by that of a file's Source, if the file is damaged.
func (c *conn) blame(ctx context.Context, err error) error {
	e, ok := errors.AsType[*engineError](err)
	if !ok {
		return err
	}
	for _, w := range c.watched {
		if w.failed() {
			return w.file.Source.Damaged("damaged")
		}
	}
	// A file that is gone or cut off may fail without a read that does.
	for _, w := range c.watched {
		if strings.Contains(e.msg, w.file.Path) {
			return cmp.Or(filesum.Verify(ctx, w.file.Path, w.file.Source), err)
		}
	}
	return err
}

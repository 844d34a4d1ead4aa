package rowfile_test

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"testing"

	"github.com/cockroachdb/pebble/v2/vfs"
	"github.com/cockroachdb/pebble/v2/vfs/errorfs"

	"dorisgo/block"
	"dorisgo/block/blocktest"
	"dorisgo/storage/rowfile"
	"dorisgo/storage/storagetest"
	"dorisgo/value"
)

// files writes row groups of 16 kB.
type files struct {
	testing.TB
	rowfile.Codec
	dir string
	n   int
}

func newFiles(tb testing.TB, fs vfs.FS) *files {
	return &files{TB: tb, Codec: rowfile.Codec{FS: fs, GroupBytes: 16 << 10, SortBytes: 1 << 20}, dir: tb.TempDir()}
}

func (f *files) write(spec *rowfile.Spec) rowfile.File {
	f.n++
	path := f.FS.PathJoin(f.dir, fmt.Sprint(f.n))
	info, err := f.Write(f.Context(), path, spec)
	if err != nil {
		f.Fatal(err)
	}
	return rowfile.File{Path: path, Rows: info.Rows, Bytes: info.Bytes, Columns: spec.Columns}
}

func (f *files) of(cols []value.Column, b *block.Block) rowfile.File {
	return f.write(&rowfile.Spec{Columns: cols, SortKey: []int{0}, Blocks: rowfile.One(b, nil)})
}

func (f *files) want(file rowfile.File, want *block.Block) {
	f.Helper()
	got, err := storagetest.Collect(file.Columns, f.Read(f.Context(), file, file.Columns))
	if err != nil {
		f.Fatal(err)
	}
	if diff := blocktest.Diff(got.Gather(got.SortPermutation([]int{0})), want); diff != "" {
		f.Error(diff)
	}
}

// columns are a key and a number.
func columns(number value.Kind) []value.Column {
	cols := blocktest.Columns(value.Type{Kind: value.BigInt}, value.Type{Kind: number})
	cols[0].Key = true
	return cols
}

// rows have the keys first, first+step and so on.
func rows(cols []value.Column, n, first, step int) *block.Block {
	b := block.New(value.Types(cols))
	for i := range n {
		key := int64(first + i*step)
		b.Col(0).AppendInt64(key)
		b.Col(1).AppendInt64(key % 1000)
		b.EndRow()
	}
	return b
}

func TestWriteEndsWithItsInput(t *testing.T) {
	f, cols, bad := newFiles(t, vfs.NewMem()), columns(value.Int), errors.New("cannot read the input")
	for _, key := range [][]int{nil, {0}} {
		failing := func(yield func(*block.Block, error) bool) {
			_ = yield(rows(cols, 5000, 0, 1), nil) && yield(nil, bad)
		}
		if _, err := f.Write(t.Context(), "a", &rowfile.Spec{Columns: cols, SortKey: key, Blocks: failing}); !errors.Is(err, bad) {
			t.Errorf("%v, want the input's error", err)
		}
		ctx, cancel := context.WithCancel(t.Context())
		cancel()
		spec := &rowfile.Spec{Columns: cols, SortKey: key, Blocks: rowfile.One(rows(cols, 5000, 0, 1), nil)}
		if _, err := f.Write(ctx, "a", spec); !errors.Is(err, context.Canceled) {
			t.Errorf("%v, want Canceled", err)
		}
	}
}

// Each pass takes as much of the disk as the inputs do, so those before it must be given up.
func TestMergeInSeveralPasses(t *testing.T) {
	const inputs, each = 80, 1000
	var passes, open, openAtEnd int
	disk := errorfs.Wrap(vfs.Default, errorfs.InjectorFunc(func(op errorfs.Op) error {
		switch temporary := strings.HasSuffix(op.Path, ".pass"); {
		case temporary && op.Kind == errorfs.OpCreate:
			passes++
			open++
		case !temporary && op.Kind == errorfs.OpFileWrite:
			openAtEnd = max(openAtEnd, open)
		}
		return nil
	}))
	f, cols := newFiles(t, closeCounter{disk, &open}), columns(value.BigInt)
	spec := &rowfile.Spec{Columns: cols, SortKey: []int{0}}
	for i := range inputs {
		spec.Inputs = append(spec.Inputs, rowfile.Input{File: f.of(cols, rows(cols, each, i, inputs))})
	}
	f.want(f.write(spec), rows(cols, inputs*each, 0, 1))
	if names, _ := f.FS.List(f.dir); passes <= 2 || openAtEnd > 2 || open != 0 || len(names) != inputs+1 {
		t.Errorf("%d passes, %d open in the last and %d after it; %d files", passes, openAtEnd, open, len(names))
	}
}

// closeCounter counts down when the file of a pass is closed.
type closeCounter struct {
	vfs.FS
	open *int
}

func (c closeCounter) Create(name string, category vfs.DiskWriteCategory) (vfs.File, error) {
	f, err := c.FS.Create(name, category)
	if strings.HasSuffix(name, ".pass") {
		f = countedFile{f, c.open}
	}
	return f, err
}

type countedFile struct {
	vfs.File
	open *int
}

func (f countedFile) Close() error {
	*f.open--
	return f.File.Close()
}

// The other columns of the row group are copied as they are.
func TestMergeConvertsAWidenedColumn(t *testing.T) {
	f, narrow, cols := newFiles(t, vfs.Default), columns(value.Int), columns(value.BigInt)
	merged := f.write(&rowfile.Spec{Columns: cols, SortKey: []int{0}, Inputs: []rowfile.Input{{
		File: f.of(narrow, rows(narrow, 1200, 0, 1)),
		Keep: func(b *block.Block, _ int) (*block.Block, error) { return b.Project(narrow, cols) },
	}}})
	f.want(merged, rows(cols, 1200, 0, 1))
}

func BenchmarkWrite(b *testing.B) {
	const n = 1 << 20
	for _, keys := range []int{1000, n} {
		cols := columns(value.BigInt)
		cols[0].Aggregation, cols[1].Aggregation = value.Group, value.Sum
		random := block.New(value.Types(cols))
		for i := range int64(n) {
			random.Col(0).AppendInt64(i * 7919 % int64(keys))
			random.Col(1).AppendInt64(i)
			random.EndRow()
		}
		for name, spec := range map[string]*rowfile.Spec{
			"sort": {Columns: cols, SortKey: []int{0}, Blocks: rowfile.One(random, nil)},
			"fold": {Columns: cols, Runs: []rowfile.Run{{Rows: random, Columns: cols}}},
		} {
			b.Run(fmt.Sprintf("%s/%d keys", name, keys), func(b *testing.B) {
				f := &files{TB: b, Codec: rowfile.Sized(1 << 30), dir: b.TempDir()}
				f.FS = vfs.Default
				for b.Loop() {
					f.write(spec)
				}
			})
		}
	}
}

package raftfsm

import (
	"bytes"
	"cmp"
	"encoding/binary"
	"errors"
	"fmt"
	"hash/fnv"
	"io"
	"os"
	"syscall"
)

// The layout of bbolt's files, version 2.
const (
	boltMagic      = 0xED0CDAED
	boltPageHeader = 16
	boltElement    = 16
	boltMetaBytes  = 56
	boltBranchPage = 1
	boltLeafPage   = 2
	boltBucketFlag = 1
	// boltBucketHeader precedes the page of a bucket that is stored inside its parent's page.
	boltBucketHeader = 16
)

// boltFile reads a bbolt file that may be damaged. bbolt itself trusts its pages: at a damaged one, it
// faults or panics in a goroutine of its own, before the frontend could say what to do.
type boltFile struct {
	file     io.ReaderAt
	pageSize uint64
	// pages is the number of pages in use, and seen has those that were read.
	pages uint64
	seen  map[uint64]bool
	// damage is the first fault that was found.
	damage error
}

// boltVisitor gets each key of a bucket in order. The value is valid only during the call.
type boltVisitor func(key, value []byte)

// readBolt visits the keys of the named buckets that can be reached, and returns the first damage that it passed.
// An I/O error takes precedence.
func readBolt(file io.ReaderAt, size int64, buckets map[string]boltVisitor) error {
	f := &boltFile{file: file, pageSize: uint64(os.Getpagesize()), seen: map[uint64]bool{}}
	root, ok := f.readMeta()
	if !ok {
		return cmp.Or(f.damage, errors.New("it has no valid header"))
	}
	if have := uint64(size) / f.pageSize; have < f.pages {
		f.fail("it has %d of its %d pages", have, f.pages)
		f.pages = have
	}
	found := 0
	f.walk(root, nil, nil, boltBucketFlag, func(name, bucket []byte) {
		visit := buckets[string(name)]
		if visit == nil || len(bucket) < boltBucketHeader {
			f.fail("it has a malformed bucket %q", name)
			return
		}
		found++
		if id := binary.LittleEndian.Uint64(bucket); id != 0 {
			f.walk(id, nil, nil, 0, visit)
		} else {
			f.walkPage(bucket[boltBucketHeader:], true, nil, nil, 0, visit)
		}
	})
	if found < len(buckets) {
		f.fail("it lacks a bucket")
	}
	return f.damage
}

func (f *boltFile) fail(format string, args ...any) {
	if err := fmt.Errorf(format, args...); f.damage == nil || errors.Is(err, syscall.EIO) {
		f.damage = err
	}
}

// readMeta returns the root page that the newer valid one of the two meta pages names.
func (f *boltFile) readMeta() (root uint64, ok bool) {
	var newest uint64
	for page := range uint64(2) {
		m := make([]byte, boltMetaBytes+8)
		if _, err := f.file.ReadAt(m, int64(page*f.pageSize+boltPageHeader)); err != nil {
			if !errors.Is(err, io.EOF) {
				f.fail("page %d cannot be read: %w", page, err)
			}
			continue
		}
		sum := fnv.New64a()
		_, _ = sum.Write(m[:boltMetaBytes]) // a hash takes all
		size, txn := binary.LittleEndian.Uint32(m[8:]), binary.LittleEndian.Uint64(m[48:])
		valid := binary.LittleEndian.Uint32(m) == boltMagic && binary.LittleEndian.Uint64(m[boltMetaBytes:]) == sum.Sum64() && size >= 1024
		if valid && (!ok || txn > newest) {
			f.pageSize, root, f.pages = uint64(size), binary.LittleEndian.Uint64(m[16:]), binary.LittleEndian.Uint64(m[40:])
			newest, ok = txn, true
		}
	}
	return root, ok
}

// walk visits the keys below a page. They must be at least from, and below to unless that is nil. Each must have the given flags.
func (f *boltFile) walk(id uint64, from, to []byte, flags uint32, visit boltVisitor) {
	page, err := f.readPage(id)
	if err != nil {
		f.fail("page %d %w", id, err)
		return
	}
	f.walkPage(page, false, from, to, flags, visit)
}

// readPage returns a page with the pages that continue it.
func (f *boltFile) readPage(id uint64) ([]byte, error) {
	if id < 2 || id >= f.pages {
		return nil, errors.New("is outside the file")
	}
	header := make([]byte, boltPageHeader)
	if _, err := f.file.ReadAt(header, int64(id*f.pageSize)); err != nil {
		return nil, fmt.Errorf("cannot be read: %w", err)
	}
	end := id + 1 + uint64(binary.LittleEndian.Uint32(header[12:]))
	if binary.LittleEndian.Uint64(header) != id || end > f.pages {
		return nil, errors.New("has a wrong header")
	}
	for i := id; i < end; i++ {
		if f.seen[i] {
			return nil, errors.New("is used twice")
		}
		f.seen[i] = true
	}
	page := make([]byte, (end-id)*f.pageSize)
	if _, err := f.file.ReadAt(page, int64(id*f.pageSize)); err != nil {
		return nil, fmt.Errorf("cannot be read: %w", err)
	}
	return page, nil
}

// walkPage is walk for a page that has been read. An inline page is a leaf inside its parent's page.
func (f *boltFile) walkPage(page []byte, inline bool, from, to []byte, flags uint32, visit boltVisitor) {
	if len(page) < boltPageHeader {
		f.fail("a page is cut off")
		return
	}
	kind, count := binary.LittleEndian.Uint16(page[8:]), int(binary.LittleEndian.Uint16(page[10:]))
	if kind != boltLeafPage && (kind != boltBranchPage || inline || count == 0) || boltPageHeader+count*boltElement > len(page) {
		f.fail("a page has a wrong header")
		return
	}
	for i := range count {
		key, value := boltEntry(page, i, kind)
		if key == nil || bytes.Compare(key, from) < 0 || to != nil && bytes.Compare(key, to) >= 0 {
			f.fail("a key is out of place")
		}
		from = append(bytes.Clone(key), 0)
		element := page[boltPageHeader+i*boltElement:]
		switch {
		case kind == boltBranchPage:
			end := to
			if i+1 < count {
				end, _ = boltEntry(page, i+1, kind)
			}
			f.walk(binary.LittleEndian.Uint64(element[8:]), key, end, flags, visit)
		case key != nil:
			if binary.LittleEndian.Uint32(element) != flags {
				f.fail("a key has wrong flags")
			}
			visit(key, value)
		}
	}
}

// boltEntry returns the key of a page's element, and its value if the page is a leaf. The key is nil if they lie outside the page.
func boltEntry(page []byte, i int, kind uint16) (key, value []byte) {
	element := page[boltPageHeader+i*boltElement:]
	field := func(n int) uint64 { return uint64(binary.LittleEndian.Uint32(element[4*n:])) }
	at, keyBytes, valueBytes := field(0), field(1), uint64(0)
	if kind == boltLeafPage {
		at, keyBytes, valueBytes = field(1), field(2), field(3)
	}
	if keyBytes == 0 || at+keyBytes+valueBytes > uint64(len(element)) {
		return nil, nil
	}
	return element[at : at+keyBytes], element[at+keyBytes : at+keyBytes+valueBytes]
}

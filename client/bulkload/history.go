package bulkload

import (
	"bufio"
	"bytes"
	"cmp"
	"context"
	"encoding/binary"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"

	"dorisgo/client/streamload"
)

// history is what the table had of files when the run began. Only the cutter's goroutine changes it.
type history struct {
	streamload.History
	// files are by their last loads, newest first.
	files []*version
	// replaying says that a file was loaded whole again, and has replaced rows of the files after it.
	replaying bool
}

// version is what was loaded of a file, as long as it only grew.
type version struct {
	id fileID
	// chunks are by offset.
	chunks []span
	// taken says that a source of this run is this file, so that no other is. renamed says that it has another name now.
	taken, renamed bool
}

func (v *version) isGone() bool {
	return !slices.ContainsFunc(v.chunks, func(c span) bool { return !c.Gone })
}

// recall asks for the history, once.
func (r *run) recall(ctx context.Context) error {
	if r.history != nil {
		return nil
	}
	h, start := &history{}, labelStart(r.o.Prefix)
	err := r.o.Ask(ctx, func(ctx context.Context) (err error) {
		h.History, err = r.o.Server.History(ctx, start)
		return err
	})
	switch refusal, refused := errors.AsType[*streamload.Refusal](err); { // the first load tells of other refusals
	case refused && refusal.Route:
		r.note("this server does not tell what it has of files, nor whether their order matters: name a frontend of this release with --url")
	case err != nil && !refused:
		return &StopError{Err: err, Passing: true}
	}
	byID := map[fileID]*version{}
	for _, c := range slices.Backward(h.Chunks) {
		s, ok := parseLabel(start, c.Label)
		if !ok {
			continue
		}
		v := byID[s.File]
		if v == nil {
			v = &version{id: s.File}
			byID[s.File], h.files = v, append(h.files, v)
		}
		v.chunks = append(v.chunks, span{stamp: s, LoadedChunk: c})
	}
	for _, v := range h.files {
		slices.SortFunc(v.chunks, func(a, b span) int { return cmp.Compare(a.Offset, b.Offset) })
	}
	r.history = h
	return nil
}

// plan is what is left to load of a source.
type plan struct {
	file fileID
	// loaded are the parts that earlier runs have loaded, in order, and offsets those in their labels.
	loaded  []span
	offsets map[int64]bool
	// end is where the source is taken to end.
	end int64
}

// stamp describes a new chunk that begins with head.
func (p *plan) stamp(c *chunk, head []byte) *stamp {
	s := &stamp{File: p.file, Offset: c.offset, Size: c.size, Head: checksum(head), Sum: [sumBytes]byte(c.sum)}
	for p.offsets[s.Offset] { // that chunk has moved, and the server takes an offset once
		s.Offset++
	}
	return s
}

// plan compares a source with the history. It refuses one whose new rows cannot be told from the others.
func (r *run) plan(ctx context.Context, s *Source, f *form) (*plan, error) {
	if err := r.recall(ctx); err != nil {
		return nil, err
	}
	h, p := r.history, &plan{end: r.finishedSize(ctx, s, f), offsets: map[int64]bool{}}
	id, k, err := r.identify(ctx, s, f)
	if err != nil {
		return nil, err
	}
	own, alike := k.own, k.alike
	if h.Replaces { // only the newest rows count
		own, alike = own[:min(1, len(own))], nil
	}
	var continued *version
	var refusal error
	for i, v := range slices.Concat(own, k.maybe) {
		found, err := f.locate(ctx, s, v.chunks)
		switch {
		case err == nil && h.ForgottenMs != 0 && v.chunks[0].Offset > 0:
			refusal = errForgotten
		case errors.Is(err, errRewritten) || errors.Is(err, errTorn):
			if i < len(own) && !v.isGone() {
				refusal = err
			}
		case err != nil:
			return nil, err
		case !h.replaying && sizeOf(found) > sizeOf(p.loaded):
			continued, p.loaded = v, found
		}
	}
	if continued != nil {
		continued.taken, continued.renamed = true, continued.id.Name != id.Name
		p.file = continued.id
		for _, c := range continued.chunks {
			p.offsets[c.Offset] = true
		}
		return p, nil
	}
	for _, v := range alike {
		if _, err := f.locate(ctx, s, v.chunks[:1]); err == nil {
			refusal = cmp.Or(refusal, errAlike)
			break
		}
	}
	if info, err := os.Stat(s.Name); err == nil && own == nil && info.ModTime().UnixMilli() < h.ForgottenMs {
		refusal = cmp.Or(refusal, errForgotten)
	}
	if refusal != nil && !r.o.Force && !h.Replaces {
		return nil, fmt.Errorf("%w. --force loads all its rows, also those that the table has", refusal)
	}
	h.replaying = h.Replaces && (h.replaying || refusal != nil)
	for _, v := range h.files {
		if v.id.Name == id.Name && v.id.Folder == id.Folder {
			id.Version = max(id.Version, v.id.Version+1)
		}
	}
	p.file, h.files = id, append(h.files, &version{id: id, taken: true})
	return p, nil
}

var (
	// rotation matches what is added to a name as in events.json.1 and events.json-20250101.
	rotation = regexp.MustCompile(`(\.[A-Za-z]+)[._-][\d._-]+$`)
	// dated matches what tells the files of one log apart.
	dated = regexp.MustCompile(`[\d._-]+`)
)

// kin are the earlier files that a source may be.
type kin struct {
	// own have its name, so it must continue one of them. It may continue one of maybe: a file that was rotated to its
	// name, or a stream whose first row was fixed. alike have other names, and begin as it does or lack their beginning.
	own, maybe, alike []*version
}

// unrotated is the name that a file may have had before it was rotated.
func unrotated(name string) string {
	return rotation.ReplaceAllString(unpacked(name), "$1")
}

func unpacked(name string) string {
	if ext := filepath.Ext(name); packed[strings.ToLower(ext)] != "" {
		return strings.TrimSuffix(name, ext)
	}
	return name
}

// rotatedFirst moves each file behind those that it was rotated to, which have its earlier rows.
func rotatedFirst(sources []*Source) []*Source {
	last := map[string]int{}
	for i, s := range sources {
		last[unrotated(s.Name)] = 2*i + 1
	}
	place := map[*Source]int{}
	for i, s := range sources {
		place[s] = max(2*i, last[s.Name])
	}
	return slices.SortedStableFunc(slices.Values(sources), func(a, b *Source) int { return cmp.Compare(place[a], place[b]) })
}

// identify names a source, and finds its kin. Neither a stream's name nor a log's stays with its rows, so the first
// row is a part of theirs.
func (r *run) identify(ctx context.Context, s *Source, f *form) (id fileID, k kin, _ error) {
	folder, name := filepath.Split(filepath.Clean(cmp.Or(s.Upload, s.Name)))
	name, former := unpacked(name), unrotated(name)
	byRow := f.reading.Log || (s.Once() || s.saved != nil) && !r.history.Replaces
	if f.reading.Log {
		former = dated.ReplaceAllString(former, "")
		name = former
	}
	var row []byte
	err := s.scan(ctx, f.reading.Decode, func(in *bufio.Reader) (err error) {
		for _, v := range r.history.files {
			switch {
			case v.taken || v.isGone():
			case v.chunks[0].Offset > 0 && byRow:
				k.maybe = append(k.maybe, v)
			case v.chunks[0].Offset > 0 || v.chunks[0].begins(in):
				k.alike = append(k.alike, v)
			}
		}
		switch {
		case byRow && f.whole && f.reading.After == nil: // its first line may be just a bracket
			row, err = in.Peek(in.Size())
		case byRow:
			for n := 0; err == nil && (n <= f.heads || len(row) == 0); n++ {
				row, err = f.readLine(in)
				row = bytes.TrimRight(bytes.TrimSuffix(row, f.delimiter), "\r")
			}
		}
		row = bytes.Clone(row)
		return err
	})
	hashOf := func(name string) uint64 {
		return binary.BigEndian.Uint64(newHash(name + "\x00" + string(row) + f.reading.Constants).Sum(nil))
	}
	id.Name = hashOf(name)
	id.Folder, id.Version = checksum([]byte(strings.TrimLeft(folder, "./"))), checksum([]byte(r.o.Table+r.history.Era))>>1
	// The folder is as it was typed, so that the same command means the same file on any machine. Here, any end of the path does.
	folders := []uint32{id.Folder}
	for path, _ := filepath.Abs(folder); path != ""; {
		_, path, _ = strings.Cut(strings.TrimSuffix(path, "/")+"/", "/")
		if path != "" { // a bare name may have been typed in any folder
			folders = append(folders, checksum([]byte(strings.TrimLeft(path, "./"))))
		}
	}
	formerName, rotated := hashOf(former), false
	for _, v := range r.history.files {
		switch {
		case s.Upload == "" && !slices.Contains(folders, v.id.Folder): // the page does not know a file's folder
		case v.taken:
			rotated = rotated || v.id.Name == id.Name && k.own == nil && v.renamed
		case v.id.Name == id.Name && !rotated:
			k.own = append(k.own, v)
		case v.id.Name == id.Name, v.id.Name == formerName:
			k.maybe = append(k.maybe, v)
		}
	}
	return id, k, err
}

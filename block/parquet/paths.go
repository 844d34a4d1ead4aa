package parquet

import (
	"bytes"
	"cmp"
	"fmt"
	"hash/crc32"
	"io"
	"maps"
	"math/rand/v2"
	"slices"
	"strconv"
	"strings"

	"dorisgo/block"
	"dorisgo/value"
)

// A file has the frequent paths of its VARIANT columns as further columns, which hold what
// value.Path.In finds in each row. Only the speed of a query and the size of the file depend
// on which paths these are. The documents stay whole unless they are split (split.go).

const (
	// maxPaths bounds the paths of one column, maxFilePaths those of a file.
	maxPaths     = 64
	maxFilePaths = 256
	// A path has at most maxPathKeys keys and maxPathBytes bytes.
	maxPathKeys  = 6
	maxPathBytes = 255
	// A path is frequent if one of rarest rows has it. Values that are longer than maxMeanBytes
	// on average are not worth storing twice.
	rarest       = 32
	maxMeanBytes = 256
	// Paths are counted in sampleRows rows, and no more than maxCounted different ones.
	sampleRows = 512
	maxCounted = 4096

	pathPrefix = "__DORIS_PATH_"
	// The ids of path columns are the pathIDs numbers from firstPathID on.
	firstPathID = 1<<30 + 1<<28
	pathIDs     = 1 << 28
)

// PathColumn is the column in which files store a path of the column with a unique id. Its name
// tells both. Its id is a hash of that, since the engine reads several files by the same ids.
func PathColumn(id int32, path value.Path) value.Column {
	name := fmt.Sprintf("%s%d_%s", pathPrefix, id, path)
	return value.Column{
		UniqueID: firstPathID + int32(crc32.ChecksumIEEE([]byte(name))%pathIDs), Name: name, Type: value.Type{Kind: value.Variant}, Nullable: true,
	}
}

// parsePathName is the inverse of the name of PathColumn.
func parsePathName(name string) (id int32, path value.Path, ok bool) {
	rest, ok := strings.CutPrefix(name, pathPrefix)
	digits, rest, _ := strings.Cut(rest, "_")
	n, err := strconv.ParseInt(digits, 10, 32)
	return int32(n), value.Path(rest), ok && err == nil && strings.HasPrefix(rest, `"`)
}

// ColumnNames are those of a file of size bytes. It decodes only the start of the footer, whose rest grows with the file.
func ColumnNames(in io.ReaderAt, size int64) ([]string, error) {
	length, err := footerLength(in, size)
	if err != nil {
		return nil, err
	}
	for _, n := range []int64{min(length, usualSchemaBytes), length} {
		p := make([]byte, n)
		if err := readAt(in, p, size-8-length); err != nil {
			return nil, err
		}
		var schema []field
		if decodeStruct(p[min(schemaAt, n):], &schema) == nil {
			return fieldNames(schema), nil
		}
	}
	return nil, corrupt("its footer has no schema")
}

func fieldNames(schema []field) []string {
	names := make([]string, len(schema))
	for i := range schema {
		names[i] = schema[i].Name
	}
	return names
}

// schemaAt is where the schema begins in a footer: after its version, and the header of its second field.
const schemaAt = 3

// usualSchemaBytes is enough for maxFilePaths of the longest paths, beside a thousand other columns.
const usualSchemaBytes = 128 << 10

// shredder makes the path columns of one VARIANT column.
type shredder struct {
	// source is the place of that column in the file, first that of the first of cols.
	source, first int
	cols          []value.Column
	root          pathNode
	// values has cols and then the shapes, for the row group that is being written. places has each row's in it.
	values *block.Block
	places []int32
}

// pathNode is a key in the tree of a shredder's paths.
type pathNode struct {
	// children are found by their keys, in quotes.
	children map[string]*pathNode
	// number counts through the shredder's columns from 1; 0 is none.
	number int
}

// shreds reports whether a column gets paths. Those of an AGGREGATE KEY table are read whole.
func shreds(c *value.Column) bool {
	return c.Type.Kind == value.Variant && c.Aggregation == value.NoAggregation
}

// OmitPaths leaves out the path columns, for a file that only other programs read. It is called
// before the first row is written.
func (w *Writer) OmitPaths() { w.pathsChosen = true }

// choosePaths fixes the file's path columns, unless that is done. count says how many rows of a
// column have each path that is worth one.
func (w *Writer) choosePaths(count func(column int) map[value.Path]int64) {
	if w.pathsChosen {
		return
	}
	w.pathsChosen = true
	taken := map[int32]bool{}
	for i := range w.cols {
		if !shreds(&w.cols[i]) {
			continue
		}
		s, counts := &shredder{source: i, first: len(w.paths)}, count(i)
		var chosen []value.Path
		for _, path := range slices.SortedFunc(maps.Keys(counts), func(a, b value.Path) int { return cmp.Or(cmp.Compare(counts[b], counts[a]), cmp.Compare(a, b)) }) {
			if id := PathColumn(w.cols[i].UniqueID, path).UniqueID; len(chosen) < maxPaths && len(taken) < maxFilePaths && !taken[id] {
				taken[id], chosen = true, append(chosen, path)
			}
		}
		if w.splits {
			slices.SortFunc(chosen, inDocumentOrder)
			w.split(s)
		}
		for _, path := range chosen {
			c := PathColumn(w.cols[i].UniqueID, path)
			s.add(path, c)
			w.addField(&c)
		}
		w.shredders = append(w.shredders, s)
	}
}

func (s *shredder) add(path value.Path, c value.Column) {
	node := &s.root
	for key := range path.Keys() {
		if node.children == nil {
			node.children = map[string]*pathNode{}
		}
		if node.children[key] == nil {
			node.children[key] = &pathNode{}
		}
		node = node.children[key]
	}
	s.cols = append(s.cols, c)
	node.number = len(s.cols)
}

// samplePaths chooses the paths that are frequent in some rows of b.
func (w *Writer) samplePaths(b *block.Block, rows []int32) {
	w.choosePaths(func(column int) map[value.Path]int64 {
		found, n := pathTally{}, min(len(rows), sampleRows)
		r := rand.New(rand.NewPCG(0, 0)) // the same rows make the same file
		var time timeText
		for i := range n {
			// A row of each stretch, at varying places: kinds of documents may take turns.
			from, to := i*len(rows)/n, (i+1)*len(rows)/n
			row := int(rows[from+r.IntN(to-from)])
			time = time.of(w.timesOf(b), row)
			found.add(b.Col(column).Raw(row), make([]byte, 0, maxPathBytes), maxPathKeys, time)
		}
		counts := map[value.Path]int64{}
		for path, f := range found {
			if f.rows*rarest >= n && f.bytes <= f.rows*maxMeanBytes {
				counts[value.Path(path)] = int64(f.rows)
			}
		}
		return counts
	})
}

// pathTally counts the values at each path, other than objects, null and texts of the row's time.
type pathTally map[string]*pathCount

type pathCount struct{ rows, bytes int }

func (t pathTally) add(doc, at []byte, keys int, time timeText) {
	for key, member := range value.VariantFields(doc) {
		if n, _ := time.in(member); n > 0 || len(member) == 0 || member[0] == 'n' || len(at)+len(key) > maxPathBytes || keys == 0 {
			continue
		}
		path := append(at, key...)
		if member[0] == '{' {
			t.add(member, path, keys-1, time)
			continue
		}
		if t[string(path)] == nil && len(t) < maxCounted {
			t[string(path)] = &pathCount{}
		}
		if c := t[string(path)]; c != nil {
			c.rows, c.bytes = c.rows+1, c.bytes+len(member)
		}
	}
}

// inheritPaths chooses those paths of the inputs that most rows have.
func (w *Writer) inheritPaths(inputs []Input) {
	w.choosePaths(func(column int) map[value.Path]int64 {
		counts := map[value.Path]int64{}
		for _, in := range inputs {
			for name, at := range in.pathPlaces {
				id, path, ok := parsePathName(name)
				for i := 0; ok && id == w.cols[column].UniqueID && i < len(in.footer.Groups); i++ {
					m := &in.footer.Groups[i].Chunks[at].Meta
					counts[path] += m.Values - m.Statistics.Nulls
				}
			}
		}
		maps.DeleteFunc(counts, func(_ value.Path, rows int64) bool { return rows == 0 })
		return counts
	})
}

// findPaths notes the places of the file's columns of paths and of shapes.
func (r *Reader) findPaths() {
	r.pathPlaces = map[string]int{}
	for i, f := range r.footer.Schema {
		if id, path, ok := parsePathName(f.Name); i > 0 && (ok && f.ID.V == PathColumn(id, path).UniqueID || f.ID.V >= firstShapeID && strings.HasPrefix(f.Name, shapePrefix)) {
			r.pathPlaces[f.Name] = i - 1
		}
	}
}

// pathColumn is the place of a shredder's column n in the part's file, like part.column.
func (w *Writer) pathColumn(p *part, s *shredder, n int) int {
	if c := &w.cols[s.source]; p.column(c) >= 0 || p != nil && p.in.split[c.UniqueID] != nil {
		if at, ok := p.in.pathPlaces[s.cols[n].Name]; ok {
			return at
		}
	}
	return -1
}

// hasPaths reports whether all documents and their path columns can be copied from a part.
func (w *Writer) hasPaths(p *part) bool {
	for _, s := range w.shredders {
		if w.copyable(p, s.source) < 0 {
			return false
		}
		for n := range s.cols {
			if w.pathColumn(p, s, n) < 0 {
				return false
			}
		}
	}
	return true
}

// writePaths writes the chunks of a row group's path columns. same is that of writeGroup;
// if it hasPaths, no other argument is needed.
func (w *Writer) writePaths(e *encoder, group groupValues, same *part) (chunks []chunk) {
	for _, s := range w.shredders {
		for n := range s.cols {
			if at := w.pathColumn(same, s, n); at >= 0 {
				chunks = append(chunks, w.copyChunk(same, at, s.first+n))
				continue
			}
			if s.values == nil {
				docs, rows := group(s.source)
				s.shred(docs, rows, nil, nil)
			}
			e.encode(s.values.Col(n), s.cols[n].Type, s.places)
			chunks = append(chunks, w.writeChunk(e, s.first+n, len(s.places)))
		}
		s.values, s.places = nil, nil
	}
	return chunks
}

// shred sets values and places. It reads each document once, and neighbours that are equal as one. It makes
// shapes only with a cutter, and times may be nil.
func (s *shredder) shred(docs *block.Column, rows []int32, cut *cutter, times *block.Column) {
	out := block.New(append(value.Types(s.cols), docs.Type()))
	s.values, s.places = out, make([]int32, len(rows))
	same := func(c *block.Column, a, b int32) bool {
		return c == nil || bytes.Equal(c.Raw(int(a)), c.Raw(int(b))) && c.IsNull(int(a)) == c.IsNull(int(b))
	}
	for i, row := range rows {
		if i > 0 && same(times, row, rows[i-1]) && same(docs, row, rows[i-1]) {
			s.places[i] = s.places[i-1]
			continue
		}
		s.places[i] = int32(out.Rows())
		doc := docs.Raw(int(row))
		if cut != nil {
			cut.begin(doc, times, int(row))
		}
		s.root.shred(out, doc, cut)
		if cut != nil && !docs.IsNull(int(row)) {
			out.Col(len(s.cols)).AppendBytes(cut.end())
		}
		for n := range out.NumCols() {
			if c := out.Col(n); c.Len() == out.Rows() {
				c.AppendNull()
			}
		}
		out.EndRow()
	}
}

func (n *pathNode) shred(out *block.Block, doc []byte, cut *cutter) {
	for key, member := range value.VariantFields(doc) {
		child := n.children[string(key)]
		member = value.Path("").In(member)
		stored := child != nil && child.number > 0 && member != nil && out.Col(child.number-1).Len() == out.Rows()
		if stored {
			out.Col(child.number - 1).AppendBytes(member)
		}
		switch {
		case stored && member[0] != '{':
			cut.cutValue(member, child.number)
		case child != nil && child.children != nil && len(member) > 0 && member[0] == '{':
			child.shred(out, member, cut)
		default:
			cut.cutTimes(member, maxPathKeys)
		}
	}
}

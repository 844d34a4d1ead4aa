package export

import (
	"cmp"
	"context"
	"iter"
	"slices"

	"dorisgo/block"
	"dorisgo/block/parquet"
	"dorisgo/storage/rowfile"
	"dorisgo/storage/rowset"
	"dorisgo/storage/tablet"
	"dorisgo/value"
)

// An AGGREGATE tablet is offered as layers of folded rows, in which each key is alive once. A later
// version deletes the keys that it touches from them, and adds a layer with their new rows. Layers
// keep the ranks of their values, so they fold with later loads as merged files do.

// foldedTablet is an AGGREGATE tablet at a version. Its rows never change.
type foldedTablet struct {
	version int64
	layers  []layer
}

// layer is a derived file. The first one may also be a merged file of the tablet.
type layer struct {
	*piece
	reader *parquet.Reader
	dead   positionSet
}

const (
	// keptFolds is how many versions are kept, for callers that overtake each other.
	keptFolds = 3
	// fewLayers is how many layers there may be before large ones are merged.
	fewLayers = 8
)

// offerFolded offers a tablet that needs folding.
func (j *job) offerFolded(ctx context.Context) error {
	j.pieces, j.deadSets = nil, nil
	j.folds = slices.DeleteFunc(j.folds, func(f *foldedTablet) bool {
		base := f.layers[0]
		return !value.SameColumns(base.columns, j.req.Columns) || base.file == nil && !slices.Contains(j.Rowsets, base.sources[0])
	})
	f, err := j.fromEarlier(ctx)
	if f == nil && err == nil {
		j.folds = slices.DeleteFunc(j.folds, func(f *foldedTablet) bool { return f.version <= j.Version })
		f, err = j.fromFirstFile(ctx)
	}
	if f == nil && err == nil {
		f, err = j.fromAll(ctx)
	}
	if err != nil {
		return err
	}
	if !slices.Contains(j.folds, f) {
		j.folds = append(j.folds, f)
		slices.SortFunc(j.folds, func(a, b *foldedTablet) int { return cmp.Compare(b.version, a.version) })
		j.folds = j.folds[:min(len(j.folds), keptFolds)]
	}
	for _, l := range f.layers {
		if err := j.offer(l.piece, l.dead.count, l.dead.all); err != nil {
			return err
		}
	}
	return nil
}

// fromEarlier continues the result of an earlier call. It returns nil if it cannot.
func (j *job) fromEarlier(ctx context.Context) (*foldedTablet, error) {
	i := slices.IndexFunc(j.folds, func(f *foldedTablet) bool { return f.version <= j.Version })
	if i < 0 {
		return nil, nil
	}
	earlier := j.folds[i]
	gained, release, ok := j.Since(earlier.version)
	defer release()
	switch rowsets := tablet.WithRows(gained); {
	case !ok:
		return nil, nil
	case len(rowsets) == 0:
		return earlier, nil
	default:
		return j.step(ctx, earlier.layers, rowsets)
	}
}

// fromFirstFile avoids copying the tablet's oldest file, which is usually its largest. It
// returns nil if that file cannot serve as a layer.
func (j *job) fromFirstFile(ctx context.Context) (*foldedTablet, error) {
	rowsets := tablet.WithRows(j.Rowsets)
	rs := rowsets[0]
	if rs.NeedsFolding() || len(j.Deletes[rs]) > 0 || !value.SameColumns(rs.Columns, j.req.Columns) {
		return nil, nil
	}
	l, err := j.layerOf(&piece{sources: rowsets[:1:1], columns: rs.Columns, rowBytes: rs.Bytes})
	if err != nil {
		return nil, err
	}
	return j.step(ctx, []layer{l}, rowsets[1:])
}

// fromAll folds the whole tablet into one layer.
func (j *job) fromAll(ctx context.Context) (*foldedTablet, error) {
	rowsets := tablet.WithRows(j.Rowsets)
	if err := j.spend(ctx, tablet.RowBytes(rowsets), foldWork); err != nil {
		return nil, err
	}
	runs, err := j.RunsOf(ctx, rowsets)
	if err != nil {
		return nil, err
	}
	l, err := j.fold(ctx, nil, runs, diskBytes(rowsets))
	return &foldedTablet{j.Version, []layer{l}}, err
}

// fold makes a layer of earlier rows, which have ranks, and of runs. They take about the given bytes
// on disk.
func (j *job) fold(ctx context.Context, earlier rowfile.Blocks, runs []rowfile.Run, bytes int64) (layer, error) {
	f, err := j.deriveFile(ctx, bytes, &rowfile.Spec{Columns: j.req.Columns, Blocks: earlier, Runs: runs, Limit: j.Store.Codec.RefuseLarge(), OmitPaths: true})
	if err != nil {
		return layer{}, err
	}
	return j.layerOf(&piece{file: f, columns: j.req.Columns, rowBytes: f.RowBytes})
}

func (j *job) layerOf(p *piece) (layer, error) {
	f, size, err := j.open(context.Background(), p) // even a cold file has its footer on the disk
	if err != nil {
		return layer{}, err
	}
	defer f.Close()
	r, err := parquet.Open(f, size, rowfile.Ranked(p.columns))
	if err != nil {
		return layer{}, err
	}
	return layer{piece: p, reader: r}, j.summarize(p)
}

// step adds later rowsets to layers, which it leaves as they are. It returns nil if they touch
// too many keys.
func (j *job) step(ctx context.Context, layers []layer, rowsets []*tablet.Rowset) (*foldedTablet, error) {
	bytes := tablet.RowBytes(rowsets)
	if err := j.spend(ctx, bytes, stepWork); err != nil {
		return nil, err
	}
	runs, err := j.RunsOf(ctx, rowsets)
	if err != nil {
		return nil, err
	}
	keys, err := j.keysOf(ctx, runs, highestKey(layers))
	if keys == nil {
		return nil, err
	}
	layers, kept := slices.Clone(layers), len(layers)
	for ; kept > 0; kept-- {
		live := layers[kept-1].liveBytes()
		if !absorbs(bytes, live) || live >= largePieceBytes {
			break
		}
		bytes += live
	}
	taken := func(yield func(*block.Block, error) bool) {
		for i := range layers {
			for b, err := range j.take(ctx, &layers[i], keys, i >= kept) {
				if !yield(b, err) {
					return
				}
			}
		}
	}
	l, err := j.fold(ctx, taken, runs, bytes)
	if err != nil {
		return nil, err
	}
	layers = slices.DeleteFunc(layers[:kept], func(l layer) bool { return l.dead.count == l.summary.Rows })
	layers, err = j.mergeLayers(ctx, append(layers, l))
	return &foldedTablet{j.Version, layers}, err
}

// mergeLayers makes one of the last layers if there are too many. They share no live key, so they
// need no fold, which would cost several times as much.
func (j *job) mergeLayers(ctx context.Context, layers []layer) ([]layer, error) {
	kept := len(layers) - 1
	bytes := layers[kept].liveBytes()
	for ; kept > 0 && absorbs(bytes, layers[kept-1].liveBytes()); kept-- {
		bytes += layers[kept-1].liveBytes()
	}
	if len(layers) <= fewLayers || kept == len(layers)-1 {
		return layers, nil
	}
	if err := j.spend(ctx, bytes, stepWork); err != nil {
		return nil, err
	}
	spec, onDisk := &rowfile.Spec{Columns: rowfile.Ranked(j.req.Columns), SortKey: rowset.KeyColumns(j.req.Columns)}, int64(0)
	for _, l := range layers[kept:] {
		in := rowfile.Input{File: rowfile.File{Rows: l.summary.Rows, RowBytes: l.rowBytes, Columns: spec.Columns}, Keep: l.dead.without}
		in.Path, in.Bytes, in.Source = j.locate(l.piece)
		spec.Inputs, onDisk = append(spec.Inputs, in), onDisk+in.Bytes
	}
	f, err := j.deriveFile(ctx, onDisk, spec)
	if err != nil {
		return nil, err
	}
	l, err := j.layerOf(&piece{file: f, columns: j.req.Columns, rowBytes: bytes})
	return append(layers[:kept], l), err
}

func (l *layer) liveBytes() int64 {
	return int64(float64(l.rowBytes) * float64(l.summary.Rows-l.dead.count) / float64(max(l.summary.Rows, 1)))
}

// take yields the live rows of a layer that have one of the keys, or all of them, with their ranks.
// It puts a layer in the place of l in which they are dead.
func (j *job) take(ctx context.Context, l *layer, keys *keySet, all bool) iter.Seq2[*block.Block, error] {
	return func(yield func(*block.Block, error) bool) {
		f, _, err := j.open(ctx, l.piece)
		if err != nil {
			yield(nil, err)
			return
		}
		defer f.Close()
		r, cols, was := l.reader.From(f), rowfile.Ranked(j.req.Columns), *l
		keyRows, rows := block.New(value.Types(keys.columns)), block.New(value.Types(cols))
		var first, end int64
		for n, g := range r.Groups() {
			first, end = end, end+int64(g.Rows)
			if !all && !keys.meets(g) {
				continue
			}
			if err = j.spend(ctx, int64(g.Bytes), stepWork); err == nil {
				err = r.ReadGroup(keyRows, n, keys.columns)
			}
			var picked []int32
			for i := 0; i < g.Rows && err == nil; i++ {
				if !was.dead.has(first+int64(i)) && (all || keys.has(keys.of(keyRows, i))) {
					picked = append(picked, int32(i))
				}
			}
			if len(picked) > 0 {
				l.kill(was, first, picked)
				err = r.ReadGroup(rows, n, cols)
			}
			if err != nil {
				yield(nil, err)
				return
			}
			if len(picked) > 0 && !yield(rows.Gather(picked), nil) {
				return
			}
		}
	}
}

// kill marks rows of a group that begins at a position. It first copies what l shares with was.
func (l *layer) kill(was layer, first int64, rows []int32) {
	if l.piece == was.piece {
		p := *was.piece
		p.deletes = nil
		l.piece, l.dead.words = &p, slices.Clone(was.dead.words)
	}
	for _, row := range rows {
		l.dead.add(first + int64(row))
	}
}

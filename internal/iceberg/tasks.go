package iceberg

import (
	"encoding/json"
	"fmt"
)

// ScanTasks is the object of that name in the REST protocol. Embed it in a reply.
type ScanTasks struct {
	DeleteFiles   []restFile `json:"delete-files,omitempty"`
	FileScanTasks []scanTask `json:"file-scan-tasks"`
}

type scanTask struct {
	File     restFile        `json:"data-file"`
	Deletes  []int           `json:"delete-file-references,omitempty"`
	Residual json.RawMessage `json:"residual-filter,omitempty"`
}

type restFile struct {
	Spec         int     `json:"spec-id"`
	Partition    [0]int  `json:"partition"`
	Content      string  `json:"content"`
	Path         string  `json:"file-path"`
	Format       string  `json:"file-format"`
	Bytes        int64   `json:"file-size-in-bytes"`
	Rows         int64   `json:"record-count"`
	SplitOffsets []int64 `json:"split-offsets,omitempty"`
	Referenced   string  `json:"referenced-data-file,omitempty"`

	Sizes  restMap[int64]  `json:"column-sizes,omitzero"`
	Values restMap[int64]  `json:"value-counts,omitzero"`
	Nulls  restMap[int64]  `json:"null-value-counts,omitzero"`
	NaNs   restMap[int64]  `json:"nan-value-counts,omitzero"`
	Lower  restMap[string] `json:"lower-bounds,omitzero"`
	Upper  restMap[string] `json:"upper-bounds,omitzero"`
}

type restMap[T any] struct {
	Keys   []int32 `json:"keys"`
	Values []T     `json:"values"`
}

// NewScanTasks lists files, which were made for s, with the metrics of the fields whose ids are in stats.
// It leaves out none: see Filter.MayMatch.
//
// Each task repeats the filter as its residual. The protocol lets a client fall back on its own
// filter, but some take a task without a residual for one whose rows all match.
func NewScanTasks(s *Schema, files []DataFile, filter *Filter, stats map[int32]bool) ScanTasks {
	var wanted []int
	for i := range s.Fields {
		if stats[s.Fields[i].ID] {
			wanted = append(wanted, i)
		}
	}
	out := ScanTasks{FileScanTasks: make([]scanTask, len(files))}
	for n := range files {
		f, task := &files[n], &out.FileScanTasks[n]
		var m metricMaps
		for _, i := range wanted {
			m.add(s.Fields[i].ID, f.Rows, &f.metrics[i])
		}
		task.Residual = filter.text
		task.File = restFile{
			Content: "data", Path: f.Path, Format: "parquet", Bytes: f.Bytes, Rows: f.Rows, SplitOffsets: f.SplitOffsets,
			Sizes: counts(m.Sizes), Values: counts(m.Values), Nulls: counts(m.Nulls), NaNs: counts(m.NaNs), Lower: bounds(m.Lower), Upper: bounds(m.Upper),
		}
		if d := f.Deletes; d != nil {
			task.Deletes = []int{len(out.DeleteFiles)}
			out.DeleteFiles = append(out.DeleteFiles, restFile{Content: "position-deletes", Path: d.Path, Format: "parquet", Bytes: d.Bytes, Rows: d.Rows, Referenced: f.Path})
		}
	}
	return out
}

func counts(pairs []pair[int64]) (m restMap[int64]) {
	for _, p := range pairs {
		m.Keys, m.Values = append(m.Keys, p.Key), append(m.Values, p.Value)
	}
	return m
}

// bounds are in hexadecimal whatever their type, which is how Iceberg's Java and Go clients read them.
func bounds(pairs []pair[[]byte]) (m restMap[string]) {
	for _, p := range pairs {
		m.Keys, m.Values = append(m.Keys, p.Key), append(m.Values, fmt.Sprintf("%X", p.Value))
	}
	return m
}

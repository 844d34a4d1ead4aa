package feiceberg

import (
	"crypto/rand"
	"crypto/sha256"
	"fmt"
	"hash/crc32"
	"slices"
	"strings"
	"sync"

	"dorisgo/fe/dispatch"
	"dorisgo/internal/iceberg"
	"dorisgo/internal/s3serve"
)

const (
	// A part has meanFiles files on average, and at most maxFiles.
	meanFiles, maxFiles = 128, 1024
	// About what a file and each of its columns take in memory, with their share of a manifest.
	fileBytes, columnBytes = 512, 128
)

// part is a run of files that has manifests of its own. A commit leaves most parts of a large table
// as they are, so snapshots share them, and engines have their manifests in a cache.
type part struct {
	digest digest
	// stem begins the names of its manifests.
	stem     string
	files    []iceberg.DataFile
	backends []int64
	bytes    int64
	// manifests makes them at the first call.
	manifests func() ([]iceberg.Manifest, error)
}

type digest [sha256.Size]byte

// run is the files of a part.
type run struct {
	files  []dispatch.File
	digest digest
}

// cut divides files into runs. Names decide where those end, so that a new file moves no other
// run's ends. The digests cover schema too.
func cut(schema []byte, files []dispatch.File) (runs []run) {
	b, first := slices.Clone(schema), 0
	for i, f := range files {
		b = fmt.Appendf(b, " %d/%s/%s", f.BackendID, f.Name, f.Deletes.GetName())
		if i+1 == len(files) || i+1-first == maxFiles || crc32.ChecksumIEEE([]byte(f.Name))%meanFiles == 0 {
			runs = append(runs, run{files[first : i+1], sha256.Sum256(b)})
			b, first = b[:len(schema)], i+1
		}
	}
	return runs
}

// newStem is a name that no object had before, as engines cache by name.
func newStem() string { return strings.ToLower(rand.Text()) }

// newPart describes a run. Its manifests are objects at dir, which has no name.
func newPart(dir s3serve.Path, schema *iceberg.Schema, r run) *part {
	p := &part{digest: r.digest, stem: newStem(), files: make([]iceberg.DataFile, len(r.files))}
	p.bytes = int64(len(r.files) * (fileBytes + len(schema.Fields)*columnBytes))
	for i, f := range r.files {
		p.files[i] = iceberg.NewDataFile(schema, f.PinnedFile, func(name string) string {
			return s3serve.Path{Table: dir.Table, Node: s3serve.BackendNode(f.BackendID), Name: name}.String()
		})
		if !slices.Contains(p.backends, f.BackendID) {
			p.backends = append(p.backends, f.BackendID)
		}
	}
	p.manifests = sync.OnceValues(func() ([]iceberg.Manifest, error) {
		manifests, err := iceberg.NewManifests(schema, p.files)
		for i := range manifests {
			manifests[i].Path = fmt.Sprintf("%s%s-m%d.avro", dir, p.stem, i)
		}
		return manifests, err
	})
	return p
}

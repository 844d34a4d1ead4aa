package files

import (
	"errors"
	"io/fs"
	"os"
	"path"
	"path/filepath"
	"slices"
	"strings"

	"dorisgo/doriserr"
	"dorisgo/internal/filestore"
)

// Only backups and restores may touch a repository: one stray file stops them, and its objects
// hold the rows of any table. A repository owns everything below its folder, unless that is the
// top of a bucket or of user_files_secure_path, where it owns repositoryFolders alone.

// repositoryFolders are those of docs/internals/format/backup.md.
var repositoryFolders = []string{"objects", "snapshots", "leases"}

func inRepository(where string) error {
	return doriserr.New(doriserr.Analysis, "%s is within a backup repository: choose another path", where)
}

// Avoid refuses an export into a repository in a bucket.
func (t *Target) Avoid(repository *Location) error {
	return t.avoid(repository, func(given, folder string) bool { return given == folder })
}

// Avoid refuses a pattern that can match files of a repository in a bucket.
func (s *Source) Avoid(repository *Location) error { return s.avoid(repository, filestore.Match) }

// avoid does not compare endpoints, since a service has many names. It reads keys as paths, since
// some services and proxies do.
func (l *Location) avoid(repository *Location, match func(given, folder string) bool) error {
	if l.S3 == nil || repository.S3 == nil || !strings.EqualFold(l.S3.Bucket, repository.S3.Bucket) {
		return nil
	}
	owned := []string{repository.path}
	if len(segments(repository.path)) == 0 {
		owned = repositoryFolders
	}
	// The bucket is part of the path, which ".." may leave and enter again.
	given := segments(strings.ToLower(l.S3.Bucket) + "/" + path.Dir(l.path))
	for _, folder := range owned {
		if want := segments(strings.ToLower(l.S3.Bucket) + "/" + folder); len(given) >= len(want) && slices.EqualFunc(given[:len(want)], want, match) {
			if repository.cold {
				return doriserr.New(doriserr.Analysis, "s3://%s/%s is within the folder of cold partitions: choose another path", l.S3.Bucket, l.path)
			}
			return inRepository("s3://" + l.S3.Bucket + "/" + l.path)
		}
	}
	return nil
}

func segments(key string) []string {
	return strings.FieldsFunc(path.Clean("/"+key), func(r rune) bool { return r == '/' })
}

// avoidRepositories refuses a directory within a repository: one of the known locations, or one
// that has a repository's folders, as one of another cluster does. It compares directories and not
// their names, so links and mounts make no difference.
func (s *Service) avoidRepositories(dir string, known []string) error {
	top, err := os.Stat(s.Directory)
	if err != nil {
		return doriserr.Wrap(doriserr.Analysis, err, "cannot use user_files_secure_path")
	}
	var owned, above []fs.FileInfo
	own := func(repository string) {
		for _, folder := range append([]string{"."}, repositoryFolders...) {
			if info, err := os.Stat(filepath.Join(repository, folder)); err == nil && !os.SameFile(info, top) {
				owned = append(owned, info)
			}
		}
	}
	for _, uri := range known {
		own(strings.TrimPrefix(uri, "file://"))
	}
	at, err := filepath.EvalSymlinks(dir)
	for ; err == nil; at = filepath.Dir(at) {
		var info fs.FileInfo
		if info, err = os.Stat(at); err != nil {
			break
		}
		if above = append(above, info); looksLikeRepository(at) {
			own(at)
		}
		if os.SameFile(info, top) || at == filepath.Dir(at) {
			break
		}
	}
	if err != nil {
		return doriserr.Wrap(doriserr.Analysis, withoutPath(err), "cannot create files in %s", dir)
	}
	for _, info := range above {
		if slices.ContainsFunc(owned, func(o fs.FileInfo) bool { return os.SameFile(o, info) }) {
			return inRepository(dir)
		}
	}
	return nil
}

func looksLikeRepository(dir string) bool {
	return !slices.ContainsFunc(repositoryFolders, func(folder string) bool {
		info, err := os.Stat(filepath.Join(dir, folder))
		return err != nil || !info.IsDir()
	})
}

// withoutPath leaves out the path of an error, which may be where a link leads.
func withoutPath(err error) error {
	if e, ok := errors.AsType[*fs.PathError](err); ok {
		return e.Err
	}
	return err
}

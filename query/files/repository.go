package files

import (
	"maps"
	"path/filepath"

	"dorisgo/doriserr"
	"dorisgo/internal/filestore"
)

// ParseRepository checks the location and properties of a repository for backups. The keys
// are in lower case.
func ParseRepository(uri string, given map[string]string) (*Location, error) {
	p := &properties{left: maps.Clone(given)}
	l := p.location(uri, "the location of a repository")
	if l.S3 == nil && len(given) > 0 {
		p.fail("a repository in a directory takes no properties")
	}
	return &l, p.end("a repository")
}

// OpenRepository returns a repository's store and its folder in that.
func (s *Service) OpenRepository(uri string, given map[string]string) (filestore.Store, string, error) {
	l, err := ParseRepository(uri, given)
	if err != nil {
		return nil, "", err
	}
	store, err := s.open(l)
	if err != nil || l.S3 != nil {
		return store, l.path, err
	}
	folder, err := s.confine(l.path)
	if err != nil {
		store.Close()
		return nil, "", err
	}
	return store, folder, nil
}

// confine makes a directory relative to the one that users may write to.
func (s *Service) confine(dir string) (string, error) {
	rel, err := filepath.Rel(s.Directory, dir)
	if err != nil || !filepath.IsLocal(rel) {
		return "", doriserr.New(doriserr.Analysis, "%s is outside user_files_secure_path (%s) of backend %s", dir, s.Directory, s.Host)
	}
	return rel, nil
}

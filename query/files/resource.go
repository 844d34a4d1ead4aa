package files

import (
	"cmp"
	"maps"
	"path"
	"slices"
	"strings"
	"time"

	"dorisgo/doriserr"
	"dorisgo/internal/filestore"
)

// maxRootBytes bounds s3.root.path, which the record of each cold file has.
const maxRootBytes = 256

// coldPatience leaves time for a last attempt, so that a read of cold rows fails within a minute.
const coldPatience = 20 * time.Second

// IgnoredByResources are the properties of Doris' client of S3.
var IgnoredByResources = []string{"s3.connection.maximum", "s3.connection.request.timeout", "s3.connection.timeout"}

// otherNames are the names that Doris has had for the properties of a resource.
var otherNames = map[string]string{
	"aws_endpoint": "s3.endpoint", "aws_region": "s3.region", "aws_bucket": "s3.bucket", "aws_root_path": "s3.root.path",
	"aws_access_key": "s3.access_key", "aws_secret_key": "s3.secret_key", "aws_token": "s3.session_token",
	"endpoint": "s3.endpoint", "region": "s3.region", "access_key": "s3.access_key", "secret_key": "s3.secret_key", "session_token": "s3.session_token",
	"aws_credentials_provider_type": "s3.credentials_provider_type", "aws_max_connections": "s3.connection.maximum",
	"aws_request_timeout_ms": "s3.connection.request.timeout", "aws_connection_timeout_ms": "s3.connection.timeout",
}

// ResourceProperties gives each property of a statement its usual name, so that ALTER RESOURCE replaces one that was set under another.
func ResourceProperties(given map[string]string) (map[string]string, error) {
	usual := map[string]string{}
	for key, v := range given {
		name := cmp.Or(otherNames[key], key)
		if other, twice := usual[name]; twice && other != v {
			return nil, doriserr.New(doriserr.BadProperty, "%s is given twice, under two names", name)
		}
		usual[name] = v
	}
	return usual, nil
}

// Resource is a place for cold partitions.
type Resource struct {
	Location
	// Probed is s3_validity_check.
	Probed bool
}

// ParseResource checks what ResourceProperties has returned.
func ParseResource(given map[string]string) (*Resource, error) {
	p := &properties{left: maps.Clone(given)}
	if kind := p.required("type"); kind != "" && !strings.EqualFold(kind, "s3") {
		return nil, doriserr.New(doriserr.Unsupported, "a resource of type %.40s is not supported: the only type is s3", kind)
	}
	for _, key := range IgnoredByResources {
		delete(p.left, key)
	}
	bucket, root := p.text("s3.bucket"), p.text("s3.root.path")
	if !bucketName.MatchString(bucket) {
		p.fail("s3.bucket is required, as the name of a bucket without a path")
	}
	if len(root) > maxRootBytes || strings.Contains(root, "://") || slices.Contains(strings.Split(root, "/"), "..") {
		p.fail("s3.root.path must be a folder in the bucket, such as cold/logs, of at most %d bytes", maxRootBytes)
	}
	unset := p.left["s3_validity_check"] == ""
	r := &Resource{Probed: p.flag("s3_validity_check") || unset}
	r.Location = p.bucket("s3://" + bucket + "/" + strings.Join(segments(root), "/"))
	return r, p.end("a resource")
}

// URL is meta.Resource.Location.
func (r *Resource) URL() string { return "s3://" + path.Join(r.S3.Bucket, r.path) }

// Folder has all objects of a cluster. Several clusters may share a resource's root.
func (r *Resource) Folder(clusterID string) *Location {
	return &Location{S3: r.S3, path: path.Join(r.path, clusterID), cold: true}
}

// OpenResource returns a resource's store, and a cluster's folder in that.
func (s *Service) OpenResource(given map[string]string, clusterID string) (filestore.Store, string, error) {
	r, err := ParseResource(given)
	if err != nil {
		return nil, "", err
	}
	r.S3.ReadPatience = coldPatience
	store, err := s.open(&r.Location)
	return store, r.Folder(clusterID).path, err
}

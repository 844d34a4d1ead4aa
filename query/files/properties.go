package files

import (
	"cmp"
	"maps"
	"net/url"
	"path"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"github.com/docker/go-units"

	"dorisgo/doriserr"
	"dorisgo/internal/filestore"
	"dorisgo/internal/spreadsheet"
	"dorisgo/load"
	"dorisgo/load/csv"
	"dorisgo/load/json"
	"dorisgo/value"
)

// Location is where files are.
type Location struct {
	// S3 is nil for files on a backend.
	S3 *filestore.S3
	// path is a pattern for reading, and the start of the names for writing.
	path string
	// cold says that the location is a cluster's folder in a resource.
	cold bool
}

// Source is what a table function reads.
type Source struct {
	Location
	// Backend has the files; 0 if none is named. Shared says that every backend has them.
	Backend int64
	Shared  bool

	format, compression string
	csv                 csv.Options
	json                json.Options
	// columns are given by csv_schema or jsonpaths; nil if the files decide.
	columns []value.Column
}

// Target is what INTO OUTFILE writes.
type Target struct {
	Location
	format, compression string
	csv                 csv.Options
	bom                 bool
	escapeFormulas      spreadsheet.Escaping
	maxBytes            int64
	suffix, success     string
}

// headerLines has the formats that are CSV.
var headerLines = map[string]int{"csv": 0, "csv_with_names": 1, "csv_with_names_and_types": 2}

func isCSV(format string) bool {
	_, ok := headerLines[format]
	return ok
}

// ParseSource checks the properties of local() or s3(). Their keys are in lower case.
func ParseSource(function string, given map[string]string) (*Source, error) {
	p := &properties{left: maps.Clone(given)}
	s := &Source{format: strings.ToLower(p.required("format"))}
	if function == "s3" {
		s.Location = p.bucket(p.required("uri"))
	} else {
		// As in Doris, even a path with a leading slash starts at the secure path.
		s.path = path.Clean(strings.TrimLeft(p.localPath(p.required("file_path")), "/"))
		s.Backend, s.Shared = p.number("backend_id"), p.flag("shared_storage")
	}
	switch {
	case isCSV(s.format):
		s.csv, s.compression, s.columns = p.csv(), p.compression(), p.csvSchema()
		s.csv.Escape, s.csv.TrimDoubleQuotes = p.char("escape"), p.flag("trim_double_quotes")
		if s.csv.SkipLines = int(p.number("skip_lines")); s.csv.SkipLines > 0 && s.format != "csv" {
			p.fail("skip_lines works only with the format csv")
		}
	case s.format == "json":
		s.compression = p.compression()
		s.json, s.columns = p.json()
	case s.format != "parquet":
		p.fail("format %q is not supported: use csv, csv_with_names, csv_with_names_and_types, json or parquet", s.format)
	}
	return s, p.end(function + "() with the format " + s.format)
}

// parquetCodecs maps compress_type to the engine's names.
var parquetCodecs = map[string]string{"": "snappy", "snappy": "snappy", "gzip": "gzip", "zstd": "zstd", "lz4": "lz4_raw", "plain": "uncompressed", "uncompressed": "uncompressed"}

// ParseTarget checks an INTO OUTFILE clause. The format and the keys are in lower case.
func ParseTarget(uri, format string, given map[string]string) (*Target, error) {
	p := &properties{left: maps.Clone(given)}
	t := &Target{format: format, maxBytes: p.fileSize(), suffix: p.fileName("file_suffix"), success: p.fileName("success_file_name")}
	t.Location = p.location(uri, "the path of INTO OUTFILE")
	if p.flag("delete_existing_files") {
		p.fail("delete_existing_files is not supported: export into a new directory")
	}
	switch {
	case isCSV(format):
		t.csv, t.bom, t.suffix = p.csv(), p.flag("with_bom"), cmp.Or(t.suffix, "csv")
		if p.left["escape_formulas"] == "" && headerLines[format] > 0 { // people open these, while programs load the others
			t.escapeFormulas = spreadsheet.Calls
		}
		if p.flag("escape_formulas") {
			t.escapeFormulas = spreadsheet.All
		}
		// The apostrophe must stay the first character of its field.
		if t.escapeFormulas == spreadsheet.All && (t.csv.Enclose != 0 && t.csv.Enclose != '"' || strings.Contains(t.csv.Separator+t.csv.Delimiter, "'")) {
			p.fail(`escape_formulas needs separators without an apostrophe, and no other enclose than "`)
		}
	case format == "parquet":
		t.suffix = cmp.Or(t.suffix, "parquet")
		if t.compression = parquetCodecs[strings.ToLower(p.text("compress_type", "parquet.compression"))]; t.compression == "" {
			p.fail("compress_type must be snappy, gzip, zstd, lz4 or plain")
		}
	default:
		p.fail("format %q is not supported: use csv, csv_with_names, csv_with_names_and_types or parquet", format)
	}
	return t, p.end("INTO OUTFILE with the format " + format)
}

// properties hands out each property once, and keeps the first error.
type properties struct {
	left  map[string]string
	known []string
	err   error
}

func (p *properties) fail(format string, args ...any) {
	if p.err == nil {
		p.err = doriserr.New(doriserr.BadProperty, format, args...)
	}
}

func (p *properties) check(key string, err error) {
	if err != nil {
		p.fail("invalid %s: %s", key, err)
	}
}

// end refuses the properties that nobody asked for.
func (p *properties) end(what string) error {
	if len(p.left) > 0 {
		slices.Sort(p.known)
		p.fail("property %q is not supported by %s, which takes %s", slices.Min(slices.Collect(maps.Keys(p.left))), what, strings.Join(p.known, ", "))
	}
	return p.err
}

// text takes a property that may have several names.
func (p *properties) text(keys ...string) (text string) {
	p.known = append(p.known, keys[0])
	for _, key := range keys {
		if v := p.left[key]; v != "" && text != "" && v != text {
			p.fail("%s is given twice, once as %s", keys[0], key)
		}
		text = cmp.Or(text, p.left[key])
		delete(p.left, key)
	}
	return text
}

func (p *properties) required(key string) string {
	text := p.text(key)
	if text == "" {
		p.fail("property %q is required", key)
	}
	return text
}

func (p *properties) flag(key string) bool {
	text := strings.ToLower(p.text(key))
	if text != "" && text != "true" && text != "false" {
		p.fail("%s must be true or false", key)
	}
	return text == "true"
}

func (p *properties) number(key string) int64 {
	n, err := strconv.ParseUint(cmp.Or(p.text(key), "0"), 10, 63)
	if err != nil {
		p.fail("%s must be a whole number that is not negative", key)
	}
	return int64(n)
}

func (p *properties) char(key string) byte {
	text := cmp.Or(p.text(key), "\x00")
	if len(text) > 1 {
		p.fail("%s must be a single ASCII character", key)
	}
	return text[0]
}

func (p *properties) fileName(key string) string {
	text := p.text(key)
	if strings.Contains(text, "/") {
		p.fail("%s must not contain a slash", key)
	}
	return text
}

func (p *properties) localPath(text string) string {
	if slices.Contains(strings.Split(text, "/"), "..") {
		p.fail("a local path must not contain '..'")
	}
	return text
}

func (p *properties) fileSize() int64 {
	n, err := units.RAMInBytes(cmp.Or(p.text("max_file_size"), "1GB"))
	if err != nil || n < 5<<20 || n > 2<<30 {
		p.fail("max_file_size must be between 5MB and 2GB")
	}
	return n
}

// location reads a URI that may name a directory or a bucket.
func (p *properties) location(uri, what string) Location {
	switch {
	case strings.HasPrefix(uri, "file:///"):
		return Location{path: p.localPath(strings.TrimPrefix(uri, "file://"))}
	case strings.HasPrefix(strings.ToLower(uri), "s3://"):
		return p.bucket(uri)
	}
	p.fail("%s must start with file:/// or s3://", what)
	return Location{}
}

var bucketName = regexp.MustCompile(`^[A-Za-z0-9][\w.-]+[A-Za-z0-9]$`)

// bucket reads s3://bucket/key, https://bucket.endpoint/key or, with use_path_style,
// https://endpoint/bucket/key. Errors do not quote the URI, which may contain a password.
func (p *properties) bucket(uri string) Location {
	c := &filestore.S3{
		Region: p.text("s3.region", "region", "aws_region"), PathStyle: p.flag("use_path_style"),
		AccessKey: p.text("s3.access_key", "access_key", "aws_access_key"), SecretKey: p.text("s3.secret_key", "secret_key", "aws_secret_key"),
		SessionToken: p.text("s3.session_token", "session_token", "aws_token"), PodIdentity: p.podIdentity(),
	}
	if strings.EqualFold(p.text("provider"), "azure") { // the others speak S3
		p.fail("the provider AZURE is not supported")
	}
	endpoint := p.text("s3.endpoint", "endpoint", "aws_endpoint")
	scheme, rest, _ := strings.Cut(uri, "://")
	host, key, _ := strings.Cut(rest, "/")
	switch strings.ToLower(scheme) {
	case "s3", "s3a":
		c.Bucket = host
	case "http", "https":
		if c.PathStyle {
			c.Bucket, key, _ = strings.Cut(key, "/")
		} else {
			c.Bucket, host, _ = strings.Cut(host, ".")
		}
		endpoint = cmp.Or(endpoint, scheme+"://"+host)
	}
	if !strings.Contains(endpoint, "://") {
		endpoint = "https://" + endpoint
	}
	switch u, err := url.Parse(strings.ToLower(strings.TrimSuffix(endpoint, "/"))); {
	case !bucketName.MatchString(c.Bucket):
		p.fail("the URI names no valid bucket: write s3://bucket/path")
	case err != nil || u.Host == "" || u.String() != "http://"+u.Host && u.String() != "https://"+u.Host:
		p.fail("s3.endpoint is required, as [http://|https://]host[:port]")
	case (c.AccessKey == "") != (c.SecretKey == ""):
		p.fail("give both s3.access_key and s3.secret_key, or neither for a public bucket")
	case c.PodIdentity && c.AccessKey+c.SessionToken != "":
		p.fail("give either keys or s3.credentials_provider_type, not both")
	default:
		c.Endpoint, c.Plain = u.Host, u.Scheme == "http"
	}
	return Location{S3: c, path: key}
}

// podIdentity reads Doris' choice of a credentials provider. A pod has one identity, so all three names mean that one.
func (p *properties) podIdentity() bool {
	provider := strings.ToUpper(p.text("s3.credentials_provider_type", "aws_credentials_provider_type"))
	if !slices.Contains([]string{"", "DEFAULT", "WEB_IDENTITY", "CONTAINER"}, provider) {
		p.fail("s3.credentials_provider_type must be DEFAULT, WEB_IDENTITY or CONTAINER: backends use only their pod's identity, never the machine's")
	}
	return provider != ""
}

func (p *properties) csv() csv.Options {
	separator := func(key, standard string) string {
		text, err := csv.Separator(cmp.Or(p.text(key), standard))
		p.check(key, err)
		return text
	}
	o := csv.Options{Separator: separator("column_separator", "\t"), Delimiter: separator("line_delimiter", "\n"), Enclose: p.char("enclose")}
	if strings.Contains(o.Separator, o.Delimiter) || o.Enclose != 0 && strings.IndexByte(o.Separator+o.Delimiter+null, o.Enclose) >= 0 {
		p.fail(`column_separator, line_delimiter, enclose and \N must not overlap`)
	}
	return o
}

// compression is empty if the name of each file decides.
func (p *properties) compression() string {
	switch text := strings.ToLower(p.text("compress_type")); text {
	case "", "unknown":
		return ""
	case "plain":
		return text
	case "snappyblock", "lz4block":
		return strings.TrimSuffix(text, "block") + "_block"
	default:
		name, err := load.ParseCompression(text)
		p.err = cmp.Or(p.err, err)
		return name
	}
}

var schemaEntry = regexp.MustCompile(`^\s*([^:]*[^:\s])\s*:\s*(\w+)\s*(?:\(\s*(\d+)\s*(?:,\s*(\d+)\s*)?\))?\s*$`)

func (p *properties) csvSchema() (cols []value.Column) {
	for entry := range strings.FieldsFuncSeq(p.text("csv_schema"), func(r rune) bool { return r == ';' }) {
		if name, typ, _ := strings.Cut(entry, ":"); strings.Contains(typ, "<") && strings.TrimSpace(name) != "" {
			nested, err := value.ParseNestedType(strings.TrimSpace(typ))
			p.check("csv_schema", err)
			cols = append(cols, value.Column{Name: strings.TrimSpace(name), Type: nested})
			continue
		}
		m := schemaEntry.FindStringSubmatch(entry)
		if m == nil {
			p.fail("invalid csv_schema at %q: write name:type;name:type", entry)
			return nil
		}
		var params []int
		for _, digits := range m[3:] {
			if digits != "" {
				n, err := strconv.Atoi(digits)
				p.check("csv_schema", err)
				params = append(params, n)
			}
		}
		typ, err := value.ParseType(strings.ToLower(m[2]), params...)
		p.check("csv_schema", err)
		cols = append(cols, value.Column{Name: m[1], Type: typ})
	}
	return cols
}

func (p *properties) json() (o json.Options, cols []value.Column) {
	o.ByLine, o.StripOuterArray = p.flag("read_json_by_line"), p.flag("strip_outer_array")
	// Neither changes a result: numbers always keep their digits, and keys may come in any order.
	p.flag("num_as_string")
	p.flag("fuzzy_parse")
	var err error
	if text := p.text("json_root"); text != "" {
		o.Root, err = json.ParsePath(text)
		p.check("json_root", err)
	}
	if text := p.text("jsonpaths"); text != "" {
		o.Paths, err = json.ParsePaths(text)
		p.check("jsonpaths", err)
	}
	for _, path := range o.Paths {
		cols = append(cols, value.Column{Name: path.LastKey(), Type: stringType})
	}
	return o, cols
}

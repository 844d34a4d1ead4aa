package sniff

import (
	"bytes"
	"fmt"
	"regexp"
	"slices"
	"strings"
)

const (
	convertIt = ": convert it to Parquet, JSON or CSV"
	chooseOne = ": choose a CSV, JSON or Parquet file"
	unpackIt  = ": unpack it"
)

// binaryKinds are files that cannot be loaded, by some bytes at a place.
var binaryKinds = []struct {
	at          int
	magic, what string
}{
	{0, "PK\x03\x04", "a ZIP archive or a workbook (.xlsx, .ods): unpack it, or save the sheet as CSV"},
	{0, "\xd0\xcf\x11\xe0", "a workbook (.xls): save the sheet as CSV"},
	{0, "\xfd7zXZ\x00", "compressed by xz: unpack it into standard input, as in xzcat FILE | dorisgo load -"},
	{257, "ustar\x00", tarArchive},
	{257, "ustar  \x00", tarArchive},
	{0, "7z\xbc\xaf\x27\x1c", "a 7-Zip archive" + unpackIt},
	{0, "Rar!\x1a\x07", "a RAR archive" + unpackIt},
	{0, "\x1f\x9d", "compressed by compress (.Z)" + unpackIt},
	{0, "\x89LZO\x00", "compressed by lzop" + unpackIt},
	{0, "Obj\x01", "an Avro file" + convertIt},
	{0, "ARROW1\x00", "an Arrow file" + convertIt},
	{0, "ORC\n", "an ORC file" + convertIt},
	{0, "\x89HDF\r\n", "an HDF5 file" + convertIt},
	{0, "\x93NUMPY", "a NumPy array" + convertIt},
	{0, "\x80\x04\x95", "a Python pickle" + convertIt},
	{0, "\x80\x05\x95", "a Python pickle" + convertIt},
	{0, "SQLite format 3\x00", "an SQLite database: export a table as CSV"},
	{8, "DUCK\x40\x00", "a DuckDB database: export a table as Parquet"},
	{0, "PGDMP\x01", "a dump of PostgreSQL: export a table as CSV"},
	{0, "%PDF-", "a PDF document: export its table as CSV"},
	{0, "{\\rtf", "an RTF document: export its table as CSV"},
	{0, "\x89PNG\r\n", "a picture" + chooseOne},
	{0, "\xff\xd8\xff", "a picture" + chooseOne},
	{0, "GIF87a", "a picture" + chooseOne},
	{0, "GIF89a", "a picture" + chooseOne},
	{0, "-----BEGIN ", "a certificate or a key" + chooseOne},
	{0, "\x7fELF", "a program" + chooseOne},
}

const tarArchive = "a tar archive: unpack it, and load the files in it"

// checkBytes refuses a sample that is not text.
func (f *File) checkBytes() error {
	for _, k := range binaryKinds {
		// A column may be named ORC.
		if bytes.HasPrefix(f.sample[min(k.at, len(f.sample)):], []byte(k.magic)) && (k.magic != "ORC\n" || isBinary(f.sample)) {
			return fmt.Errorf("this is %s", k.what)
		}
	}
	switch inner := compressionOf(f.sample); {
	case inner != "":
		return fmt.Errorf("this is compressed twice, the second time by %s%s once", inner, unpackIt)
	case f.o.AnyBytes, f.o.Encoding != "", f.isDescribed(), wideName(f.sample) != "", !isBinary(f.sample):
		return nil
	case bytes.HasPrefix(f.sample, []byte("ORC")):
		return fmt.Errorf("this is an ORC file%s", convertIt)
	}
	return fmt.Errorf("this is a binary file, and no text%s. If it is text, give -H 'format: csv' or --encoding", chooseOne)
}

// isBinary reports whether a sample has more control characters than a damaged text. Some of them
// separate fields, or colour a log.
func isBinary(sample []byte) bool {
	controls := 0
	for _, c := range sample {
		if c < ' ' && !strings.ContainsRune("\t\n\r\f\x01\x02\x03\x1a\x1b\x1e\x1f", rune(c)) {
			controls++
		}
	}
	return controls > 2 && controls > len(sample)/25
}

// isDescribed reports whether the user has said what kind of file it is.
func (f *File) isDescribed() bool {
	return f.format() != "" || f.o.Headers["column_separator"] != "" || f.o.Headers["line_delimiter"] != ""
}

// isArrow reports whether a sample begins with the schema of an Arrow stream: a mark, and a length
// that is a multiple of eight.
func isArrow(b []byte) bool {
	return len(b) > 8 && string(b[:4]) == "\xff\xff\xff\xff" && b[4]%8 == 0 && b[7] == 0
}

const sqlScript = "an SQL script or dump: run it with a MySQL client, or with dorisgo sql --show-warnings -f FILE"

var (
	influxLine = regexp.MustCompile(`^[\w.-]+(,[\w.-]+=[^ ,]+)* [\w.-]+=\S.* \d{10,19}$`)
	setting    = regexp.MustCompile(`^(export )?[A-Za-z_][\w.-]* ?=[^=\t]*$`)
)

// namedKinds are texts that have too many forms to be told by anything but their names.
var namedKinds = []struct {
	name *regexp.Regexp
	what string
}{
	{regexp.MustCompile(`\.(py|js|ts|go|java|c|cpp|h|rs|rb|php|sh|ps1|css)$|(^|/)(Dockerfile|Makefile)$`), "source code" + chooseOne},
	{regexp.MustCompile(`(?i)\.sql(\.gz)?$`), sqlScript},
	{regexp.MustCompile(`\.(md|rst|tex|bib|srt)$`), "a document" + chooseOne},
	{regexp.MustCompile(`\.(conf|cfg)$`), "a file of settings" + convertIt},
}

// textKinds are texts that are not tables. Each has a first line that is not a comment, a sign of
// its own somewhere, and perhaps a form that nearly all of its lines have.
var textKinds = []struct {
	first, sign, lines *regexp.Regexp
	what               string
}{
	{
		first: regexp.MustCompile(`(?i)^(/\*|(create|drop|alter)\s+(or|temporary|unique|table|database|schema|view|index|user|extension)\s|(insert|replace)\s+(ignore\s+)?into\s|` +
			`delete\s+from\s|update\s+\S+\s+set\s|lock\s+tables\s|select\s.*\sfrom\s|(set|use|select|pragma|begin|start|truncate)\b[^,;]*;\s*$|\\(restrict|connect)\s)`),
		sign: regexp.MustCompile(`(?im)^\s*(create|drop|alter|insert|replace|delete|update|select|set|use)\s[^;]*;\s*$`),
		what: sqlScript,
	},
	{first: regexp.MustCompile(`(?i)^(select\s|select$|with\s+(recursive\s+)?\w+\s+as\b)`), sign: regexp.MustCompile(`(?im)^\s*(select\s.*)?\bfrom\s+[\w.]+\b[^,\n]*$`), what: sqlScript},
	{first: regexp.MustCompile(`(?i)^((insert|replace)\s+into\s+\S+\s*(\(.*\)\s*)?values\s*\(|create\s+table\s+\S+\s*\(|(grant|revoke)\s.*\son\s.*;$)`), what: sqlScript},
	{first: regexp.MustCompile(`^version https://git-lfs\.`), what: "a pointer of Git LFS, and not the file itself: fetch that with git lfs pull"},
	{first: regexp.MustCompile(`^(diff -|Index: )`), sign: regexp.MustCompile(`(?m)^@@ -\d`), what: "a patch" + chooseOne},
	{first: regexp.MustCompile(`^(From|Received|Return-Path|Delivered-To|MIME-Version):? `), sign: regexp.MustCompile(`(?m)^Subject: `), what: "an email: save its attachment"},
	{first: regexp.MustCompile(`^[\w:]+[{ ]`), sign: regexp.MustCompile(`(?m)^# TYPE [\w:]+ (counter|gauge|histogram|summary|untyped)\s*$`), what: "a page of Prometheus metrics" + convertIt},
	{first: influxLine, lines: influxLine, what: "InfluxDB's line protocol: send it as a direct write"},
	{first: regexp.MustCompile(`(?i)^<(!doctype html|html|head|body|table|div|meta)\b`), what: "an HTML page: save its table as CSV"},
	{first: regexp.MustCompile(`^<(\?xml|!DOCTYPE|!--|[A-Za-z][\w:.-]*(\s|/?>|$))`), sign: regexp.MustCompile(`</[\w:.-]+>|/>`), what: "an XML document" + convertIt},
	{first: regexp.MustCompile(`^BEGIN:V(CARD|CALENDAR)`), what: "a vCard or iCalendar file: export it as CSV"},
	{
		first: regexp.MustCompile(`^\[\[?[\w ."-]+\]\]?\s*$|^[\w.-]+\s*=`), sign: regexp.MustCompile(`(?m)^\[\[?[\w ."-]+\]\]?\s*$`),
		lines: regexp.MustCompile(`^(\s|[\[\];]|[\w. -]+[=:])`), what: "an INI or TOML file" + convertIt,
	},
	{first: setting, lines: setting, what: "a file of settings (.env, .properties)" + convertIt},
	{
		first: regexp.MustCompile(`^(%YAML|(- )?[\w.-]+:( [^,;|\t]*$|\s*$))`), sign: regexp.MustCompile(`(?m)^(---\s*$|\s*- |[\w.-]+:\s*$|[a-z][\w.-]*: )`),
		lines: regexp.MustCompile(`^(\s|- |---|%YAML|[\w.-]+:( |$))`), what: "a YAML document" + convertIt,
	},
}

// textKind names the kind of a text that is not a table, "" if it may be one.
func (f *File) textKind() string {
	if bytes.HasPrefix(f.sample, []byte("#!/")) {
		return "a script" + chooseOne
	}
	for _, k := range namedKinds {
		if k.name.MatchString(f.source.Name) {
			return k.what
		}
	}
	lines := slices.DeleteFunc(f.firstLines(), func(line string) bool { return line[0] == '#' || line[0] == ';' || strings.HasPrefix(line, "--") })
	for _, k := range textKinds {
		if len(lines) > 0 && !isLogLine(lines[0]) && k.first.MatchString(lines[0]) && (k.sign == nil || k.sign.Match(f.sample)) &&
			(k.lines == nil || 10*count(lines, k.lines.MatchString) >= 9*len(lines)) {
			return k.what
		}
	}
	return ""
}

func count(lines []string, test func(string) bool) (n int) {
	for _, line := range lines {
		if test(line) {
			n++
		}
	}
	return n
}

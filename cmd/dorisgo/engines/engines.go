// Package engines writes the configuration with which query engines read dorisgo's Iceberg catalog.
package engines

import (
	"errors"
	"fmt"
	"io"
	"strconv"
	"strings"
	"unicode/utf16"
	"unicode/utf8"
)

// Catalog is where an engine finds the catalog, and as whom it logs in.
type Catalog struct {
	// Frontend is the scheme, host and HTTP port of a frontend, as the engine reaches it.
	Frontend       string
	User, Password string
}

func (c Catalog) uri() string        { return c.Frontend + "/iceberg" }
func (c Catalog) tokenURI() string   { return c.uri() + "/v1/oauth/tokens" }
func (c Catalog) credential() string { return c.User + ":" + c.Password }

// Config is the text of an engine's configuration, with comments that say where it goes.
type Config struct {
	Engine string `json:"engine"`
	URI    string `json:"uri"`
	Text   string `json:"configuration"`
}

// WriteText implements output.Texter.
func (c *Config) WriteText(w io.Writer) {
	fmt.Fprint(w, c.Text)
}

var engines = []struct {
	name string
	text func(Catalog) (string, error)
}{{"spark", spark}, {"trino", trino}, {"duckdb", duckdb}, {"pyiceberg", pyiceberg}}

// Names are the engines that Configure knows.
func Names() (names []string) {
	for _, e := range engines {
		names = append(names, e.name)
	}
	return names
}

// Configure writes the configuration of an engine.
func Configure(engine string, c Catalog) (*Config, error) {
	if strings.Contains(c.User, ":") {
		return nil, fmt.Errorf("engines cut a user name at its first colon, so %q cannot log in: use another user", c.User)
	}
	if !utf8.ValidString(c.credential()) {
		return nil, fmt.Errorf("engines need a name and a password in UTF-8: change those of %q", c.User)
	}
	for _, e := range engines {
		if e.name == engine {
			text, err := e.text(c)
			if err != nil {
				return nil, err
			}
			return &Config{Engine: engine, URI: c.uri(), Text: text}, nil
		}
	}
	return nil, fmt.Errorf("there is no configuration for %q: choose one of %s", engine, strings.Join(Names(), ", "))
}

func spark(c Catalog) (string, error) {
	credential, err := c.property()
	return `# For conf/spark-defaults.conf. Spark needs the jars iceberg-spark-runtime and iceberg-aws-bundle.
# Then: SELECT * FROM dorisgo.db.t
spark.sql.catalog.dorisgo=org.apache.iceberg.spark.SparkCatalog
spark.sql.catalog.dorisgo.type=rest
spark.sql.catalog.dorisgo.uri=` + c.uri() + `
spark.sql.catalog.dorisgo.oauth2-server-uri=` + c.tokenURI() + `
spark.sql.catalog.dorisgo.credential=` + credential + `
spark.sql.catalog.dorisgo.io-impl=org.apache.iceberg.aws.s3.S3FileIO
spark.sql.catalog.dorisgo.header.X-Iceberg-Access-Delegation=vended-credentials
# With its cache, Spark never sees the new rows of a table that is in steady use.
spark.sql.catalog.dorisgo.cache-enabled=false
`, err
}

func trino(c Catalog) (string, error) {
	credential, err := c.property()
	return `# For etc/catalog/dorisgo.properties on every node of Trino 465 or later.
# Then: SELECT * FROM dorisgo.db.t
connector.name=iceberg
iceberg.catalog.type=rest
iceberg.rest-catalog.uri=` + c.uri() + `
iceberg.rest-catalog.security=OAUTH2
iceberg.rest-catalog.oauth2.credential=` + credential + `
iceberg.rest-catalog.vended-credentials-enabled=true
iceberg.rest-catalog.case-insensitive-name-matching=true
# Without this, a write fails with an error that does not say why.
iceberg.security=READ_ONLY
# Newer releases prefer the name fs.s3.enabled.
fs.native-s3.enabled=true
s3.endpoint=` + c.Frontend + `
s3.region=us-east-1
s3.path-style-access=true
`, err
}

func duckdb(c Catalog) (string, error) {
	return `-- For DuckDB 1.3 or later. Before 1.5, or without a password, run this again after an hour.
-- Then: SELECT * FROM dorisgo.db.t
INSTALL iceberg; LOAD iceberg;
INSTALL httpfs; LOAD httpfs;
CREATE OR REPLACE SECRET dorisgo (TYPE iceberg, CLIENT_ID ` + sqlString(c.User) + `, CLIENT_SECRET ` + sqlString(c.Password) + `,
  OAUTH2_SERVER_URI ` + sqlString(c.tokenURI()) + `);
DETACH DATABASE IF EXISTS dorisgo;
ATTACH 'dorisgo' AS dorisgo (TYPE iceberg, ENDPOINT ` + sqlString(c.uri()) + `, SECRET dorisgo);
`, nil
}

func pyiceberg(c Catalog) (string, error) {
	// Python reads all escapes that Go writes for UTF-8 as Go does.
	return `# Needs: pip install "pyiceberg[pyarrow,pandas]"
# Then: catalog.load_table("db.t").scan().to_pandas()
from pyiceberg.catalog import load_catalog

catalog = load_catalog("dorisgo", type="rest", uri=` + strconv.Quote(c.uri()) + `, credential=` + strconv.Quote(c.credential()) + `)
`, nil
}

func sqlString(s string) string { return "'" + strings.ReplaceAll(s, "'", "''") + "'" }

// property is the credential as a value in a Java properties file. It is ASCII, since programs differ
// in the encoding that they expect.
func (c Catalog) property() (string, error) {
	login := c.credential()
	if strings.TrimSpace(c.User)+":"+strings.TrimSpace(c.Password) != login || strings.Contains(login, "${") {
		return "", errors.New("the engine trims blanks from a name and a password, and replaces ${…} in them: choose others")
	}
	if c.User == "env" {
		return "", errors.New(`the engine takes the password of a user "env" for the name of an environment variable: use another user`)
	}
	var b strings.Builder
	for _, unit := range utf16.Encode([]rune(login)) {
		switch {
		case unit == '\\':
			b.WriteString(`\\`)
		case unit < ' ' || unit > '~':
			fmt.Fprintf(&b, `\u%04x`, unit)
		default:
			b.WriteRune(rune(unit))
		}
	}
	return b.String(), nil
}

package ddl

import (
	"cmp"
	"strings"

	"dorisgo/doriserr"
)

// substitutes say what to use in the place of features that connectors and Doris' guides ask for.
var substitutes = []struct {
	// objects are the words by which statements name the feature, after their verb.
	objects []string
	// feature is empty if the words name it well.
	feature, instead string
}{
	{[]string{"MATERIALIZED VIEW"}, "this statement about a materialized view",
		"SHOW ALTER TABLE MATERIALIZED VIEW lists the views, which have no jobs. For another query, create another view: dropping the old one erases its history"},
	{[]string{"JOB"}, "a job",
		"run the statement from cron with dorisgo sql -e, and follow another database with Flink CDC"},
	{[]string{"ROW POLICY", "DATA MASK POLICY"}, "", "grant SELECT_PRIV on a view that has only the allowed rows and columns"},
	{[]string{"TABLE STATS", "COLUMN STATS", "COLUMN CACHED STATS", "COLUMN HISTOGRAM", "INDEX STATS", "AUTO ANALYZE", "ANALYZE"}, "",
		"queries need no collected statistics. SHOW DATA and SHOW TABLE STATUS have rows and sizes"},
	{[]string{"WORKLOAD GROUP", "WORKLOAD GROUPS", "WORKLOAD POLICY", "COMPUTE GROUP", "COMPUTE GROUPS", "SQL_BLOCK_RULE"}, "",
		"queries are scheduled fairly among users, and SET PROPERTY limits a user's connections and time"},
	{[]string{"CATALOG", "EXTERNAL TABLE"}, "", "read files with s3(), or load the rows"},
	{[]string{"STORAGE VAULT", "STORAGE VAULTS"}, "", "a STORAGE POLICY moves old partitions to S3"},
	{[]string{"GLOBAL FUNCTION", "ALIAS FUNCTION", "GLOBAL ALIAS FUNCTION", "TABLES FUNCTION"}, "a user-defined function", "put the expression into a view"},
	{[]string{"INVERTED INDEX"}, "a custom analyzer", "give the index the parser english, unicode or chinese"},
	{[]string{"ANN"}, "an ANN index", "leave it out, since dorisgo has no vector search"},
	{[]string{"DICTIONARY", "DICTIONARIES"}, "", "join the table"},
	{[]string{"TEMPORARY TABLE"}, "", "use CREATE TABLE and DROP TABLE"},
	{[]string{"DATA SKEW", "TABLET STORAGE FORMAT"}, "", "use SHOW TABLETS"},
	{[]string{"QUERY PROFILE", "QUERY STATS", "LOAD PROFILE"}, "", "use EXPLAIN ANALYZE"},
	{[]string{"ENABLE FEATURE"}, "", "a UNIQUE KEY table always takes deletes and partial updates. For a sequence column, create another table"},
}

const useS3 = "use INSERT INTO ... SELECT * FROM s3(...)"

// missingStatements are known by their first words.
var missingStatements = []struct{ words, instead string }{
	{"MERGE INTO", "INSERT ... SELECT replaces or adds the rows of a UNIQUE KEY table, and UPDATE and DELETE do the rest"},
	{"LOAD LABEL", useS3},
	{"COPY INTO", useS3},
	{"OPTIMIZE TABLE", "use ADMIN COMPACT TABLE"},
	{"EXPORT", "use SELECT ... INTO OUTFILE"},
}

// refuseWithAdvice refuses a feature, and says what to use instead.
func (p *parser) refuseWithAdvice(feature, instead string) {
	p.Fail(doriserr.New(doriserr.Unsupported, "%s is not supported: %s", feature, instead))
}

func (p *parser) refuseStatement() {
	for _, s := range missingStatements {
		if p.Accept(strings.Fields(s.words)...) {
			p.refuseWithAdvice("statement "+s.words, s.instead)
		}
	}
}

// refuseFeature fails if the next words name one of the substitutes' features.
func (p *parser) refuseFeature() {
	for _, s := range substitutes {
		for _, object := range s.objects {
			if p.Accept(strings.Fields(object)...) {
				p.refuseWithAdvice(cmp.Or(s.feature, object), s.instead)
			}
		}
	}
}

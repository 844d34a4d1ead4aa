package syntax

import (
	"cmp"
	"errors"
	"strings"

	"dorisgo/doriserr"
	"dorisgo/sql/token"
	"dorisgo/value"
)

// Errors for the SQL of other databases say how to write it here. The parser refuses their functions too,
// since the arguments often do not parse.

const (
	usePeriods      = "group by date_trunc(time, 'hour') or date_floor(time, INTERVAL 5 MINUTE)"
	useNumbers      = `select from numbers("number" = "10"), or use LATERAL VIEW explode(array_range(start, stop, INTERVAL 1 HOUR)) v AS time`
	useFilling      = `LEFT JOIN the rows to a series from numbers("number" = "24"), and fill the gaps with last_value(x, true) OVER (ORDER BY time)`
	useLatest       = "use max_by(x, time) with GROUP BY, or QUALIFY row_number() OVER (PARTITION BY id ORDER BY time DESC) = 1"
	useCase         = "put the condition into the argument, as in sum(if(condition, x, NULL))"
	useExplode      = "use LATERAL VIEW explode(array) v AS x"
	useQuantile     = "use percentile(x, 0.95) or percentile_approx(x, 0.95)"
	useOrdered      = useQuantile + ", or group_concat(x ORDER BY y)"
	useAddressTexts = "keep addresses in a VARCHAR, and use is_ip_address_in_range or inet_aton"
	useEpoch        = "use unix_timestamp(time)"
	useZone         = "use convert_tz(time, from_zone, to_zone), or SET time_zone"
)

// foreignFuncs has the advice for each lower-case name.
var foreignFuncs = byWord(map[string]string{
	"time_bucket date_bin date_bucket timestamp_floor timestamp_trunc time_floor time_slice timeslot tumble": usePeriods,

	"time_bucket_gapfill date_bin_gapfill locf interpolate":                   useFilling,
	"generate_series long_sequence timestamp_sequence":                        useNumbers,
	"last last_row argmax arg_max anylast selector_last":                      "use max_by(x, time)",
	"first argmin arg_min selector_first":                                     "use min_by(x, time)",
	"quantile quantiles quantile_cont percentile_cont approx_percentile":      useQuantile,
	"rate irate increase delta difference derivative non_negative_derivative": "subtract lag(x) OVER (PARTITION BY id ORDER BY time) from x",

	"moving_average":                 "use avg(x) OVER (ORDER BY time RANGE INTERVAL 5 MINUTE PRECEDING)",
	"countif count_if sumif avgif":   useCase,
	"unnest arrayjoin":               useExplode,
	"epoch tounixtimestamp":          useEpoch,
	"totimezone to_timezone":         useZone,
	"to_timestamp todatetime todate": "use from_unixtime(seconds), str_to_date(text, format) or CAST",
	"dateadd":                        "use date_add(time, INTERVAL 1 HOUR)",
	"uniq uniqexact count_distinct":  "use count(DISTINCT x)",
	"to_ipv4 to_ipv6":                useAddressTexts,
	"mean":                           "use avg(x)",
})

func (p *parser) refuseForeignFunc(name string) {
	advice := foreignFuncs[name]
	if strings.HasPrefix(name, "tostartof") {
		advice = usePeriods
	}
	if advice != "" {
		p.fail(doriserr.Unsupported, "function %.64s is not supported: %s", name, advice)
	}
}

// missingTableFuncs has the substitutes of Doris' table functions.
var missingTableFuncs = map[string]string{
	"backends": "SHOW BACKENDS", "frontends": "SHOW FRONTENDS", "catalogs": "SHOW CATALOGS", "partitions": "information_schema.partitions",
	"active_queries": "SHOW PROCESSLIST", "mv_infos": "SHOW ALTER TABLE MATERIALIZED VIEW", "hdfs": "s3() or local()", "file": "s3() or local()",
}

func (p *parser) refuseTableFunc(name string) {
	if instead := missingTableFuncs[name]; instead != "" {
		p.fail(doriserr.Unsupported, "table function %s() is not supported: use %s", name, instead)
	}
}

// MissingType is the message about a type that dorisgo lacks, with its substitute.
func MissingType(e *value.TypeError) string {
	switch e.Name {
	case "ipv4", "ipv6":
		return e.Msg + ": " + useAddressTexts
	case "quantile_state", "agg_state":
		return e.Msg + ": keep the rows, and aggregate them in a query or a materialized view"
	}
	return e.Msg
}

func (p *parser) refuseMissingType() {
	_, err := value.ParseType(p.word())
	if e, ok := errors.AsType[*value.TypeError](err); ok && e.Unsupported {
		p.fail(doriserr.Unsupported, "%s", MissingType(e))
	}
}

// foreignClauses are known by their first tokens. The name is needed where these make none.
var foreignClauses = []struct{ tokens, name, advice string }{
	{"SAMPLE BY", "", usePeriods},
	{"LATEST ON", "", useLatest},
	{"LATEST BY", "", useLatest},
	{"DISTINCT ON", "", useLatest},
	{"WITH FILL", "", useFilling},
	{"FILL (", "FILL", useFilling},
	{"IGNORE NULLS", "", "use first_value(x, true) or last_value(x, true)"},
	{"RESPECT NULLS", "", "leave it out, since it is the default"},
	{"FILTER ( WHERE", "FILTER", useCase},
	{"GROUP ( ORDER", "WITHIN GROUP", useOrdered},
	{"WITHIN GROUP", "", useOrdered},
	{"AT TIME ZONE", "", useZone},
	{"EPOCH FROM", "EXTRACT of EPOCH", useEpoch},
	{"TABLESAMPLE (", "TABLESAMPLE", "use WHERE rand() < 0.01"},
	{": :", "the operator ::", "use CAST(x AS type)"},
	{"LEFT ASOF", "", "write " + AsofForm},
	{"INNER ASOF", "", "write " + AsofForm},
	{"MATCH_CONDITION (", "MATCH_CONDITION in this place", "write " + AsofForm},
}

// refuseForeignClause fails if the parser has stopped at such a clause, or behind its first word, which
// it may have taken for an alias.
func (p *parser) refuseForeignClause() {
	previous := p.last
	for previous > p.base && token.IsWordByte(p.lex.Src[previous-1]) {
		previous--
	}
	for _, start := range []int{p.tok.Pos, previous} {
		l, ahead := token.Lexer{Src: p.lex.Src, Pos: start}, ""
		for range 3 {
			k := l.Next()
			ahead += strings.ToUpper(token.Shown(l.Src[k.Pos:k.End])) + " "
		}
		for _, c := range foreignClauses {
			if strings.HasPrefix(ahead, c.tokens+" ") {
				p.fail(doriserr.Unsupported, "%s is not supported: %s", cmp.Or(c.name, c.tokens), c.advice)
			}
		}
	}
}

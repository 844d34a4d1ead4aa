package function

import (
	"maps"
	"slices"
	"strings"

	"dorisgo/doriserr"
	"dorisgo/sql/expr"
)

const (
	urlScheme = `[A-Za-z][A-Za-z0-9+.-]*`
	// urlDomain is a host name with a dot, with or without a scheme before it.
	urlDomain = `regexp_extract($1, '^(?:(?:` + urlScheme + `:)?//)?(?:[^/?#]*@)?([^/?#:@\s]+\.[^/?#:@\s]+)(?:[/?#:]|$)', 1)`
	// urlParameter is the first value of key $2 in the query, or NULL.
	urlParameter = `string_split(string_split('&' || regexp_extract(trim($1), '^[^?#]*\?([^#]*)', 1), '&' || $2 || '=')[2], '&')[1]`
)

var urlFuncs = map[string]entry{
	"parse_url":             overloaded(takes(2, 2, parseURL), formula(StringType, "CASE WHEN upper($2) = 'QUERY' THEN "+expand(urlParameter, "$1", "$3")+" END", aText, aText, aText)),
	"extract_url_parameter": formula(StringType, "CASE WHEN $1 IS NOT NULL AND $2 IS NOT NULL THEN COALESCE("+urlParameter+", '') END", aText, aText),
	"protocol":              formula(StringType, "regexp_extract($1, '^("+urlScheme+"):', 1)", aText),
	"domain":                formula(StringType, urlDomain, aText),
	"domain_without_www":    formula(StringType, "regexp_replace("+urlDomain+`, '^www\.', '')`, aText),
	"top_level_domain":      formula(StringType, "regexp_extract("+urlDomain+`, '\.([^.0-9][^.]*)\.?$', 1)`, aText),
	"url_encode":            formula(StringType, "replace(url_encode($1), '%20', '+')", aText),
	"url_decode":            formula(StringType, "form_decode($1)", aText),
}

// urlParts are patterns whose group is the part, for backends that lack url_part. They do not match a URL that lacks it.
var urlParts = map[string]string{
	"PROTOCOL":  `^([^/?#]*)://`,
	"AUTHORITY": `^[^/?#]*://([^/?#]*)`,
	"USERINFO":  `^[^/?#]*://([^/?#]*)@`,
	"HOST":      `^[^/?#]*://(?:[^/?#]*@)?(\[[^\]]*\]|[^/?#:]*)`,
	"PORT":      `^[^/?#]*://[^/?#]*:([0-9]*)(?:[/?#]|$)`,
	"PATH":      `^[^/?#]*://[^/?#]*([^?#]*)`,
	"FILE":      `^[^/?#]*://[^/?#]*([^#]*)`,
	"QUERY":     `^[^/?#]*://[^?#]*\?([^#]*)`,
	"REF":       `^[^/?#]*://[^#]*#(.*)`,
}

func parseURL(t *Translator, a []Value) (Value, error) {
	if a[1].Null {
		return t.Cast(Null, StringType)
	}
	name := strings.ToUpper(LiteralText(a[1]))
	pattern, ok := urlParts[name]
	if !ok {
		return Value{}, doriserr.New(doriserr.Analysis, "the part of parse_url must be one of the constants %s", strings.Join(slices.Sorted(maps.Keys(urlParts)), ", "))
	}
	if t.HasLevel(inPlaceLevel) {
		return Typed(StringType, "url_part($1, $2)", AsText(a[0]), expr.Quote(name)), nil
	}
	return Typed(StringType, "CAST(list_extract(regexp_extract_all(trim($1), $2, 1), 1) AS VARCHAR)", AsText(a[0]), expr.Quote(pattern)), nil
}

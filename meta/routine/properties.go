// Package routine reads what a Routine Load's statement says: its clauses and properties
// (properties.go), its source (source.go) and its first offsets (offsets.go). The metadata keep them as
// text. Frontends check them here, and backends read them again for each task.
package routine

import (
	"maps"
	"math"
	"slices"
	"strconv"
	"strings"
	"time"

	"dorisgo/doriserr"
)

// PrecedingFilter is the key of the only clause that is not named after a header of Stream Load.
const PrecedingFilter = "preceding_filter"

// DeleteOnTombstone is the property that makes a message without a value delete the row of its key.
const DeleteOnTombstone = "delete_on_tombstone"

// StrictMode is a property of every new job. It is empty unless the user has set it.
const StrictMode = "strict_mode"

// formats are those that a job reads. All but the first two are change feeds.
var formats = []string{"csv", "json", "debezium_json", "canal_json", "maxwell_json"}

// Defaults are the properties that a job takes, with Doris' defaults.
var Defaults = map[string]string{
	"desired_concurrent_number": "256", "max_batch_interval": "60", "max_batch_rows": "20000000", "max_batch_size": "1073741824",
	"max_error_number": "0", "max_filter_ratio": "1.0", "send_batch_parallelism": "1", DeleteOnTombstone: "false",
	// These are headers of Stream Load too.
	"format": "csv", StrictMode: "false", "timezone": "", "exec_mem_limit": "2147483648", "load_to_single_tablet": "false",
	"enclose": "", "escape": "", "trim_double_quotes": "false", "empty_field_as_null": "false",
	"source_table": "", "jsonpaths": "", "json_root": "", "strip_outer_array": "false", "num_as_string": "false", "fuzzy_parse": "false",
	"partial_columns": "false", "unique_key_update_mode": "", "partial_update_new_key_behavior": "",
}

// tuning are the properties that change neither how messages are read nor which of them are bad.
var tuning = []string{
	"desired_concurrent_number", "max_batch_interval", "max_batch_rows", "max_batch_size", "max_error_number", "max_filter_ratio",
	"send_batch_parallelism", "exec_mem_limit", "load_to_single_tablet",
}

// OnlyTunes reports whether all properties are of that kind.
func OnlyTunes(properties map[string]string) bool {
	for key := range properties {
		if !slices.Contains(tuning, key) {
			return false
		}
	}
	return true
}

// Settings are the properties that are about a job, and not about its rows.
type Settings struct {
	// Tasks is desired_concurrent_number.
	Tasks int64
	// A batch ends at the first of these that it reaches.
	Interval    time.Duration
	Rows, Bytes int64
	// Errors is max_error_number, -1 if it is not given. Ratio is max_filter_ratio.
	Errors int64
	Ratio  float64
	// Feed says that the format is a change feed. Tombstones is delete_on_tombstone.
	Feed, Tombstones bool
}

func invalid(format string, args ...any) error {
	return doriserr.New(doriserr.BadProperty, format, args...)
}

// ParseSettings checks a job's properties, except for the values of those that a load reads.
func ParseSettings(properties map[string]string) (s Settings, err error) {
	for _, key := range slices.Sorted(maps.Keys(properties)) {
		if _, known := Defaults[key]; !known {
			return s, invalid("%s is invalid property: a routine load takes %s", key, strings.Join(slices.Sorted(maps.Keys(Defaults)), ", "))
		}
	}
	all := WithDefaults(properties)
	format := slices.Index(formats, strings.ToLower(all["format"]))
	if format < 0 {
		return s, invalid("format %q is not supported: a routine load reads csv or json, or one of the change feeds %s", all["format"], strings.Join(formats[2:], ", "))
	}
	tombstones, err := oneOf(all, DeleteOnTombstone, "false", "true")
	if err != nil {
		return s, err
	}
	s.Feed, s.Tombstones = format >= 2, tombstones == "true"
	var seconds, unused int64
	for _, n := range []struct {
		key         string
		to          *int64
		least, most int64
	}{
		{"desired_concurrent_number", &s.Tasks, 1, math.MaxInt32},
		{"max_batch_interval", &seconds, 1, 86400},
		{"max_batch_rows", &s.Rows, 1, 1 << 40},
		{"max_batch_size", &s.Bytes, 1, 10 << 30},
		{"max_error_number", &s.Errors, 0, math.MaxInt64},
		{"send_batch_parallelism", &unused, 1, math.MaxInt32},
	} {
		*n.to, err = strconv.ParseInt(all[n.key], 10, 64)
		if err != nil || *n.to < n.least || *n.to > n.most {
			return s, invalid("%s must be a number from %d to %d, not %q", n.key, n.least, n.most, all[n.key])
		}
	}
	s.Interval = time.Duration(seconds) * time.Second
	if _, given := properties["max_error_number"]; !given {
		s.Errors = -1
	}
	s.Ratio, err = strconv.ParseFloat(all["max_filter_ratio"], 64)
	if err != nil || math.IsNaN(s.Ratio) || s.Ratio < 0 || s.Ratio > 1 {
		return s, invalid("max_filter_ratio must be a number from 0 to 1, not %q", all["max_filter_ratio"])
	}
	return s, nil
}

// WithDefaults adds the properties that are not given.
func WithDefaults(properties map[string]string) map[string]string {
	return Merged(Defaults, properties)
}

// Merged is a new map in which later values replace earlier ones.
func Merged(all ...map[string]string) map[string]string {
	out := map[string]string{}
	for _, m := range all {
		maps.Copy(out, m)
	}
	return out
}

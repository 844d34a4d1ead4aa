package streamload

import (
	"net/textproto"
	"reflect"
	"slices"
	"strings"
	"testing"
	"time"

	"dorisgo/be/ingest"
	"dorisgo/meta/routine"
)

// harmlessOptions are the headers and job properties that are accepted and forgotten without a
// warning, and why the rows are the same.
var harmlessOptions = map[string]string{
	"exec_mem_limit":         "it limits memory",
	"num_as_string":          "numbers always keep their digits",
	"load_to_single_tablet":  "it chooses among random buckets",
	"send_batch_parallelism": "it tunes speed",
}

var optionValues = strings.Fields(`true false 1 0.5 sync_mode json gz gzip UTC $.a ["$.a"] UPDATE_FIXED_COLUMNS ERROR MERGE`)

func changesSettings(r headerRule) bool {
	return slices.ContainsFunc(optionValues, func(v string) bool {
		h := &Settings{token: "t", maxTimeout: time.Hour}
		return r.check(h, r.name, v) == nil && !reflect.DeepEqual(h, &Settings{token: "t", maxTimeout: time.Hour})
	})
}

func TestEachHeaderIsReadOrHarmless(t *testing.T) {
	for _, r := range headerRules {
		if read := changesSettings(r); read == (harmlessOptions[r.name] != "") {
			t.Errorf("%s: read: %v. Add a value that it takes to optionValues, or correct harmlessOptions", r.name, read)
		}
	}
}

func TestEachJobPropertyIsReadOrHarmless(t *testing.T) {
	usual, _ := routine.ParseSettings(nil)
	for name := range routine.Defaults {
		read := slices.ContainsFunc(optionValues, func(v string) bool {
			given := map[string]string{name: v}
			s, err := routine.ParseSettings(given)
			r := rulesByKey[textproto.CanonicalMIMEHeaderKey(name)]
			return err == nil && (s != usual || r != nil && changesSettings(*r))
		})
		if read == (harmlessOptions[name] != "") {
			t.Errorf("%s: read: %v. Add a value that it takes to optionValues, or correct harmlessOptions", name, read)
		}
	}
}

func TestHintsOfAnHTTPStream(t *testing.T) {
	const sql = `INSERT /*+ SET_VAR(time_zone = '+08:00', enable_insert_strict = false) */ INTO d.t SELECT * FROM http_stream("format" = "csv")`
	for header, want := range map[string]string{"": "+08:00", "+01:00": "+01:00"} {
		var h Settings
		err := h.parseStatement(textproto.MIMEHeader{"Sql": {sql}, "Timezone": {header}}, ingest.Limits{})
		if err != nil || h.Location.String() != want || len(h.Warnings) != 1 || !strings.Contains(h.Warnings[0], ": enable_insert_strict.") {
			t.Errorf("with header %q: zone %v, warnings %q, %v", header, h.Location, h.Warnings, err)
		}
	}
}

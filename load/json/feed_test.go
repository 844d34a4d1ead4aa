package json

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"dorisgo/block"
	"dorisgo/load"
	"dorisgo/load/loadtest"
	"dorisgo/meta"
)

func feedMapping(t *testing.T, columns string) *load.Mapping {
	table := loadtest.Table(t, "k INT, "+columns+", "+meta.DeleteSignColumn+` TINYINT NOT NULL DEFAULT "0"`)
	table.Keys, table.Columns[0].Key = meta.UniqueKeys, true
	m, err := load.NewMapping(table, load.MappingOptions{CheckKeys: true, Location: time.FixedZone("", 3600)})
	if err != nil {
		t.Fatal(err)
	}
	return m
}

func TestDebeziumValues(t *testing.T) {
	// A case without a type has no schema.
	for _, test := range []struct{ column, logical, value, want string }{
		{"DECIMAL(9,2)", "Decimal", `"\/zk="`, "| -1.99 |"},
		{"DECIMAL(9,2)", "Decimal", `"1234"`, "| -26588.24 |"},
		{"DECIMAL(9,2)", "Decimal", `1.5`, "| 1.50 |"},
		{"DECIMAL(9,2)", "Decimal", `"?"`, "not the decimal"},
		{"STRING", "VariableScaleDecimal", `{"scale":-2,"value":"AQ=="}`, "| 100 |"},
		{"STRING", "VariableScaleDecimal", `{"scale":999999999,"value":"AQ=="}`, "not the decimal"},
		{"DATETIME(6)", "Timestamp", "-1", "| 1969-12-31 23:59:59.999000 |"},
		{"DATETIME(6)", "NanoTimestamp", "1000001000", "| 1970-01-01 00:00:01.000001 |"},
		{"BIGINT", "Timestamp", "5", "| 5 |"},
		{"DATETIME", "IsoTimestamp", `"2026-03-01T10:00:00Z"`, "| 2026-03-01 10:00:00 |"},
		{"DATETIME", "ZonedTimestamp", `"2026-03-01T10:00:00Z"`, "| 2026-03-01 11:00:00 |"},
		{"STRING", "Time", "-61500", "| -00:01:01.500000 |"},
		{"DECIMAL(9,2)", "", `"AV4="`, "decimal.handling.mode=string"},
		{"DATETIME", "", "1772359200000000", "| 2026-03-01 10:00:00 |"},
		{"DATETIME", "", "253402300799000", "| 9999-12-31 23:59:59 |"},
		{"DATETIME(6)", "", "1000000", "| 1970-01-01 00:00:01.000000 |"},
		{"DATETIME(6)", "", "1772359200000", "cannot tell the unit"},
		{"DATE", "", "1772359200000", "cannot tell the unit"},
	} {
		body := `{"op":"c","after":{"k":1,"V":` + test.value + "}}"
		if test.logical != "" {
			body = fmt.Sprintf(`{"schema":{"fields":[{"field":"after","fields":[{"field":"V","name":"a.%s","parameters":{"scale":"2"}}]}]},"payload":%s}`, test.logical, body)
		}
		m := feedMapping(t, "v "+test.column)
		r := loadtest.Run(t, m, NewDecoder(load.InputOf([]byte(body), 1), m, Options{Feed: Debezium}), 1<<20, false)
		if got := fmt.Sprint(r.Rows, r.Errors); !strings.Contains(got, test.want) {
			t.Errorf("%v: %s", test, got)
		}
	}
}

// FuzzFeed: the counters add up, and a tombstone is one row, good or bad.
func FuzzFeed(f *testing.F) {
	f.Add(`{"schema":{"fields":[{"field":"after","fields":[{"field":"d","name":"Decimal","parameters":{"scale":"1"}},{"field":"t","name":"Time"}]}]},` +
		`"payload":{"op":"u","before":{"k":2},"after":{"k":1,"d":"AQ==","t":5}}}`)
	f.Add(`{"database":"a","table":"b","type":"UPDATE","data":[{"k":"1","d":"1"},7],"old":[{"k":"2"}]}`)
	f.Add(`{"type":"delete","data":{"k":1}} null`)
	f.Add(`{"type":"INSERT","mysqlType":{"k":"binary(2)","d":"set('1','2')","t":"enum('"},"data":[{"k":"1","d":"3","t":"0000-00-00"}]}`)
	f.Add(`{"schema":{"fields":[7,{"field":"d","items":{"type":"bytes"}},{"field":"k","name":"Bits"}]},"payload":{"op":"c","after":{"k":"AQ==","d":["AQ==",null]}}}`)
	f.Add(`{"k":1}`)
	f.Add("\x00")
	f.Add("")
	f.Fuzz(func(t *testing.T, body string) {
		m := feedMapping(t, "d DECIMAL(9,2) NOT NULL, t DATETIME")
		for feed := range actions {
			decoder := func() *Decoder {
				return NewDecoder(load.InputOf([]byte(body), 1), m, Options{Feed: feed, SourceTable: "*.*", ByLine: len(body)%2 == 0})
			}
			loadtest.Run(t, m, decoder(), 1<<20, false)
			rows := load.NewRows(m, load.RowOptions{})
			rows.Start(block.New(m.Types()))
			if err := decoder().DecodeKey(rows, ""); err != nil || rows.Counts().Total != 1 || len(loadtest.Dump(t, rows.Block())) != int(rows.Counts().Loaded) {
				t.Errorf("as a key: %+v, %v", rows.Counts(), err)
			}
		}
	})
}

package bench

import (
	"errors"
	"fmt"
	"maps"
	"slices"
	"strconv"
	"strings"
)

// KVConfig is a configuration of Hologres' holo-e2e-performance-tool. Times are in milliseconds.
type KVConfig struct {
	writeThreads, writeBatch, readThreads, readBatch int

	put struct {
		table                             string
		threads, rows, time               int
		columns, columnSize, writeColumns int
		orientation                       orientation
		byTime, create, drop              bool
	}
	get struct {
		table         string
		threads, time int
		async, drop   bool
		keys          keyRange
	}
	prepare struct {
		rows        int
		orientation orientation
	}
}

type (
	orientation string
	keyRange    struct{ first, count int64 }
	// unused is a key that means nothing here, and why.
	unused string
)

type kvKey struct {
	into any
	// preset is the tool's default, if it has one.
	preset string
}

func (c *KVConfig) keys() map[string]kvKey {
	const login, vacuum = unused("flags name the server and the user"), unused("compaction runs by itself")
	return map[string]kvKey{
		"holoClient.jdbcUrl":         {login, ""},
		"holoClient.username":        {login, ""},
		"holoClient.password":        {login, ""},
		"holoClient.writeThreadSize": {&c.writeThreads, "1"},
		"holoClient.writeBatchSize":  {&c.writeBatch, "512"},
		"holoClient.readThreadSize":  {&c.readThreads, "1"},
		"holoClient.readBatchSize":   {&c.readBatch, "128"},
		"put.tableName":              {&c.put.table, "holo_perf"},
		"put.threadSize":             {&c.put.threads, "10"},
		"put.testByTime":             {&c.put.byTime, "true"},
		"put.testTime":               {&c.put.time, "600000"},
		"put.rowNumber":              {&c.put.rows, "1000000"},
		"put.columnCount":            {&c.put.columns, "100"},
		"put.columnSize":             {&c.put.columnSize, "10"},
		"put.writeColumnCount":       {&c.put.writeColumns, "-1"},
		"put.orientation":            {&c.put.orientation, "column"},
		"put.createTableBeforeRun":   {&c.put.create, "true"},
		"put.deleteTableAfterDone":   {&c.put.drop, "true"},
		"put.vacuumTableBeforeRun":   {vacuum, ""},
		"get.tableName":              {&c.get.table, "holo_perf"},
		"get.threadSize":             {&c.get.threads, "10"},
		"get.testTime":               {&c.get.time, "600000"},
		"get.async":                  {&c.get.async, "true"},
		"get.keyRangeParams":         {&c.get.keys, ""},
		"get.deleteTableAfterDone":   {&c.get.drop, "false"},
		"get.vacuumTableBeforeRun":   {vacuum, ""},
		"prepareGetData.rowNumber":   {&c.prepare.rows, "1000000"},
		"prepareGetData.orientation": {&c.prepare.orientation, "row"},
	}
}

// ParseKVConfig reads lines of key=value; later ones win. The notes name keys without effect.
func ParseKVConfig(text string) (c KVConfig, notes []string, err error) {
	keys := c.keys()
	for _, k := range keys {
		if k.preset != "" {
			err = errors.Join(err, c.set(k.into, k.preset))
		}
	}
	for line := range strings.Lines(text) {
		line = strings.TrimSpace(line)
		// The tool's README writes comments as SQL does.
		if line == "" || line[0] == '#' || line[0] == '!' || strings.HasPrefix(line, "--") {
			continue
		}
		name, v, _ := strings.Cut(line, "=")
		name, v = strings.TrimSpace(name), strings.TrimSpace(v)
		k, ok := keys[name]
		if !ok {
			return c, nil, fmt.Errorf("the key %q is not supported; these are: %s", name, strings.Join(slices.Sorted(maps.Keys(keys)), ", "))
		}
		if why, ok := k.into.(unused); ok && v != "false" {
			notes = append(notes, fmt.Sprintf("%s has no effect: %s", name, why))
		}
		if err := c.set(k.into, v); err != nil {
			return c, nil, fmt.Errorf("%s=%s: %w", name, v, err)
		}
	}
	return c, notes, err
}

func (c *KVConfig) set(into any, v string) (err error) {
	switch p := into.(type) {
	case *string:
		*p = v
	case *bool:
		if *p, err = strconv.ParseBool(v); err != nil {
			return errors.New("choose true or false")
		}
	case *int:
		*p, err = strconv.Atoi(v)
		if all := p == &c.put.writeColumns && *p == -1; err != nil || *p < 1 && !all {
			return errors.New("give a positive number")
		}
	case *orientation:
		if *p = orientation(v); !slices.Contains([]string{"row", "column", "row,column", "column,row"}, v) {
			return errors.New(`choose "row", "column" or "row,column"`)
		}
	case *keyRange:
		from, to, _ := strings.Cut(strings.TrimLeft(v, "IL"), "-")
		first, err1 := strconv.ParseUint(from, 10, 62)
		last, err2 := strconv.ParseUint(to, 10, 62)
		if err1 != nil || err2 != nil || last < first {
			return errors.New("give one range of keys, like L1-1000000")
		}
		*p = keyRange{int64(first), int64(last-first) + 1}
	}
	return nil
}

package show

import (
	"cmp"
	"context"
	"math"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/docker/go-units"

	"dorisgo/fe/result"
	"dorisgo/meta"
	"dorisgo/meta/prop"
	"dorisgo/sql/ddl"
	"dorisgo/sql/partition"
	"dorisgo/sql/token"
)

func showPartitions(_ context.Context, s *request, st *ddl.Show) (*Result, error) {
	t, parts, err := s.partitionsOf(st, "")
	if err != nil {
		return nil, err
	}
	r := &Result{like: 1, Columns: []string{"PartitionId", "PartitionName", "VisibleVersion", "VisibleVersionTime", "State", "PartitionKey", "Range", "DistributionKey",
		"Buckets", "ReplicationNum", "StorageMedium", "CooldownTime", "RemoteStoragePolicy", "LastConsistencyCheckTime", "DataSize", "IsInMemory",
		"ReplicaAllocation", "IsMutable", "SyncWithBaseTables", "UnsyncTables", "CommittedVersion", "RowCount"}}
	for _, p := range parts {
		size, count := sizeTexts(s.Cluster.Reports.Size(p.Partition))
		r.Rows = append(r.Rows, []string{itoa(p.ID), p.Name, itoa(p.version.Visible), wallText(p.version.VisibleTimeMs), "NORMAL",
			columnNames(t, t.Partitioning.Columns, ", "), rangeText(t, partition.Listed(t, p.Bounds)), cmp.Or(columnNames(t, t.DistCols, ", "), "RANDOM"),
			itoa(len(p.Tablets)), itoa(t.Props.ReplicationNum), strings.ToUpper(t.Props.StorageMedium), "9999-12-31 23:59:59", t.PolicyOf(p.Partition), result.Null, size, "false",
			prop.Allocation(t.Props.ReplicationNum), "true", "true", result.Null, itoa(p.version.Committed), count})
	}
	return r, nil
}

// rangeText is bounds as Doris lists them.
func rangeText(t *meta.Table, b *meta.Bounds) string {
	var types, entries []string
	for _, i := range t.Partitioning.Columns {
		name, _, _ := strings.Cut(strings.ToUpper(t.Columns[i].Type.String()), "(")
		if strings.HasPrefix(name, "DATE") {
			name += "V2"
		}
		types = append(types, name)
	}
	text := func(v meta.Tuple) string {
		keys := slices.Clone(v.Literals)
		for i, k := range keys {
			if k[0] == '"' {
				keys[i] = string(token.Unquote(nil, []byte(k), false))
			}
		}
		return "types: [" + strings.Join(types, ", ") + "]; keys: [" + strings.Join(keys, ", ") + "]; "
	}
	switch t.Partitioning.Kind {
	case meta.ByRange:
		return "[" + text(b.Lower) + ".." + text(b.Upper) + ")"
	case meta.ByList:
		for _, v := range b.Values {
			entries = append(entries, text(v))
		}
		return "[" + strings.Join(entries, ", ") + "]"
	}
	return ""
}

func showDynamicTables(_ context.Context, s *request, st *ddl.Show) (*Result, error) {
	_, tables, err := s.tablesOf(st.DB)
	r := &Result{Columns: []string{"TableName", "Enable", "TimeUnit", "Start", "End", "Prefix", "Buckets", "ReplicationNum", "ReplicaAllocation", "StartOf",
		"LastUpdateTime", "LastSchedulerTime", "State", "LastCreatePartitionMsg", "LastDropPartitionMsg", "ReservedHistoryPeriods"}}
	const none = "N/A"
	for _, t := range tables {
		d := &t.Props.Dynamic
		if d.Unit == "" && !t.HasRetention() {
			continue
		}
		startOf := map[meta.TimeUnit]string{meta.Week: strings.ToUpper(time.Weekday((d.WeekOffset + 1) % 7).String()), meta.Month: itoa(d.MonthOffset + 1)}
		at, state, messages := none, "NORMAL", []string{none, none}
		u := s.Retention.Status(t.ID)
		if !u.At.IsZero() {
			at = wallText(u.At.UnixMilli())
		}
		for i, err := range []error{u.Add, u.Drop} {
			if err != nil {
				state, messages[i] = "ERROR", err.Error()
			}
		}
		r.Rows = append(r.Rows, []string{t.Name, strconv.FormatBool(d.Enable), string(cmp.Or(d.Unit, t.Partitioning.Unit, none)), itoa(cmp.Or(d.Start, math.MinInt32)), itoa(d.End), d.Prefix,
			itoa(cmp.Or(int(d.Buckets), t.Buckets)), itoa(t.Props.ReplicationNum), prop.Allocation(t.Props.ReplicationNum), cmp.Or(startOf[d.Unit], none),
			none, at, state, messages[0], messages[1], cmp.Or(d.Reserved, "NULL")})
	}
	return r, err
}

func columnNames(t *meta.Table, cols []int, sep string) string {
	var names []string
	for _, i := range cols {
		names = append(names, t.Columns[i].Name)
	}
	return strings.Join(names, sep)
}

// byteText is a number of bytes as Doris prints it: 1.500 KB.
func byteText(n int64) string {
	return units.CustomSize("%.3f %s", float64(n), 1024, []string{"", "KB", "MB", "GB", "TB"})
}

// bytesOf reads what byteText wrote; it is negative for another text.
func bytesOf(text string) int64 {
	n, err := units.RAMInBytes(text)
	if err != nil || !strings.Contains(text, " ") {
		return -1
	}
	return n
}

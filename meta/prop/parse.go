package prop

import (
	"slices"
	"strconv"
	"strings"
	"unicode/utf8"

	"dorisgo/internal/spell"
	"dorisgo/meta"
)

const (
	defaultTag         = "tag.location.default"
	defaultCompression = "LZ4F"
	sizeBased          = "size_based"
	timeSeries         = "time_series"
)

// oneOf accepts values that mean what we do anyway, without regard to case.
func oneOf(values ...string) func(*context, string, string) error {
	return func(_ *context, name, v string) error {
		if slices.ContainsFunc(values, func(ok string) bool { return strings.EqualFold(v, ok) }) {
			return nil
		}
		return bad("Invalid %s: %s, must be %s", name, v, strings.Join(values, " or "))
	}
}

func parseBool(name, v string) (bool, error) {
	switch strings.ToLower(v) {
	case "true":
		return true, nil
	case "false":
		return false, nil
	}
	return false, bad("%s must be `true` or `false`", name)
}

func parseBloomFilter(c *context, name, v string) error {
	for col := range strings.SplitSeq(v, ",") {
		col = strings.TrimSpace(col)
		if col != "" && column(c, col) == nil {
			return bad("Bloom filter column does not exist in table. invalid column: %s%s", col, suggestColumn(c, col))
		}
	}
	if c.alter {
		c.dropped(name, v, "scans skip rows by bounds, dictionaries and inverted indexes")
	}
	c.p.BloomFilterColumns = v
	return nil
}

func column(c *context, name string) *meta.Column {
	i := slices.IndexFunc(c.Columns, func(col meta.Column) bool { return strings.EqualFold(col.Name, name) })
	if i < 0 {
		return nil
	}
	return &c.Columns[i]
}

func suggestColumn(c *context, name string) string {
	names := make([]string, len(c.Columns))
	for i := range c.Columns {
		names[i] = c.Columns[i].Name
	}
	return spell.Suggest(name, names)
}

// maxGroupName is the longest name of a colocation group, in bytes.
const maxGroupName = 256

// parseColocateWith reads the name of a group; an empty one leaves the group.
func parseColocateWith(c *context, name, v string) error {
	if len(v) > maxGroupName || !utf8.ValidString(v) {
		return bad("%s must be a UTF-8 name of at most %d bytes", name, maxGroupName)
	}
	c.p.ColocateWith = v
	return nil
}

func parseInMemory(_ *context, name, v string) error {
	on, err := parseBool(name, v)
	if err == nil && on {
		return bad("Not support set 'in_memory'='true' now! Leave the property out")
	}
	return err
}

func parseStorageMedium(c *context, _, v string) error {
	v = strings.ToLower(v)
	if v != "hdd" && v != "ssd" {
		return bad("Invalid storage medium: %s, must be hdd or ssd", v)
	}
	c.p.StorageMedium = v
	return nil
}

func parseIndexFormat(c *context, name, v string) error {
	v = strings.ToUpper(v)
	if v == "DEFAULT" {
		v = "V3"
	}
	if v != "V1" && v != "V2" && v != "V3" {
		return bad("Invalid %s: %s, must be V1, V2 or V3", name, v)
	}
	c.p.InvertedIndexFormat = v
	return nil
}

func parseCompression(c *context, _, v string) error {
	v = strings.ToUpper(v)
	switch v {
	case "DEFAULT", "DEFAULT_COMPRESSION":
		v = defaultCompression
	case "NO_COMPRESSION", "LZ4", "LZ4F", "LZ4HC", "ZSTD", "ZLIB", "SNAPPY":
	default:
		return bad("unknown compression type: %s, must be LZ4, LZ4F, LZ4HC, ZSTD, ZLIB, SNAPPY or NO_COMPRESSION", v)
	}
	c.p.Compression = v
	return nil
}

func parseEstimate(c *context, name, v string) error {
	if _, ok := SizeOf(v); !ok {
		return bad("Invalid %s: %s, must be a size such as 500M or 10G", name, v)
	}
	c.p.EstimatePartitionSize = v
	return nil
}

func parseMergeOnWrite(c *context, name, v string) error {
	if c.Keys != meta.UniqueKeys {
		return bad("%s property only support unique key table", name)
	}
	on, err := parseBool(name, v)
	if err != nil {
		return err
	}
	if !on {
		c.dropped(name, v, "the table merges on write, which gives the same rows")
	}
	return nil
}

// ignoredFlag accepts true with a warning that says why it has no effect.
func ignoredFlag(why string) func(*context, string, string) error {
	return func(c *context, name, v string) error {
		on, err := parseBool(name, v)
		if on {
			c.dropped(name, v, why)
		}
		return err
	}
}

// StoragePolicy is the property that moves old partitions to S3.
const StoragePolicy = "storage_policy"

// parseStoragePolicy leaves it to the State to check the name.
func parseStoragePolicy(c *context, _, v string) error {
	c.p.StoragePolicy = v
	return nil
}

// parsePartitionPolicy sets the policy of all partitions too. Doris prints an empty one beside the table's.
func parsePartitionPolicy(c *context, _, v string) error {
	if v != "" {
		c.p.StoragePolicy = v
	}
	return nil
}

func parseLightSchemaChange(c *context, name, v string) error {
	on, err := parseBool(name, v)
	if err != nil {
		return err
	}
	if c.alter && !on {
		return bad("Can not alter light_schema_change from true to false currently")
	}
	c.p.LightSchemaChange = on
	return nil
}

func parsePolicy(c *context, _, v string) error {
	v = strings.ToLower(v)
	if v != sizeBased && v != timeSeries {
		return bad("compaction_policy must be %s or %s", timeSeries, sizeBased)
	}
	c.p.CompactionPolicy = v
	return nil
}

func parseOnDuplicate(c *context, name, v string) error {
	if c.Keys != meta.UniqueKeys {
		return bad("%s property only support unique key table", name)
	}
	c.p.RefuseDuplicates = strings.EqualFold(v, "error")
	return oneOf("replace", "error")(c, name, v)
}

func parseSplitVariants(c *context, name, v string) (err error) {
	c.p.SplitVariants, err = parseBool(name, v)
	return err
}

func parseDisableCompaction(c *context, name, v string) (err error) {
	c.p.DisableAutoCompaction, err = parseBool(name, v)
	return err
}

// parseGroupNumber reads one of the two numbers of group commit. CREATE names
// the interval in both its errors, as Doris does.
func parseGroupNumber(c *context, name, v, expected string) (int32, error) {
	n, err := strconv.ParseInt(v, 10, 32)
	switch {
	case err != nil && c.alter:
		return 0, bad("Invalid %s format: %s, must be %s", name, v, expected)
	case err != nil:
		return 0, bad("parse group_commit_interval_ms format error: %s must be %s", name, expected)
	case n <= 0:
		return 0, bad("%s must be greater than 0: give %s", name, expected)
	}
	return int32(n), nil
}

func parseInterval(c *context, name, v string) (err error) {
	if strings.EqualFold(v, autoInterval) {
		c.p.GroupCommitIntervalMs = meta.AutoIntervalMs
		return nil
	}
	c.p.GroupCommitIntervalMs, err = parseGroupNumber(c, name, v, "a number of milliseconds, or auto")
	return err
}

func parseDataBytes(c *context, name, v string) (err error) {
	c.p.GroupCommitDataBytes, err = parseGroupNumber(c, name, v, "a number of bytes below 2 GiB")
	return err
}

func parseWALReplicas(c *context, name, v string) error {
	n := slices.Index([]string{"auto", "1", "2"}, strings.ToLower(v))
	if n < 0 {
		return bad("Invalid %s: %s, must be 1, 2 or auto", name, v)
	}
	c.p.GroupCommitWALReplicas = int32(n)
	return nil
}

func parseMode(c *context, _, v string) error {
	mode, ok := meta.ParseCommitMode(v)
	if !ok {
		return bad("Invalid group_commit_mode: %s, must be off_mode, sync_mode or async_mode", v)
	}
	c.p.GroupCommitMode = mode.String()
	return nil
}

func parseNoKeys(c *context, name, v string) error {
	on, err := parseBool(name, v)
	c.p.EnableDuplicateNoKeys = on && c.Keys == meta.DuplicateKeys
	return err
}

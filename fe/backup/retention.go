package backup

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"dorisgo/meta"
	"dorisgo/meta/prop"
	"dorisgo/sql/partition"
	"dorisgo/sql/token"
)

// dropRetention switches off all rules of a new table, since they might drop what was just restored.
func (p *restoration) dropRetention(t *meta.Table) {
	const cure = `restore with "reserve_dynamic_partition_enable" = "true"`
	for v, h := range t.Histories {
		if h.TTL != "" {
			p.omit(t, "the ttl %s of materialized view %s is switched off: set it again, or %s", h.TTL, v.Name, cure)
		}
		h.TTL = ""
	}
	d := &t.Props.Dynamic
	was := slices.Concat(unset(&d.Enable, "dynamic_partition.enable"), unset(&d.RetentionCount, "partition.retention_count"),
		unset(&d.RetentionBytes, "partition.retention_bytes"), unset(&d.TTL, prop.TTL))
	if len(was) > 0 && !t.Hidden() {
		p.omit(t, "retention and dynamic partitions are switched off: set %s again, or %s", strings.Join(was, ", "), cure)
	}
}

// suspendRetention switches off only the rules that would drop restored rows at once. The bound on the size stays: the saved table was within it.
func (p *restoration) suspendRetention(t *meta.Table, db string, now time.Time) {
	tell := func(kind, name string, was []string) {
		if len(was) > 0 {
			p.omit(t, "retention would drop restored rows at once, and is switched off. To switch it on, run: ALTER %s %s.%s SET (%s)",
				kind, token.AppendName(nil, db), token.AppendName(nil, name), strings.Join(was, ", "))
		}
	}
	// A rule whose partitions cannot be found drops none.
	past := func(parts []*meta.Partition, ttl string) []*meta.Partition {
		dated := *t
		dated.Partitions = parts
		ended, _ := partition.Past(&dated, now.Add(-prop.TTLDuration(ttl)))
		return ended
	}
	for v, h := range t.Histories {
		if len(past(p.savedHistory(t, v), h.TTL)) > 0 {
			tell("MATERIALIZED VIEW", v.Name, unset(&h.TTL, prop.TTL))
		}
	}
	d := &t.Props.Dynamic
	filled := p.savedRows(t.ID)
	if len(past(filled, d.TTL)) > 0 {
		tell("TABLE", t.Name, unset(&d.TTL, prop.TTL))
	}
	if len(past(filled, "")) > int(d.RetentionCount) {
		tell("TABLE", t.Name, unset(&d.RetentionCount, "partition.retention_count"))
	}
	expired, _, _ := partition.Expired(t, now)
	if slices.ContainsFunc(expired, func(part *meta.Partition) bool { return slices.Contains(filled, part) }) {
		tell("TABLE", t.Name, append(unset(&d.Start, "dynamic_partition.start"), unset(&d.History, "dynamic_partition.create_history_partition")...))
	}
}

// unset clears a property. If that was set, it returns the text that sets it again.
func unset[T comparable](value *T, name string) (was []string) {
	var zero T
	if *value != zero {
		was = []string{fmt.Sprintf(`"%s" = "%v"`, name, *value)}
	}
	*value = zero
	return was
}

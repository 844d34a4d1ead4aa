package promql

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/prometheus/prometheus/model/labels"
	"github.com/prometheus/prometheus/storage"
	"github.com/prometheus/prometheus/util/annotations"

	"dorisgo/block"
	"dorisgo/load/prometheus"
)

const nameLabel = "__name__"

// querier finds the series of the days that a period touches. It implements storage.Querier.
type querier struct {
	*Storage
	period period
}

// Close implements storage.Querier. The memory stays with the Storage until the answer is sent.
func (*querier) Close() error { return nil }

// errEnough ends a statement that has found as much as was asked for.
var errEnough = errors.New("enough series were found")

// findSeries returns the matching series in no order. It stops at limit, unless that is 0.
func (q *querier) findSeries(matchers []*labels.Matcher, limit int) (found []*series, err error) {
	where, err := q.where(matchers)
	if err != nil {
		return nil, err
	}
	columns := "name, id, labels, day, day"
	if q.period.length() > 2*prometheus.Day && limit == 0 { // each series then has so many rows that grouping pays
		columns, where = "name, id, CAST(labels AS STRING), min(day), max(day)", where+" GROUP BY 1, 2, 3"
	}
	byID := map[int64]*series{}
	var builder labels.ScratchBuilder
	var parsed labels.Labels
	err = q.read(columns, prometheus.SeriesTable, where, func(b *block.Block) error {
		for row := range b.Rows() {
			id := b.Col(1).Int64(row)
			if b.Col(2).IsNull(row) {
				return fmt.Errorf("a row of id %d in the table series has no labels: restore the table, "+
					"or give up the samples of such rows with DELETE FROM series WHERE labels IS NULL", id)
			}
			if err := parseLabels(&builder, b.Col(0).Raw(row), b.Col(2).Raw(row)); err != nil {
				return fmt.Errorf("the labels of id %d in the table series are not an object of strings: %w", id, err)
			}
			builder.Overwrite(&parsed)
			days := period{b.Col(3).Int64(row)/1000 - prometheus.Day, b.Col(4).Int64(row) / 1000}
			switch s := byID[id]; {
			case s != nil && !labels.Equal(s.labels, parsed):
				return fmt.Errorf("the series %.500s and %.500s have the same id, %d: change a label of one", s.labels, parsed, id)
			case s != nil:
				s.days = period{min(s.days.start, days.start), max(s.days.end, days.end)}
			case slices.ContainsFunc(matchers, func(m *labels.Matcher) bool { return !m.Matches(parsed.Get(m.Name)) }):
			default:
				if err := q.memory.take(seriesBytes + 2*int(parsed.ByteSize()) + scaleToLabels(q.madeBytes, parsed)); err != nil {
					return err
				}
				s = &series{id: id, labels: parsed.Copy(), days: days}
				s.name = s.labels.Get(nameLabel)
				byID[id], found = s, append(found, s)
				if len(found) == limit {
					return errEnough
				}
			}
		}
		return nil
	})
	if errors.Is(err, errEnough) {
		err = nil
	}
	return found, err
}

// parseLabels fills a builder from the columns name and labels.
func parseLabels(builder *labels.ScratchBuilder, name, object []byte) error {
	builder.Reset()
	defer builder.Sort()
	builder.Add(nameLabel, string(name))
	rest := string(object)
	// Without escapes, every quote delimits a name or a value, and package json would take ten times as long.
	if strings.HasPrefix(rest, `{"`) && !strings.Contains(rest, `\`) {
		for rest = rest[2:]; ; rest = rest[2:] {
			label, after, _ := strings.Cut(rest, `"`)
			if !strings.HasPrefix(after, `:"`) {
				return fmt.Errorf("%.80q has another value", label)
			}
			var value string
			value, rest, _ = strings.Cut(after[2:], `"`)
			builder.Add(label, value)
			if !strings.HasPrefix(rest, `,"`) {
				return nil
			}
		}
	}
	var all map[string]string
	err := json.Unmarshal(object, &all)
	for label, value := range all {
		builder.Add(label, value)
	}
	return err
}

// distinct returns the sorted values that an expression has for the matching series, except the empty one.
func (q *querier) distinct(expression string, matchers []*labels.Matcher) ([]string, error) {
	columns := "DISTINCT " + expression
	for _, m := range matchers {
		columns += ", " + q.column(m.Name)
	}
	where, err := q.where(matchers)
	if err != nil {
		return nil, err
	}
	found := map[string]bool{}
	err = q.read(columns, prometheus.SeriesTable, where, func(b *block.Block) error {
		for row := range b.Rows() {
			text := b.Col(0).Raw(row)
			wanted := len(text) > 0 && !found[string(text)]
			for i, m := range matchers {
				wanted = wanted && m.Matches(string(b.Col(1+i).Raw(row)))
			}
			if !wanted {
				continue
			}
			if err := q.memory.take(textBytes + 3*len(text)); err != nil {
				return err
			}
			found[string(text)] = true
		}
		return nil
	})
	return slices.Sorted(maps.Keys(found)), err
}

// LabelValues implements storage.Querier.
func (q *querier) LabelValues(_ context.Context, label string, _ *storage.LabelHints, matchers ...*labels.Matcher) ([]string, annotations.Annotations, error) {
	values, err := q.distinct(q.column(label), matchers)
	return values, nil, err
}

// LabelNames implements storage.Querier.
func (q *querier) LabelNames(_ context.Context, _ *storage.LabelHints, matchers ...*labels.Matcher) ([]string, annotations.Annotations, error) {
	lists, err := q.distinct("CAST(to_json(json_keys(labels)) AS STRING)", matchers)
	found := map[string]bool{}
	for _, list := range lists {
		var names []string
		if err := json.Unmarshal([]byte(list), &names); err != nil {
			return nil, nil, fmt.Errorf("cannot read the names of labels: %w", err)
		}
		for _, name := range append(names, nameLabel) {
			found[name] = true
		}
	}
	return slices.Sorted(maps.Keys(found)), nil, err
}

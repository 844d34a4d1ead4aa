package promql

import (
	"regexp/syntax"
	"slices"
	"strings"

	"github.com/prometheus/prometheus/model/labels"
	"github.com/prometheus/prometheus/promql/parser"
	"github.com/prometheus/prometheus/util/strutil"
)

// The engine limits only its points. This file estimates what else a short query can expand to.

const (
	// usualLabelBytes is the size that madeLabelBytes assumes for the value of a stored label.
	usualLabelBytes = 64
	// endlessBytes exceeds any memory, and keeps products of sizes from overflowing.
	endlessBytes = 1 << 40
)

// madeLabelBytes is the most that nested calls of label_replace and label_join add to one series.
func madeLabelBytes(query parser.Expr) (most int) {
	parser.Inspect(query, func(node parser.Node, parents []parser.Node) error {
		made := madeLabels{}
		total := made.add(node)
		if total == 0 {
			return nil
		}
		for _, parent := range slices.Backward(parents) {
			total += made.add(parent)
		}
		most = max(most, min(total, endlessBytes))
		return nil
	})
	return most
}

// madeLabels has the greatest sizes of the labels that a query has made so far.
type madeLabels map[string]int

// add notes the label that a node makes, if any, and returns its size.
func (made madeLabels) add(node parser.Node) (size int) {
	call, ok := node.(*parser.Call)
	if !ok {
		return 0
	}
	text := func(i int) string { return call.Args[i].(*parser.StringLiteral).Val } // the engine has removed parentheses
	source := func(i int) int { return max(made[text(i)], usualLabelBytes) }
	switch call.Func.Name {
	case "label_replace":
		size = len(text(2)) + strings.Count(text(2), "$")*source(3)
	case "label_join":
		for i := 3; i < len(call.Args); i++ {
			size += len(text(2)) + source(i)
		}
	default:
		return 0
	}
	size = min(len(text(1))+size, endlessBytes)
	made[text(1)] = max(made[text(1)], size)
	return size
}

// scaleToLabels adapts a result of madeLabelBytes to a series whose values may be longer than usual.
func scaleToLabels(made int, set labels.Labels) int {
	if made == 0 {
		return 0
	}
	longest := usualLabelBytes
	set.Range(func(l labels.Label) { longest = max(longest, len(l.Value)) })
	return int(min(float64(made)*float64(longest)/usualLabelBytes, endlessBytes))
}

// multipliesSeries reports whether a node can give each point of a series other labels, and so a series of its own.
func multipliesSeries(node parser.Node) bool {
	switch n := node.(type) {
	case *parser.AggregateExpr:
		return n.Op == parser.COUNT_VALUES
	case *parser.BinaryExpr:
		return n.VectorMatching != nil && len(n.VectorMatching.Include) > 0
	}
	return false
}

// patternLength is the length of a quoted regular expression, with repetitions and classes spelled out. It is 0 for other texts.
func patternLength(quoted string) int {
	text, err := strutil.Unquote(quoted)
	if err != nil {
		return 0
	}
	pattern, err := syntax.Parse(text, syntax.Perl)
	if err != nil {
		return 0
	}
	return spelledLength(pattern)
}

func spelledLength(pattern *syntax.Regexp) int {
	length := max(1, len(pattern.Rune))
	for _, part := range pattern.Sub {
		length += spelledLength(part)
	}
	return length * max(1, pattern.Min, pattern.Max)
}

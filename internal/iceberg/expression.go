package iceberg

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"slices"
	"strings"
)

const (
	// MaxFilterBytes is the size of the largest filter.
	MaxFilterBytes = 1 << 20
	// maxPredicates bounds the work for each file. What a filter has beyond them excludes no file.
	maxPredicates = 1000
)

// ParseFilter reads a predicate of the REST protocol, in its present form or in the older one with
// terms. No text, or null, matches all rows. What cannot be judged by bounds, such as a function
// or a value of another type, is accepted and excludes no file. Errors are the client's fault.
func ParseFilter(s *Schema, text []byte, caseSensitive bool) (*Filter, error) {
	if text = bytes.TrimSpace(text); len(text) == 0 || string(text) == "null" {
		text = []byte("true")
	}
	if len(text) > MaxFilterBytes {
		return nil, fmt.Errorf("the filter has %d bytes, and the limit is %d", len(text), MaxFilterBytes)
	}
	var tree any
	d := json.NewDecoder(bytes.NewReader(text))
	d.UseNumber()
	if err := d.Decode(&tree); err != nil {
		return nil, fmt.Errorf("cannot read the filter: %w", err)
	} else if d.InputOffset() != int64(len(text)) {
		return nil, errors.New("cannot read the filter: something follows its end")
	}
	p := parser{schema: s, caseSensitive: caseSensitive}
	root, err := p.predicate(tree)
	if err != nil {
		return nil, fmt.Errorf("cannot read the filter: %w", err)
	}
	return &Filter{root: root, text: text}, nil
}

type parser struct {
	schema        *Schema
	caseSensitive bool
	predicates    int
}

var (
	negations = map[string]string{"not-null": "is-null", "not-nan": "is-nan", "not-eq": "eq", "not-in": "in", "not-starts-with": "starts-with"}
	// mirrored are the comparisons for operands that have changed sides.
	mirrored = map[string]string{"eq": "eq", "lt": "gt", "lt-eq": "gt-eq", "gt": "lt", "gt-eq": "lt-eq"}
)

func (p *parser) predicate(v any) (predicate, error) {
	if p.predicates++; p.predicates > maxPredicates {
		return undecided, nil
	}
	if b, ok := v.(bool); ok {
		return constant(b), nil
	}
	node, _ := v.(object)
	op, ok := node["type"].(string)
	if !ok {
		return nil, errors.New(`a predicate must be true, false or an object with a "type"`)
	}
	switch op = strings.ToLower(op); op {
	case "true", "false":
		return constant(op == "true"), nil
	case "literal":
		return p.predicate(node["value"])
	case "not":
		child, err := p.predicate(node["child"])
		return not(child), err
	case "and", "or":
		left, err := p.predicate(node["left"])
		if err != nil {
			return nil, err
		}
		right, err := p.predicate(node["right"])
		if op == "or" {
			return or(left, right), err
		}
		return and(left, right), err
	}
	if positive, ok := negations[op]; ok {
		test, err := p.test(positive, node)
		return not(test), err
	}
	return p.test(op, node)
}

// test reads a predicate on values.
func (p *parser) test(op string, node object) (predicate, error) {
	subject, operand := node["child"], node["values"]
	switch op {
	case "is-null", "is-nan":
		operand = true // none is needed
	case "in":
	case "eq", "lt", "lt-eq", "gt", "gt-eq", "starts-with":
		subject, operand = node["left"], node["right"]
		if mirror, ok := mirrored[op]; ok && isReference(operand) {
			op, subject, operand = mirror, operand, subject
		}
	default:
		return nil, fmt.Errorf("unknown predicate type %.100q", op)
	}
	if term, ok := node["term"]; ok {
		if subject = term; operand == nil {
			operand = node["value"]
		}
		if name, ok := term.(string); ok {
			subject = object{"type": "reference", "name": name}
		}
	}
	if subject == nil || operand == nil {
		return nil, fmt.Errorf("a predicate of type %q lacks an operand", node["type"])
	}
	if !isReference(subject) {
		return undecided, nil
	}
	c, err := p.column(subject.(object))
	if err != nil {
		return nil, err
	}
	return c.test(op, operand), nil
}

func isReference(v any) bool {
	node, _ := v.(object)
	return node["type"] == "reference"
}

func (p *parser) column(ref object) (column, error) {
	id, byID := ref["id"].(json.Number)
	if !byID {
		name, ok := ref["name"].(string)
		if !ok {
			name, _ = ref["term"].(string)
		}
		f, err := p.schema.Find(name, p.caseSensitive)
		if err != nil {
			return column{}, err
		}
		id = json.Number(fmt.Sprint(f.ID))
	}
	n, err := id.Int64()
	at := slices.IndexFunc(p.schema.Fields, func(f Field) bool { return int64(f.ID) == n })
	if err != nil || at < 0 {
		return column{}, fmt.Errorf("the table has no column with the id %.20s", id)
	}
	return column{&p.schema.Fields[at], at}, nil
}

func (c column) test(op string, operand any) predicate {
	values := []any{operand}
	switch op {
	case "is-null":
		return c.isNull()
	case "is-nan":
		return c.isNaN()
	case "in":
		var ok bool
		if values, ok = c.unwrap(operand, "literals", "values").([]any); !ok {
			return undecided
		}
	}
	set := make([]literal, len(values))
	for i, v := range values {
		var ok bool
		if set[i], ok = literalOf(c.Type, c.unwrap(v, "literal", "value")); !ok {
			return undecided
		}
	}
	switch {
	case op == "in" || op == "eq":
		return c.in(set)
	case op != "starts-with":
		return c.compare(op, set[0])
	case isString(c.Type):
		return c.startsWith(set[0].least)
	}
	return undecided
}

// unwrap takes a value out of an object of the given type, unless that declares it to be of
// another type than the column. Any other v is returned as it is.
func (c column) unwrap(v any, wrapper, key string) any {
	node, _ := v.(object)
	if node["type"] != wrapper {
		return v
	}
	family := strings.NewReplacer(" ", "", "long", "int").Replace
	if declared, ok := node["data-type"].(string); ok && family(declared) != family(typeName(c.Type)) {
		return v
	}
	return node[key]
}

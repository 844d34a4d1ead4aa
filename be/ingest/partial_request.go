package ingest

import (
	"cmp"
	"context"
	"fmt"
	"net/textproto"
	"slices"
	"strings"

	"dorisgo/be/write"
	"dorisgo/doriserr"
	"dorisgo/meta"
	"dorisgo/sql/insert"
)

// A load that is meant as a partial update and runs as an ordinary one erases columns. This file
// finds that intent where the headers do not state it plainly.

// resolvePartial completes the spec of a load into a UNIQUE KEY table.
func (l *Load) resolvePartial() {
	h := l.spec
	if h.statement != nil {
		l.applyVariables()
	}
	if h.update == "" && h.merge != "DELETE" && len(h.warnings) > 0 { // a misnamed header has left a warning
		h.onOmission = cmp.Or(h.onOmission, refuseMisnamedPartial(l.d.Header))
	}
}

// applyVariables treats the statement of an HTTP stream like any INSERT. Headers override its hints,
// and those the global variables.
func (l *Load) applyVariables() {
	h, header := l.spec, l.d.Header
	partial, newKeys := l.plan.PartialInserts, l.plan.NewKeys
	hints := statementHints(header.Get("sql"))
	for _, hint := range hints {
		switch strings.ToLower(hint.Name) {
		case insert.PartialVariable:
			partial = hint.Value
		case write.NewKeysVariable:
			newKeys = hint.Value
		}
	}
	stated := cmp.Or(header.Get("partial_columns"), header.Get("unique_key_update_mode")) != ""
	switch {
	case stated, h.update != "", h.statement.Columns == nil:
	case !insert.DeclinesPartial(partial):
		h.update = updateFixed
	default:
		h.onOmission = insert.RefuseMisnamedPartial(hints)
	}
	if header.Get("strict_mode") == "" { // an INSERT is strict about values, not about new keys
		newKeys = cmp.Or(newKeys, "APPEND")
	}
	if h.newKeyBehavior == "" && newKeys != "" {
		h.obeyHint(setNewKeyBehavior, write.NewKeysVariable, newKeys, l.limits)
	}
}

// refuseMisnamedPartial is the error for a load whose unknown header seems to ask for a partial update.
func refuseMisnamedPartial(header textproto.MIMEHeader) error {
	for key, values := range header {
		switch meant := meantBy(header, key); meant {
		case "partial_columns", partialUpdateHeader, "unique_key_update_mode":
			if !insert.DeclinesPartial(first(values)) {
				return invalid("header %s is unknown, and without it the load would replace whole rows: use %s", strings.ToLower(key), meant)
			}
		}
	}
	return nil
}

// namesFromBody reports whether the first line of a CSV may say which columns a partial update gives.
func (h *spec) namesFromBody() bool {
	return h.update != "" && h.namesLines > 0 && h.columns == nil && h.statement == nil
}

// readColumns lets the first line stand in for the header columns, unless it has all columns in the
// table's order and only calls some by other names.
func (l *Load) readColumns(ctx context.Context) error {
	h, t := l.spec, l.plan.Table
	names, err := l.peekNames(ctx)
	if err != nil && (l.body.bytes > 0 || !doriserr.Is(err, doriserr.DataQuality)) { // an empty body needs no names
		return err
	}
	var unknown []string
	inPlace := len(names) >= len(t.Visible())
	for i, name := range names {
		at := slices.IndexFunc(t.Columns, func(c meta.Column) bool { return strings.EqualFold(c.Name, name) })
		if at < 0 {
			unknown = append(unknown, name)
		}
		inPlace = inPlace && (at < 0 || at == i)
	}
	if unknown == nil || !inPlace {
		h.columns = names
	}
	if unknown != nil && !inPlace {
		h.warnings = append(h.warnings, fmt.Sprintf("The table has no column for these names of the first line: %.1000s.", strings.Join(unknown, ", ")))
	}
	return nil
}

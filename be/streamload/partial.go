package streamload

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

// resolvePartial decides whether a load into a UNIQUE KEY table is a partial update.
func (h *Settings) resolvePartial(header textproto.MIMEHeader, plan *write.Plan) {
	h.Partial = h.Partial || h.starRocksPartial
	if h.statement != nil {
		h.applyVariables(header, plan)
	}
	if !h.Partial && h.merge != "DELETE" && len(h.Warnings) > 0 { // a misnamed header has left a warning
		h.onOmission = cmp.Or(h.onOmission, refuseMisnamedPartial(header))
	}
}

// applyVariables gives the statement of an HTTP stream the variables of any INSERT. Headers override the statement's
// hints, and hints override the global variables.
func (h *Settings) applyVariables(header textproto.MIMEHeader, plan *write.Plan) {
	partial, newKeys := plan.PartialInserts, plan.NewKeys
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
	case stated, h.Partial, h.statement.Columns == nil:
	case !insert.DeclinesPartial(partial):
		h.Partial = true
	default:
		h.onOmission = insert.RefuseMisnamedPartial(hints)
	}
	if header.Get("strict_mode") == "" { // an INSERT is strict about values, not about new keys
		newKeys = cmp.Or(newKeys, "APPEND")
	}
	if h.newKeyBehavior == "" && newKeys != "" {
		h.obeyHint(setNewKeyBehavior, write.NewKeysVariable, newKeys)
	}
}

// refuseMisnamedPartial returns an error if an unknown header seems to ask for a partial update.
func refuseMisnamedPartial(header textproto.MIMEHeader) error {
	for key := range header {
		switch meant := meantBy(header, key); meant {
		case "partial_columns", partialUpdateHeader, "unique_key_update_mode":
			if !insert.DeclinesPartial(header.Get(key)) {
				return invalid("header %s is unknown, and without it the load would replace whole rows: use %s", strings.ToLower(key), meant)
			}
		}
	}
	return nil
}

// namesFromBody reports whether the first line of a CSV may say which columns a partial update gives.
func (h *Settings) namesFromBody() bool {
	return h.Partial && h.namesLines > 0 && h.columns == nil && h.statement == nil
}

// readColumns takes the first line of the body in place of the header columns. It does not if the line has all columns
// in the table's order, and only calls some by other names.
func (h *Settings) readColumns(ctx context.Context, t *meta.Table, b *body) error {
	names, err := b.peekNames(ctx, h)
	if err != nil && (b.load.Received > 0 || !doriserr.Is(err, doriserr.DataQuality)) { // an empty body needs no names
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
		h.Warnings = append(h.Warnings, fmt.Sprintf("The table has no column for these names of the first line: %.1000s.", strings.Join(unknown, ", ")))
	}
	return nil
}

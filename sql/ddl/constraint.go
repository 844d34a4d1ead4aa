package ddl

import (
	"slices"

	"dorisgo/doriserr"
	"dorisgo/meta"
)

// Only a table's own key is enforced. Any other constraint is refused, unless its author has waived it.

const notEnforced = "NOT ENFORCED"

// enforcement reads [NOT] ENFORCED, if that follows a constraint.
func (p *parser) enforcement(d *IndexDef) {
	switch {
	case p.Accept("NOT", "ENFORCED"):
		d.Dumped, d.Waived = p.dump, true
	case p.Accept("ENFORCED"):
		d.Dumped = p.dump
	default:
		p.waive(d)
	}
}

// waive applies the session's settings to a constraint that does not say whether it is enforced.
func (p *parser) waive(d *IndexDef) {
	// unique_checks covers all kinds, since a session that turns off both variables counts as a dump.
	unchecked := p.session.NoUniqueChecks || p.session.NoForeignKeyChecks && d.Kind == meta.ForeignKey
	d.Dumped, d.Waived = p.dump, d.Waived || unchecked && !p.dump
}

// unenforced reports whether x is a constraint that the rows of t may violate.
func unenforced(t *meta.Table, x *meta.Index) bool {
	if x.Kind != meta.UniqueIndex {
		return x.Kind == meta.ForeignKey || x.Kind == meta.Check
	}
	return t.Keys == meta.DuplicateKeys || slices.ContainsFunc(t.Columns, func(c meta.Column) bool { return c.Key && !slices.Contains(x.Columns, c.Name) })
}

func (b *builder) checkEnforced(d *IndexDef) error {
	switch {
	case d.Waived || !unenforced(b.t, &d.Index):
		return nil
	case d.Dumped:
		b.warn(string(d.Kind) + " '" + d.Name + "' is not enforced")
		return nil
	}
	return doriserr.New(doriserr.Unsupported, "%s '%s' cannot be enforced, since dorisgo enforces only a table's PRIMARY KEY: "+
		"to record it anyway, write NOT ENFORCED after it, or SET unique_checks = 0", d.Kind, d.Name)
}

// appendWaiver lets the text of a table be run again. SQLAlchemy reads no key that ends with other words than MySQL's.
func appendWaiver(b []byte, t *meta.Table, x *meta.Index) []byte {
	switch {
	case !unenforced(t, x):
		return b
	case x.Kind == meta.UniqueIndex:
		return append(b, " COMMENT '"+notEnforced+"'"...)
	}
	return append(b, " "+notEnforced...)
}

package exec

import (
	"context"
	"time"

	"dorisgo/block"
	"dorisgo/fe/result"
	"dorisgo/query/point"
	"dorisgo/sql/syntax"
	"dorisgo/sql/translate"
)

// maxListShape bounds the shape of a read by key that has expressions, whose translation the session keeps.
const maxListShape = 8 << 10

// selectList is the translation of a point.Plan.List, with the time zone and the feature level for which it holds.
type selectList struct {
	*translate.Translated
	formula *translate.Formula
	zone    *time.Location
	level   uint32
}

// translateList returns nil if the select list of a plan needs the general path.
func (pr *pointReader) translateList(ctx context.Context, p *point.Plan) *selectList {
	env := pr.translator.clientEnv()
	env.Catalog = translate.Tables{p.List.From[0].(*syntax.TableName).Name: p.Table}
	env.Changed, env.Shortcuts = nil, false // the rows have been read by then
	env.Ended = ctx.Err
	list := &selectList{zone: pr.vars.Location(), level: env.FeatureLevel()}
	var err error
	list.Translated, err = translate.Query(p.List, env)
	if err != nil {
		return nil
	}
	list.formula = list.Formula(true)
	if list.formula == nil {
		return nil
	}
	return list
}

// computeList returns the result of a query with expressions for the rows that it has found. It returns no
// block if the general path must give the result.
func (pr *pointReader) computeList(ctx context.Context, q pointQuery, rows *block.Block) ([]result.Column, *block.Block) {
	list := q.plan.list
	if !list.Lasting || list.zone != pr.vars.Location() || list.level != pr.srv.Catalog.FeatureLevel() {
		list = pr.translateList(ctx, q.plan.Plan)
	}
	if list == nil {
		return nil, nil
	}
	q.plan.list = list
	rows, err := rows.Project(q.Read.Columns, list.formula.Columns)
	if err != nil {
		return nil, nil
	}
	ctx, cancel := context.WithTimeout(pr.asUser(ctx), foldTimeout)
	defer cancel()
	rows = pr.srv.programs.Run(ctx, list.formula, rows)
	if rows == nil {
		return nil, nil
	}
	for _, w := range list.Warnings {
		pr.user.WarnOnce(w)
	}
	return plannedColumns(list.Translated, rows.Types()), rows
}

package syntax

import (
	"cmp"
	"strings"

	"dorisgo/sql/token"
)

// arity is how many arguments a function takes: from min to max, which is 0 for any number.
// With pairs, more than min come two at a time.
type arity struct {
	min, max int
	pairs    bool
}

// arities are those that belong to MySQL's grammar: another number of arguments is a syntax error.
var arities = byWord(map[string]arity{
	`sum avg min max any_value bit_and bit_or bit_xor std stddev stddev_pop stddev_samp var_pop var_samp
	variance json_arrayagg json_depth json_quote json_unquote json_valid`: {min: 1, max: 1},
	"adddate subdate date_add date_sub json_objectagg": {min: 2, max: 2},
	"insert":                {min: 4, max: 4},
	"json_keys json_length": {min: 1, max: 2},
	"locate mid substr substring regexp_like": {min: 2, max: 3},
	"char group_concat if mod replace trim":   {min: 1},
	"json_contains json_extract json_remove":  {min: 2},
	"regexp_substr":                           {min: 2, max: 5},
	"regexp_replace":                          {min: 3, max: 6},
	"json_object":                             {pairs: true},
	"json_insert json_replace json_set":       {min: 3, pairs: true},
})

// synonyms are other names of functions.
var synonyms = map[string]string{
	"adddate": "date_add", "subdate": "date_sub", "timestampadd": "date_add",
	"substr": "substring", "mid": "substring", "position": "locate", "regexp_like": "regexp", "sequence": "array_range",
	"dceil": "ceil", "dfloor": "floor", "dround": "round", "dexp": "exp", "dlog1": "ln", "dlog10": "log10", "dpow": "pow", "fpow": "pow", "dsqrt": "sqrt",
	"add_time": "addtime", "sub_time": "subtime", "dow": "dayofweek", "doy": "dayofyear", "yow": "year_of_week", "xxhash3_64": "xxhash_64",
	"hist": "histogram", "covar": "covar_pop", "boolor_agg": "bool_or", "booland_agg": "bool_and",
	"any": "any_value", "group_array": "collect_list", "group_uniq_array": "collect_set", "jsonb_valid": "json_valid",
}

// call reads name(arguments) [OVER window]. A name in backquotes has plain arguments.
func (p *parser) call() *Call {
	start, quoted := p.tok.Pos, p.tok.Kind == token.Quoted
	name := strings.ToLower(p.anyName())
	c := &Call{Name: name}
	p.refuseForeignFunc(name)
	p.expect("(")
	if quoted {
		c.Args = p.exprsUntil(")")
	} else {
		c.Name = cmp.Or(synonyms[name], name)
		p.arguments(c, name)
		p.checkArity(c, name)
		p.closeList(")")
	}
	if p.accept("OVER") {
		if c.Over = (&Window{}); p.is("(") {
			p.window(c.Over)
		} else {
			c.Over.Name = p.name()
		}
	}
	c.Span = p.span(start)
	return c
}

func (p *parser) checkArity(c *Call, name string) {
	switch a, n := arities[name], len(c.Args); {
	case n < a.min, a.pairs && (n-a.min)%2 != 0:
		p.wrong("another argument of " + name)
	case a.max > 0 && n > a.max:
		at := c.Args[a.max].Source()
		p.tok = token.Token{Kind: token.Word, Pos: at.Pos, End: at.End()}
		p.wrong("no more arguments of " + name)
	case n > a.min && (name == "regexp_substr" || name == "regexp_replace"):
		p.unsupported("%s with a position or a match type", name)
	}
}

// arguments reads what stands in the parentheses of the function that is written name.
func (p *parser) arguments(c *Call, name string) {
	switch name {
	case "count":
		if c.Star = p.accept("*") || p.is(")"); c.Star {
			return
		}
		fallthrough
	case "sum", "avg", "min", "max":
		c.Distinct = p.acceptAny("DISTINCT", "DISTINCTROW")
		c.Args = list(p, p.expr)
	case "group_concat":
		p.groupConcat(c)
	case "array_agg", "collect_list", "collect_set", "group_array", "group_uniq_array":
		c.Distinct = p.accept("DISTINCT")
		if !p.is(")") {
			c.Args = list(p, p.expr)
			c.OrderBy = p.orderBy()
		}
	case "substring", "substr", "mid":
		if c.Args = list(p, p.expr); len(c.Args) == 1 && p.accept("FROM") {
			if c.Args = append(c.Args, p.expr()); p.accept("FOR") {
				c.Args = append(c.Args, p.expr())
			}
		}
	case "position":
		part := p.exprAt(bitOrLevel)
		if p.accept(",") { // as locate
			c.Args = append([]Expr{part}, list(p, p.expr)...)
			break
		}
		p.expect("IN")
		c.Args = []Expr{part, p.expr()}
	case "trim":
		p.trim(c)
	case "char":
		if c.Args = list(p, p.expr); p.accept("USING") {
			if charset := p.charset(); !strings.HasPrefix(strings.ToLower(charset), "utf8") {
				p.unsupported("char(... USING %s)", charset)
			}
		}
	case "extract":
		c.Unit = p.unit("")
		p.expect("FROM")
		c.Args = []Expr{p.expr()}
	case "timestampadd", "timestampdiff":
		c.Unit = p.unit("sql_tsi_")
		p.expect(",")
		first := p.expr()
		p.expect(",")
		if c.Args = []Expr{first, p.expr()}; name == "timestampadd" {
			c.Args[0], c.Args[1] = c.Args[1], first
		}
	case "date_add", "date_sub", "adddate", "subdate", "days_add", "days_sub", "date_floor", "date_ceil":
		p.dateArguments(c)
	case "array_range", "sequence":
		p.rangeArguments(c)
	case "json_value", "weight_string":
		p.unsupported("function %s", name)
	default:
		if lambdaFuncs[name] {
			if l := p.lambda(); l != nil {
				for c.Args = []Expr{l}; p.accept(","); {
					c.Args = append(c.Args, p.expr())
				}
				return
			}
		}
		if p.inUpsert && (name == "values" || name == "value") {
			c.Name, c.Args = "values", []Expr{p.column()}
		} else if !p.is(")") {
			c.Args = list(p, p.expr)
		}
	}
}

func (p *parser) groupConcat(c *Call) {
	c.Distinct = p.acceptAny("DISTINCT", "DISTINCTROW")
	c.Args, c.OrderBy = list(p, p.expr), p.orderBy()
	if p.accept("SEPARATOR") {
		start := p.tok.Pos
		text := p.str()
		c.Separator = &Literal{p.span(start), String, text}
	}
	if p.is("LIMIT") {
		p.unsupported("LIMIT in group_concat")
	}
}

var trimSides = map[string]string{"BOTH": "trim", "LEADING": "ltrim", "TRAILING": "rtrim"}

func (p *parser) trim(c *Call) {
	if name := lookup(trimSides, p.word()); name != "" {
		p.next()
		if c.Name = name; !p.is("FROM") {
			c.Args = []Expr{p.expr()}
		}
	} else if c.Args = list(p, p.expr); len(c.Args) > 1 || !p.is("FROM") {
		return
	}
	p.expect("FROM")
	c.Args = append([]Expr{p.expr()}, c.Args...)
}

// dateArguments reads a date and an INTERVAL, or plain arguments.
func (p *parser) dateArguments(c *Call) {
	c.Args = []Expr{p.expr()}
	if !p.accept(",", "INTERVAL") {
		if p.accept(",") {
			c.Args = append(c.Args, list(p, p.expr)...)
		}
		return
	}
	n, unit := p.interval()
	c.Args, c.Name = append(c.Args, n), strings.Replace(c.Name, "days_", "date_", 1)
	if c.Name == "date_add" || c.Name == "date_sub" {
		c.Unit = unit
	} else {
		c.Name = unit + strings.TrimPrefix(c.Name, "date")
		if p.accept(",") { // the origin
			c.Args = append(c.Args, p.expr())
		}
	}
}

// rangeArguments reads plain arguments, of which the third may be an INTERVAL.
func (p *parser) rangeArguments(c *Call) {
	for more := true; more; more = c.Unit == "" && p.accept(",") {
		var arg Expr
		if len(c.Args) == 2 && p.accept("INTERVAL") {
			arg, c.Unit = p.interval()
		} else {
			arg = p.expr()
		}
		c.Args = append(c.Args, arg)
	}
}

// niladic reads a function that needs no parentheses.
func (p *parser) niladic() Expr {
	start := p.tok.Pos
	precise := !p.isAny("CURDATE", "CURRENT_DATE", "UTC_DATE", "CURRENT_USER")
	c := &Call{Name: strings.ToLower(p.next())}
	if p.accept("(") {
		if precise && p.inOther && !p.is(")") {
			c.Args = []Expr{p.expr()}
		} else if precise && (p.tok.Kind == token.Integer || p.is("NULL")) {
			c.Args = []Expr{p.operand()}
		}
		p.expect(")")
	}
	c.Span = p.span(start)
	return c
}

// window reads the definition of a window, with its parentheses.
func (p *parser) window(w *Window) {
	if p.expect("("); p.isName() {
		w.Base = p.name()
	}
	if p.accept("PARTITION") {
		p.expect("BY")
		w.PartitionBy = list(p, p.expr)
	}
	w.OrderBy = p.orderBy()
	if isRange := p.is("RANGE"); p.acceptAny("ROWS", "RANGE") {
		between := p.accept("BETWEEN")
		w.Frame = &Frame{Range: isRange, Start: p.bound(), End: Bound{Kind: CurrentRow}}
		if between {
			p.expect("AND")
			w.Frame.End = p.bound()
		}
	}
	p.expect(")")
}

func (p *parser) bound() Bound {
	var offset Expr
	switch start := p.tok.Pos; {
	case p.accept("CURRENT", "ROW"):
		return Bound{Kind: CurrentRow}
	case p.accept("UNBOUNDED", "PRECEDING"):
		return Bound{Kind: UnboundedPreceding}
	case p.accept("UNBOUNDED", "FOLLOWING"):
		return Bound{Kind: UnboundedFollowing}
	case p.accept("INTERVAL"):
		n, unit := p.interval()
		offset = &Call{Span: p.span(start), Name: "interval", Args: []Expr{n}, Unit: unit}
	case p.tok.Kind == token.Param:
		offset = p.operand()
	default:
		lit := p.literal()
		if offset = lit; lit == nil {
			p.wrong("{'CURRENT ROW', 'UNBOUNDED PRECEDING', 'UNBOUNDED FOLLOWING', integer}")
		}
	}
	if p.accept("PRECEDING") {
		return Bound{Preceding, offset}
	}
	if !p.accept("FOLLOWING") {
		p.wrong("{'PRECEDING', 'FOLLOWING'}")
	}
	return Bound{Following, offset}
}

package translate

import (
	"dorisgo/doriserr"
	"dorisgo/sql/function"
	"dorisgo/sql/logical"
	"dorisgo/sql/syntax"
)

// The functions of named locks.
const (
	GetLock         = "get_lock"
	ReleaseLock     = "release_lock"
	ReleaseAllLocks = "release_all_locks"
	IsFreeLock      = "is_free_lock"
	IsUsedLock      = "is_used_lock"
)

var lockFuncs = map[string]struct {
	args int
	// acts says that a call takes or releases a lock.
	acts bool
}{GetLock: {2, true}, ReleaseLock: {1, true}, ReleaseAllLocks: {0, true}, IsFreeLock: {args: 1}, IsUsedLock: {args: 1}}

// Locks leaves the functions of named locks to the caller. A first translation collects the Calls.
// The caller runs each of them once, and translates the same text again with their Answers.
type Locks struct {
	Calls []*syntax.Call
	// Answers are nil or an int64, by the position of the call.
	Answers map[int]any
}

func callsLock(e *syntax.Call) bool {
	_, ok := lockFuncs[e.Name]
	return ok
}

// lockCall translates a function of named locks to its answer.
func (b *binder) lockCall(e *syntax.Call) function.Value {
	if len(e.Args) != lockFuncs[e.Name].args {
		panic(bailout{function.WrongArity(e.Name, len(e.Args))})
	}
	if syntax.Contains(e, func(inner *syntax.Call) bool { return inner != e && callsLock(inner) }) {
		panic(unsupported("a function of named locks in the arguments of %s", e.Name))
	}
	var answer any
	switch locks := b.env.Locks; {
	case locks != nil:
		var known bool
		answer, known = locks.Answers[e.Pos]
		if locks.Answers == nil {
			locks.Answers = map[int]any{}
		}
		if !known {
			locks.Calls, locks.Answers[e.Pos] = append(locks.Calls, e), nil
		}
	case !b.env.Params:
		panic(unsupported("%s outside SELECT, SET and DO", e.Name))
	}
	return must(b.rules.Cast(must(function.Constant(answer)), function.BigType))
}

// check refuses a call that takes or releases a lock unless MySQL would run it exactly once. l may be nil.
func (l *Locks) check(stmt syntax.Query, q *logical.Query) error {
	if l == nil || len(l.Calls) == 0 {
		return nil
	}
	once := map[int]bool{}
	s, ok := stmt.(*syntax.Select)
	if ok && s.From == nil && s.Where == nil && s.Having == nil && s.Qualify == nil && s.GroupBy == nil && s.Outfile == nil &&
		(q.Limit == nil || q.Limit.Count > 0 && q.Limit.Offset == 0) {
		for _, item := range s.Items {
			noteCertainCalls(item.Expr, once)
		}
	}
	for _, call := range l.Calls {
		if lockFuncs[call.Name].acts && !once[call.Pos] {
			return doriserr.New(doriserr.Unsupported, "%s is not supported with a table, in a subquery or under a condition: call it by itself, as in SELECT %s", call.Name, call.Brief())
		}
	}
	return nil
}

// noteCertainCalls notes the positions of the calls that are evaluated whenever e is.
func noteCertainCalls(e syntax.Expr, at map[int]bool) {
	syntax.Walk(e, func(n syntax.Node) bool {
		switch n := n.(type) {
		case *syntax.Subquery, *syntax.Lambda:
			return false
		case *syntax.Logic:
			noteCertainCalls(n.Args[0], at)
			return false
		case *syntax.Case:
			first := n.Subject
			if first == nil {
				first = n.Whens[0].Cond
			}
			noteCertainCalls(first, at)
			return false
		case *syntax.Call:
			if callsLock(n) {
				at[n.Pos] = true
			} else if branches(n) && len(n.Args) > 0 {
				noteCertainCalls(n.Args[0], at)
				return false
			}
		}
		return true
	})
}

package page

import (
	"errors"
	"fmt"
	"net/http"
	"regexp"
	"strconv"
	"sync"
	"time"

	"dorisgo/block"
	"dorisgo/doriserr"
	"dorisgo/fe/mysql"
	"dorisgo/fe/result"
	"dorisgo/internal/tcp"
	"dorisgo/sql/token"
	"dorisgo/value"
)

// script is the body of POST /ui/sql.
type script struct {
	SQL, DB string
	// Explain asks for the plan of each statement, and runs none but USE.
	Explain bool
}

// outcome is what a statement of a script gave: an error, rows, or a count.
type outcome struct {
	Code  uint16 `json:"code,omitempty"`
	Error string `json:"error,omitempty"`
	// Place says which of several statements has failed, and how many were skipped.
	Place string `json:"place,omitempty"`

	Columns []string `json:"columns,omitempty"`
	// Kinds has "number", "date", "boolean" or "text" for each column.
	Kinds []string `json:"kinds,omitempty"`
	// Rows have nil for NULL. Cut says that there were more.
	Rows [][]*string `json:"rows,omitempty"`
	Cut  bool        `json:"cut,omitempty"`

	Affected uint64 `json:"affected"`
	Info     string `json:"info,omitempty"`
	Warnings uint64 `json:"warnings,omitempty"`

	Millis float64 `json:"ms"`
}

// A result is cut at resultRows or resultBytes. No statement begins after scriptStatements,
// or once the results so far have resultBytes.
const (
	resultRows       = 10000
	resultBytes      = 1 << 20
	scriptStatements = 1000
)

var (
	errResultCut  = errors.New("the result was cut off")
	errScriptCut  = doriserr.New(doriserr.ExceededLimit, "the remaining statements were not run: there are too many results, or too large ones")
	errRolledBack = doriserr.New(doriserr.TxnState, "the open transaction was rolled back: run BEGIN and COMMIT together")
)

// position ends the text of a syntax error. It counts from the start of the statement.
var position = regexp.MustCompile(`\(line (\d+), pos (\d+)\)$`)

func (p *Page) sql(w http.ResponseWriter, r *http.Request, user string) error {
	var q script
	if err := readJSON(w, r, scriptBytes, &q); err != nil {
		return err
	}
	session, err := p.cfg.Sessions.Open(r.Context(), mysql.Login{User: user, DB: q.DB, Remote: tcp.Addr(r.RemoteAddr)})
	if err != nil {
		return err
	}
	closeSession := sync.OnceFunc(session.Close)
	defer closeSession()
	outcomes := q.run(session)
	if session.InTransaction() {
		outcomes = append(outcomes, failure(errRolledBack))
	}
	db := session.DB()
	closeSession() // a browser that reads slowly holds no connection
	writeJSON(w, map[string]any{"outcomes": outcomes, "db": db})
	return nil
}

// run runs the statements until one fails.
func (q script) run(session *mysql.Local) (outcomes []outcome) {
	var size, skipped int
	failedAt := -1
	for stmt, offset := range session.Statements(q.SQL) {
		if failedAt >= 0 {
			skipped++
			continue
		}
		rec, first := &recorder{}, (&token.Lexer{Src: stmt}).Next()
		prefix := ""
		if q.Explain && !first.IsWord(stmt, "USE") && !first.IsWord(stmt, "EXPLAIN") {
			prefix = "EXPLAIN "
		}
		start, err := time.Now(), error(errScriptCut)
		if size < resultBytes && len(outcomes) < scriptStatements {
			err = session.Run(append([]byte(prefix), stmt...), rec)
		}
		if err != nil && !errors.Is(err, errResultCut) {
			rec.out = failure(err)
			rec.out.Error = q.relocate(rec.out.Error, offset, len(prefix))
			failedAt = offset + first.Pos
		}
		rec.out.Millis = time.Since(start).Seconds() * 1000
		outcomes = append(outcomes, rec.out)
		size += rec.size
	}
	if n := len(outcomes); failedAt >= 0 && n+skipped > 1 {
		line, _ := token.LineColumn([]byte(q.SQL), failedAt)
		outcomes[n-1].Place = fmt.Sprintf("This is statement %d of %d, which begins in line %d.", n, n+skipped, line)
		if skipped > 0 {
			outcomes[n-1].Place += " The rest of the script was skipped."
		}
	}
	return outcomes
}

// relocate makes a syntax error count from the start of the script. Its statement is at offset, and ran with a prefix of some bytes.
func (q script) relocate(message string, offset, prefix int) string {
	m := position.FindStringSubmatch(message)
	if m == nil {
		return message
	}
	line, _ := strconv.Atoi(m[1]) //nolint:errcheck // the pattern has only digits
	pos, _ := strconv.Atoi(m[2])  //nolint:errcheck // likewise
	firstLine, firstPos := token.LineColumn([]byte(q.SQL), offset)
	if line == 1 {
		pos += firstPos - prefix
	}
	return fmt.Sprintf("%s(line %d, pos %d)", message[:len(message)-len(m[0])], firstLine+line-1, pos)
}

func failure(err error) outcome {
	code, _, text := mysql.ErrorText(err)
	return outcome{Code: code, Error: text}
}

// recorder is a result.Writer that keeps the beginning of a result.
type recorder struct {
	out  outcome
	size int
}

// rowBytes is what a row counts besides its cells, so that empty ones reach resultBytes too.
const rowBytes = 4

func (r *recorder) Columns(cols []result.Column) error {
	for _, c := range cols {
		kind := "text"
		switch c.Type.Kind {
		case value.TinyInt, value.SmallInt, value.Int, value.BigInt, value.LargeInt, value.Float, value.Double, value.Decimal:
			kind = "number"
		case value.Date, value.DateTime:
			kind = "date"
		case value.Boolean:
			kind = "boolean"
		}
		r.out.Columns, r.out.Kinds, r.size = append(r.out.Columns, c.Name), append(r.out.Kinds, kind), r.size+len(c.Name)+len(kind)
	}
	return nil
}

func (r *recorder) Block(b *block.Block) error {
	for i := range b.Rows() {
		row := make([]*string, b.NumCols())
		for j := range row {
			if c := b.Col(j); !c.IsNull(i) {
				row[j] = new(string(value.AppendText(nil, c.Type(), c.Raw(i))))
				r.size += len(*row[j])
			}
		}
		if r.size += rowBytes + len(row); r.size > resultBytes {
			r.out.Cut = true
			return errResultCut
		}
		if r.out.Cut = len(r.out.Rows) == resultRows; !r.out.Cut {
			r.out.Rows = append(r.out.Rows, row)
		}
	}
	return nil
}

func (r *recorder) End(warnings uint64) error { return r.OK(result.OK{Warnings: warnings}) }

func (r *recorder) OK(ok result.OK) error {
	r.out.Affected, r.out.Warnings, r.out.Info, r.size = ok.Affected, ok.Warnings, string(ok.Info), r.size+len(ok.Info)
	return nil
}

package shell

import (
	"bufio"
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"strings"

	"dorisgo/internal/spreadsheet"
	"dorisgo/sql/token"
)

// ErrInterrupted is a line that the user gave up with Ctrl-C.
var ErrInterrupted = errors.New("interrupted")

// Terminal is who types.
type Terminal interface {
	// ReadLine ends with ErrInterrupted after Ctrl-C and with io.EOF after Ctrl-D.
	ReadLine(prompt string) (string, error)
	// Remember puts a statement into the history.
	Remember(statement string)
}

// Shell runs statements and prints what they return.
type Shell struct {
	Session *Session
	// Out gets rows, Err what is said about them.
	Out, Err io.Writer
	// Format is one of Formats.
	Format string
	// Formulas is Rows.Formulas.
	Formulas spreadsheet.Escaping
	// ShowWarnings prints those of a script's statements too.
	ShowWarnings bool
	// Interruptible derives the context of one statement, which ends when the user
	// presses Ctrl-C.
	Interruptible func(context.Context) (context.Context, context.CancelFunc)

	// names are what completion knows, by the statement that lists it.
	names map[string][]string
	// pending is what an interactive user has typed of a statement.
	pending Script
}

const help = `A statement ends with ; or with \G, which prints each column on a line.
Ctrl-C cancels a statement that runs, or the line that you type. Tab completes names.

use DB        change the database
source FILE   run the statements of a file
\c            forget the statement that you type
exit          leave, as Ctrl-D does

`

// Interactive reads statements until the user leaves. Errors of statements do not end it.
func (s *Shell) Interactive(ctx context.Context, t Terminal) error {
	if err := s.connect(ctx, "Connected to %s. Type help for help.\n"); err != nil {
		return err
	}
	for {
		prompt := "dorisgo> "
		if s.Session.db != "" {
			prompt = "dorisgo " + visible(s.Session.db) + "> "
		}
		if s.pending.Pending() {
			prompt = fmt.Sprintf("%*s", len(prompt), "-> ")
		}
		line, err := t.ReadLine(prompt)
		switch {
		case errors.Is(err, ErrInterrupted):
			s.pending.Clear()
			continue
		case errors.Is(err, io.EOF):
			fmt.Fprintln(s.Err, "Bye")
			return nil
		case err != nil:
			return err
		}
		if !s.pending.Pending() {
			s.pending.Clear()
			leave, done := s.command(ctx, line)
			if leave {
				fmt.Fprintln(s.Err, "Bye")
				return nil
			}
			if done {
				t.Remember(strings.TrimSpace(line))
				continue
			}
		}
		s.pending.Add(line)
		for st, ok := s.pending.Next(); ok; st, ok = s.pending.Next() {
			if string(token.BeforeSecrets([]byte(st.Text), false)) == st.Text {
				end := ";"
				if st.Vertical {
					end = `\G`
				}
				t.Remember(oneLine(st.Text) + end)
			}
			s.tell(s.typed(ctx, st))
		}
	}
}

// command runs a line that is for the shell itself.
func (s *Shell) command(ctx context.Context, line string) (leave, done bool) {
	word, rest, _ := strings.Cut(strings.TrimSpace(line), " ")
	rest = strings.TrimSpace(strings.TrimSuffix(strings.TrimSpace(rest), ";"))
	switch strings.ToLower(strings.TrimSuffix(word, ";")) {
	case "exit", "quit", `\q`:
		return true, true
	case "help", `\h`, "?", `\?`:
		if rest != "" {
			return false, false // HELP is a statement, too
		}
		fmt.Fprint(s.Err, help)
		return false, true
	case "use", `\u`:
		if strings.Contains(rest, ";") {
			return false, false // more statements follow
		}
		s.tell(s.typed(ctx, Statement{Text: "USE " + rest}))
		return false, true
	case "source", `\.`:
		f, err := os.Open(rest)
		if err == nil {
			err = errors.Join(s.Script(ctx, f, rest, false), f.Close())
		}
		s.tell(err)
		return false, true
	}
	return false, false
}

func (s *Shell) warn(ctx context.Context) {
	if !s.ShowWarnings {
		return
	}
	for _, w := range s.Session.Warnings(ctx) {
		fmt.Fprintln(s.Err, w)
	}
}

func (s *Shell) tell(err error) {
	if err != nil {
		fmt.Fprintf(s.Err, "%s\n\n", Plain(err))
	}
}

// Plain is the text of an error for a person: without what Doris' clients expect before a message.
func Plain(err error) string {
	return strings.Replace(err.Error(), "errCode = 2, detailMessage = ", "", 1)
}

// connect sees to a connection, and says hello to a new one.
func (s *Shell) connect(ctx context.Context, hello string) error {
	ctx, cancel := s.Interruptible(ctx)
	defer cancel()
	fresh, err := s.Session.Connect(ctx)
	if err != nil || !fresh {
		return err
	}
	s.Session.Learn(ctx)
	fmt.Fprintf(s.Err, hello+"\n", s.Session.where())
	return nil
}

// typed runs an interactive statement and says how it ended.
func (s *Shell) typed(ctx context.Context, st Statement) error {
	if err := s.connect(ctx, "The connection was lost. Connected to %s; session variables have their defaults."); err != nil {
		return err
	}
	d, err := s.run(ctx, st)
	if err != nil {
		return err
	}
	warnings := s.Session.Warnings(ctx)
	fmt.Fprintf(s.Err, "%s%s (%.2f sec)\n", ending(d), counted(int64(len(warnings)), ", %d warning"), d.Took.Seconds())
	for _, w := range warnings {
		fmt.Fprintln(s.Err, w)
	}
	fmt.Fprintln(s.Err)
	return nil
}

// ending is how MySQL's client puts it.
func ending(d Done) string {
	switch {
	case d.HasRows && d.Rows == 0:
		return "Empty set"
	case d.HasRows:
		return counted(d.Rows, "%d row") + " in set"
	case d.Affected == 0:
		return "Query OK, 0 rows affected"
	}
	return "Query OK" + counted(d.Affected, ", %d row") + " affected"
}

// counted is nothing for 0, and has an s unless it is 1.
func counted(n int64, form string) string {
	switch n {
	case 0:
		return ""
	case 1:
		return fmt.Sprintf(form, n)
	}
	return fmt.Sprintf(form+"s", n)
}

func (s *Shell) run(ctx context.Context, st Statement) (Done, error) {
	ctx, cancel := s.Interruptible(ctx)
	defer cancel()
	show := Formats[s.Format]
	if st.Vertical {
		show = printVertical
	}
	if token.Classify([]byte(st.Text)) == token.Command {
		s.names = nil // it may make or drop some
	}
	out := bufio.NewWriter(s.Out)
	d, err := s.Session.Run(ctx, st.Text, func(r *Rows) error {
		r.Formulas = s.Formulas
		return show(out, r)
	})
	err = errors.Join(err, out.Flush())
	if err != nil && ctx.Err() != nil {
		return d, errors.New("the statement was cancelled")
	}
	if lost(err) {
		_ = s.Session.Close() // it has no other use
		err = fmt.Errorf("the connection broke, so the statement may have run or not: %w", err)
	}
	return d, err
}

// Failures are statements that failed while others continued.
type Failures int

func (f Failures) Error() string { return counted(int64(f), "%d statement") + " failed" }

// Script runs the statements of r. The first error ends it, with the name of the file and
// the line; if force is set it is printed, and the count of all is the error.
func (s *Shell) Script(ctx context.Context, r io.Reader, name string, force bool) error {
	var script Script
	failures := Failures(0)
	run := func(st Statement) error {
		var err error
		if s.Session.conn == nil {
			_, err = s.Session.Connect(ctx)
		}
		if err == nil {
			_, err = s.run(ctx, st)
		}
		if err == nil {
			s.warn(ctx)
			return nil
		}
		if name != "" {
			err = fmt.Errorf("%s:%d: %w", name, st.Line, err)
		}
		if !force || ctx.Err() != nil {
			return err
		}
		failures++
		fmt.Fprintln(s.Err, err)
		return nil
	}
	in := bufio.NewReader(r)
	for {
		line, err := in.ReadString('\n')
		if line != "" {
			script.Add(line)
		}
		for st, ok := script.Next(); ok; st, ok = script.Next() {
			if err := run(st); err != nil {
				return err
			}
		}
		if err == nil {
			continue
		}
		if !errors.Is(err, io.EOF) {
			return fmt.Errorf("cannot read %s: %w", name, err)
		}
		if st, ok := script.Rest(); ok {
			if err := run(st); err != nil {
				return err
			}
		}
		if failures > 0 {
			return failures
		}
		return nil
	}
}

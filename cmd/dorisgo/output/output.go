// Package output prints what commands found: tables for people, JSON and YAML for programs.
//
// A command's result is a struct or a slice of structs with json tags. These names are the
// interface that scripts rely on; a table has them as its header.
package output

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"reflect"
	"slices"
	"strings"
	"text/tabwriter"

	"github.com/goccy/go-yaml"
	"github.com/spf13/cobra"
)

// Format is the value of the flag -o.
type Format struct {
	name    string
	choices []string
}

// Flag gives a command the flag -o for what Print writes. more are formats of its own.
func Flag(c *cobra.Command, more ...string) *Format {
	return OneOf(c, append([]string{"table", "json", "yaml"}, more...)...)
}

// Result has a command print what run finds, also beside an error, in the format of the flag
// -o that it gets. A command that finds nothing prints nothing.
func Result(c *cobra.Command, run func(cmd *cobra.Command, args []string) (any, error)) *cobra.Command {
	format := Flag(c)
	c.RunE = func(cmd *cobra.Command, args []string) error {
		result, err := run(cmd, args)
		if result != nil {
			err = errors.Join(format.Print(cmd.OutOrStdout(), result), err)
		}
		return err
	}
	return c
}

// OneOf gives a command the flag -o for formats that it writes itself. The first is the default.
func OneOf(c *cobra.Command, choices ...string) *Format {
	f := &Format{choices[0], choices}
	c.Flags().VarP(f, "output", "o", strings.Join(f.choices, ", "))
	return f
}

// String implements pflag.Value.
func (f *Format) String() string { return f.name }

// Type implements pflag.Value.
func (f *Format) Type() string { return "format" }

// Set implements pflag.Value.
func (f *Format) Set(name string) error {
	if name == "text" {
		name = "table" // its name in scripts that load or measure
	}
	if !slices.Contains(f.choices, name) {
		return fmt.Errorf("choose one of %s", strings.Join(f.choices, ", "))
	}
	f.name = name
	return nil
}

// Texter is a result that has a better form for people than a table. Its w is a buffer, which cannot fail.
type Texter interface{ WriteText(w io.Writer) }

// Print writes a command's result.
func (f *Format) Print(w io.Writer, v any) error {
	if list := reflect.ValueOf(v); list.Kind() == reflect.Slice && list.IsNil() {
		v = reflect.MakeSlice(list.Type(), 0, 0).Interface() // [] and not null
	}
	text, err := f.text(v)
	if err == nil && len(text) > 0 {
		_, err = w.Write(text)
	}
	return err
}

func (f *Format) text(v any) ([]byte, error) {
	var b bytes.Buffer
	if f.name == "table" {
		if t, ok := v.(Texter); ok {
			t.WriteText(&b)
		} else {
			writeTable(&b, v)
		}
		return b.Bytes(), nil
	}
	e := json.NewEncoder(&b)
	e.SetIndent("", "  ")
	e.SetEscapeHTML(false)
	if err := e.Encode(v); err != nil || f.name == "json" {
		return b.Bytes(), err
	}
	return yaml.JSONToYAML(b.Bytes())
}

// writeTable writes a slice of structs with a line for each, or a struct with a line for each
// field and its lists below. Fields with the tag table:"-" are for programs.
func writeTable(w *bytes.Buffer, v any) {
	value := reflect.Indirect(reflect.ValueOf(v))
	if value.Kind() == reflect.Struct {
		record(w, value)
		return
	}
	t := tabwriter.NewWriter(w, 0, 4, 2, ' ', 0)
	fields := slices.DeleteFunc(columns(value.Type().Elem()), below)
	var header []string
	for _, f := range fields {
		header = append(header, strings.ToUpper(name(f)))
	}
	fmt.Fprintln(t, strings.Join(header, "\t"))
	for i := range value.Len() {
		var cells []string
		for _, f := range fields {
			cells = append(cells, cell(value.Index(i).FieldByIndex(f.Index)))
		}
		fmt.Fprintln(t, strings.Join(cells, "\t"))
	}
	t.Flush()
}

func record(w *bytes.Buffer, value reflect.Value) {
	t := tabwriter.NewWriter(w, 0, 4, 2, ' ', 0)
	fields := columns(value.Type())
	for _, f := range fields {
		if !below(f) {
			fmt.Fprintf(t, "%s\t%s\n", name(f), cell(value.FieldByIndex(f.Index)))
		}
	}
	t.Flush()
	for _, f := range fields {
		list := value.FieldByIndex(f.Index)
		if !below(f) || list.Len() == 0 {
			continue
		}
		fmt.Fprintf(w, "\n%s\n", strings.ToUpper(name(f)))
		if list.Kind() == reflect.String {
			fmt.Fprintln(w, list)
		} else {
			writeTable(w, list.Interface())
		}
	}
}

// columns are the fields of a struct that people see, with those of embedded ones.
func columns(t reflect.Type) []reflect.StructField {
	return slices.DeleteFunc(reflect.VisibleFields(t), func(f reflect.StructField) bool { return f.Anonymous || !f.IsExported() || f.Tag.Get("table") == "-" })
}

// below reports a field that takes more than a line.
func below(f reflect.StructField) bool {
	return f.Type.Kind() == reflect.Slice || f.Tag.Get("table") == "below"
}

func name(f reflect.StructField) string {
	n, _, _ := strings.Cut(f.Tag.Get("json"), ",")
	return strings.ReplaceAll(n, "_", " ")
}

// cell is a value in one line; what is not known is a dash.
func cell(v reflect.Value) string {
	if v.Kind() == reflect.Pointer {
		if v.IsNil() {
			return "-"
		}
		v = v.Elem()
	}
	switch text := fmt.Sprint(v.Interface()); {
	case text == "":
		return "-"
	case v.Kind() == reflect.Bool:
		return map[bool]string{true: "yes", false: "no"}[v.Bool()]
	default:
		return strings.Join(strings.Fields(text), " ")
	}
}

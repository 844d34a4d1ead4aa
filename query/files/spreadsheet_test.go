package files

import (
	"context"
	"os"
	"testing"

	"dorisgo/block"
	"dorisgo/rpc/bepb"
	"dorisgo/rpc/schema"
	"dorisgo/value"
)

func TestEscapeFormulas(t *testing.T) {
	cols := []value.Column{{Type: value.Type{Kind: value.Int}}, {Type: stringType}}
	b := block.New(value.Types(cols))
	for _, text := range []string{"=1+1", "+1", "-1", "@a", " \t=1", `"=1"`, "＝1", "=a,b", "a=1", ""} {
		b.Col(0).AppendInt64(-1)
		b.Col(1).AppendBytes([]byte(text))
		b.EndRow()
	}
	for property, want := range map[string]string{
		"escape_formulas=true":  "n,'=t;-1,'=1+1;-1,'+1;-1,'-1;-1,'@a;-1,' \t=1;" + `-1,"'""=1""";-1,'＝1;-1,"'=a,b";-1,a=1;-1,;`,
		"":                      "n,'=t;-1,'=1+1;-1,+1;-1,-1;-1,@a;-1,' \t=1;" + `-1,"'""=1""";-1,'＝1;-1,"'=a,b";-1,a=1;-1,;`,
		"escape_formulas=false": "n,=t;-1,=1+1;-1,+1;-1,-1;-1,@a;-1, \t=1;" + `-1,"""=1""";-1,＝1;-1,"=a,b";-1,a=1;-1,;`,
	} {
		s := newService(t)
		out := &bepb.Outfile{Uri: "file://" + s.Directory + "/", Format: "csv_with_names", Columns: []string{"n", "=t"}, Properties: props(`column_separator=, line_delimiter=; enclose=" ` + property)}
		check(t, s.Export(t.Context(), &bepb.QueryRequest{QueryId: "q", Outfile: out}, func(_ context.Context, _ *bepb.QueryRequest, send Send) error {
			if err := send(&bepb.QueryChunk{Columns: schema.ToPB(cols)}); err != nil {
				return err
			}
			return send(&bepb.QueryChunk{Block: block.AppendEncoded(nil, b)})
		}, new(result).send))
		if got, err := os.ReadFile(s.Directory + "/q_0.csv"); string(got) != want {
			t.Errorf("%q: %q, %v, want %q", property, got, err, want)
		}
	}
}

package show

import (
	"context"

	"dorisgo/sql/ddl"
	"dorisgo/sql/translate"
)

func showVariables(_ context.Context, s *request, st *ddl.Show) (*Result, error) {
	r := &Result{Columns: []string{"Variable_name", "Value", "Default_Value", "Changed"}}
	rows := s.user.Vars.Show
	if st.Scope == ddl.GlobalScope {
		rows = s.Catalog.Globals().Show
	}
	for _, v := range rows() {
		changed := "0"
		if v.Value != v.Default {
			changed = "1"
		}
		r.Rows = append(r.Rows, []string{v.Name, v.Value, v.Default, changed})
	}
	return r, nil
}

func showLastInsert(_ context.Context, s *request, _ *ddl.Show) (*Result, error) {
	r := &Result{Columns: []string{"TransactionId", "Label", "Database", "Table", "TransactionStatus", "LoadedRows", "FilteredRows"}}
	if l := s.user.Vars.LastInsert; l != nil {
		r.Rows = append(r.Rows, []string{itoa(l.TxnID), l.Label, l.Database, l.Table, l.Status, itoa(l.LoadedRows), itoa(l.FilteredRows)})
	}
	return r, nil
}

// showWarnings shows the warnings of the statement before, which stay.
func showWarnings(_ context.Context, s *request, _ *ddl.Show) (*Result, error) {
	r := &Result{Columns: []string{"Level", "Code", "Message"}}
	for _, text := range s.user.Earlier {
		r.Rows = append(r.Rows, []string{"Warning", itoa(translate.WarningCode(text)), text})
	}
	return r, nil
}

func countWarnings(_ context.Context, s *request, _ *ddl.Show) (*Result, error) {
	return &Result{Columns: []string{"@@session.warning_count"}, Rows: [][]string{{itoa(len(s.user.Earlier))}}}, nil
}

package admin

import (
	"context"
	"fmt"
	"io"
	"slices"
	"strings"
)

// Salvage is what is lost of a tablet.
type Salvage struct {
	Tablet int64 `json:"tablet_id"`
	// GivenUp says that the loss was accepted, so that the tablet is in service without the rows.
	GivenUp bool       `json:"given_up"`
	Lost    []LostFile `json:"lost"`
	// Repairs are what the command has mended without a loss, such as a key index.
	Repairs []string `json:"repairs,omitempty"`
}

// LostFile names the rows of a damaged file. What is not known is empty.
type LostFile struct {
	Backend int64 `json:"backend_id"`
	// Path is empty if the file is missing, or the rows were too few for one.
	Path         string `json:"path"`
	Rows         int64  `json:"rows"`
	FirstVersion int64  `json:"first_version"`
	LastVersion  int64  `json:"last_version"`
	// Missing says that the backend has nothing of these versions, so that their rows cannot be counted.
	Missing bool `json:"missing,omitempty"`
	// FirstKey and LastKey have tabs between their columns.
	FirstKey string `json:"first_key"`
	LastKey  string `json:"last_key"`
	// KeysPath is a file on the backend with all lost keys of a UNIQUE KEY table.
	KeysPath string `json:"keys_path"`
	Effect   string `json:"effect"`
}

// SalvageTablet names the damaged files of a tablet without a sound replica. With accept, it gives
// their rows up and puts the tablet back into service.
func SalvageTablet(ctx context.Context, c Runner, id int64, accept bool) (*Salvage, error) {
	rows, err := ask(ctx, c, `ADMIN SALVAGE TABLET %d PROPERTIES ("accept_loss" = "%t")`, id, accept)
	if err != nil {
		return nil, err
	}
	s := &Salvage{Tablet: id, GivenUp: accept && len(rows) > 0, Lost: []LostFile{}}
	for _, r := range rows {
		s.Lost = append(s.Lost, LostFile{
			Backend: r.number("BackendId"), Path: r["File"], Rows: r.number("LostRows"), FirstVersion: r.number("FirstVersion"), LastVersion: r.number("LastVersion"),
			FirstKey: r["FirstKey"], LastKey: r["LastKey"], KeysPath: r["KeysFile"], Effect: r["Effect"], Missing: r.known("LostRows") == nil,
		})
	}
	s.Repairs, err = list(ctx, c, "SHOW WARNINGS", func(r row) string { return r["Message"] })
	if err != nil {
		return nil, err
	}
	return s, nil
}

// WriteText writes it for people.
func (s *Salvage) WriteText(w io.Writer) {
	for _, repair := range s.Repairs {
		fmt.Fprintf(w, "Repaired: %s.\n", repair)
	}
	for _, l := range s.Lost {
		if l.Missing {
			fmt.Fprintf(w, "the rows of versions %d to %d are missing on backend %d, if the tablet got any\n", l.FirstVersion, l.LastVersion, l.Backend)
		} else {
			fmt.Fprintf(w, "%d rows of versions %d to %d are damaged on backend %d\n", l.Rows, l.FirstVersion, l.LastVersion, l.Backend)
		}
		if l.Path != "" {
			fmt.Fprintf(w, "  file      %s\n", l.Path)
		}
		if l.FirstKey != "" {
			fmt.Fprintf(w, "  keys      from (%s) to (%s)\n", strings.ReplaceAll(l.FirstKey, "\t", ", "), strings.ReplaceAll(l.LastKey, "\t", ", "))
		}
		if l.KeysPath != "" {
			fmt.Fprintf(w, "  each key  %s\n", l.KeysPath)
		}
		fmt.Fprintf(w, "  effect    %s\n", l.Effect)
	}
	switch {
	case len(s.Lost) == 0:
		fmt.Fprintf(w, "Tablet %d has a sound replica: there is nothing to give up.\n", s.Tablet)
	case s.GivenUp:
		fmt.Fprintf(w, "These rows were given up. Tablet %d is in service with all others.\n", s.Tablet)
	case slices.ContainsFunc(s.Lost, func(l LostFile) bool { return l.Missing }):
		fmt.Fprintln(w, "Nothing was given up. Restore the table from a backup, or repeat with --accept-loss.")
	default:
		fmt.Fprintln(w, "Nothing was given up. Put copies of the files back and run this again, or repeat with --accept-loss.")
	}
}

package main

import (
	"errors"
	"fmt"
	"io"

	"github.com/cockroachdb/pebble/v2/vfs"
	"github.com/spf13/cobra"

	"dorisgo/cmd/dorisgo/output"
	"dorisgo/groupcommit/wal"
)

func walCommand() *cobra.Command {
	c := &cobra.Command{Use: "wal", Short: "Look into write-ahead log files, and save what damaged ones have"}
	var accept bool
	salvage := output.Result(&cobra.Command{
		Use: "salvage FILE", Short: "Show which loads of a quarantined WAL file can be saved, and replay them", Args: cobra.ExactArgs(1),
		Example: "  dorisgo wal salvage /data/be/wal/tmp/10002_10003_….damaged",
	}, func(_ *cobra.Command, files []string) (any, error) { return salvageWAL(files[0], accept) })
	salvage.Flags().BoolVar(&accept, "accept-loss", false, "give up what is lost, and let the backend commit the rest")
	c.AddCommand(walListCommand(), walExportCommand(), output.Result(&cobra.Command{
		Use: "inspect FILE…", Short: "Print a WAL file's header, frames and records, as docs/internals/format/wal.md describes them", Args: cobra.MinimumNArgs(1),
		Example: "  dorisgo wal inspect /data/be/wal/tmp/*.damaged",
	}, func(_ *cobra.Command, files []string) (any, error) { return inspectWALs(files) }), salvage)
	return c
}

type inspections []*wal.Inspection

// WriteText implements output.Texter.
func (all inspections) WriteText(w io.Writer) {
	for _, i := range all {
		fmt.Fprintln(w, i.File)
		i.WriteText(w)
	}
}

func inspectWALs(files []string) (all inspections, err error) {
	for _, f := range files {
		i, unsound := wal.Inspect(vfs.Default, f)
		all = append(all, i)
		if unsound != nil {
			err = errors.Join(err, fmt.Errorf("%s: %w", f, unsound))
		}
	}
	return all, err
}

// survey is what `wal salvage` prints. SalvagedTo is the file that the backend replays, nil if
// nothing was changed. Offsets are in bytes.
type survey struct {
	File       string       `json:"file"`
	Label      string       `json:"label"`
	Table      int64        `json:"table_id"`
	Parts      []surveyPart `json:"parts"`
	SalvagedTo *string      `json:"salvaged_to"`
	accepted   bool
}

// surveyPart is a frame, or what is damaged between two. The loads of a lost part are as far
// as they can be made out.
type surveyPart struct {
	Start int64        `json:"start"`
	End   int64        `json:"end"`
	Lost  bool         `json:"lost"`
	Loads []surveyLoad `json:"loads"`
}

type surveyLoad struct {
	RequestID string `json:"request_id"`
	Rows      int    `json:"rows"`
}

// WriteText implements output.Texter. It lists the loads of lost parts alone.
func (s *survey) WriteText(w io.Writer) {
	fmt.Fprintf(w, "group %s of table %d\n", s.Label, s.Table)
	for _, p := range s.Parts {
		rows := 0
		for _, l := range p.Loads {
			rows += l.Rows
		}
		if !p.Lost {
			fmt.Fprintf(w, "bytes %d to %d: %d loads, %d rows\n", p.Start, p.End, len(p.Loads), rows)
			continue
		}
		fmt.Fprintf(w, "bytes %d to %d: LOST, with %d loads and %d rows as far as they can be made out\n", p.Start, p.End, len(p.Loads), rows)
		for _, l := range p.Loads {
			fmt.Fprintf(w, "  request %s: %d rows\n", l.RequestID, l.Rows)
		}
	}
	if !s.accepted {
		fmt.Fprintln(w, "Nothing was changed. With --accept-loss the backend commits the loads that are not lost.")
	} else if s.SalvagedTo != nil {
		fmt.Fprintf(w, "%s is replayed within seconds, or when the backend starts\n", *s.SalvagedTo)
	}
}

func salvageWAL(path string, accept bool) (any, error) {
	h, spans, err := wal.Survey(vfs.Default, path, func([]byte) error { return nil })
	if err != nil {
		return nil, err
	}
	s := &survey{File: path, Label: h.Label, Table: h.TableID, Parts: []surveyPart{}, accepted: accept}
	for _, span := range spans {
		p := surveyPart{Start: span.Start, End: span.End, Lost: !span.Sound, Loads: []surveyLoad{}}
		for _, l := range span.Loads {
			p.Loads = append(p.Loads, surveyLoad{fmt.Sprintf("%x", l.RequestID), l.Rows})
		}
		s.Parts = append(s.Parts, p)
	}
	if !accept {
		return s, nil
	}
	to, err := wal.Salvage(vfs.Default, path)
	if err == nil {
		s.SalvagedTo = &to
	}
	return s, err
}

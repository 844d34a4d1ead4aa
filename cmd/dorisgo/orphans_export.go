package main

import (
	"bufio"
	"context"
	"fmt"
	"io"
	"net/http"
	"time"

	"github.com/spf13/cobra"

	"dorisgo/block"
	"dorisgo/cmd/dorisgo/output"
	"dorisgo/internal/orphan"
	"dorisgo/value"
)

func orphansExportCommand() *cobra.Command {
	var l login
	c := &cobra.Command{
		Use: "export DB.TABLE|PARTITION_ID…", Short: "Write the rows of forgotten partitions as CSV or JSON lines, for dorisgo load", Args: cobra.MinimumNArgs(1),
		Long: `Write the rows of forgotten partitions of one table to standard output, each tablet from its
fullest replica. A table's name stands for those of its partitions that were in use. Standard
error shows the command that loads the rows.

If a backend does not answer or a tablet lacks loads, it writes what there is, says what is
missing, and ends with exit code 4.`,
		Example: "  dorisgo orphans export shop.orders -H db1 > rows.csv",
	}
	l.flags(c)
	format := output.OneOf(c, "csv", "json")
	c.RunE = func(cmd *cobra.Command, args []string) error {
		s, err := l.connect(cmd.Context())
		if err != nil {
			return err
		}
		defer s.Close()
		o, err := findOrphans(cmd.Context(), s)
		if err != nil {
			return err
		}
		return o.export(cmd.Context(), cmd.OutOrStdout(), cmd.ErrOrStderr(), args, format.String() == "json")
	}
	return c
}

const truncateFirst = `If the metadata forgot a TRUNCATE or a schema change that rewrote the table, the rows from
before that are back: repeat it first, and truncate after a rewrite too.
`

func (o *orphans) export(ctx context.Context, w, notes io.Writer, args []string, asJSON bool) error {
	chosen, err := o.choose(args, false)
	if err != nil {
		return err
	}
	replicas, behind, err := replicasToExport(chosen)
	if err != nil {
		return err
	}
	out := bufio.NewWriter(w)
	var columns []value.Column
	write := func(have []value.Column, rows *block.Block) error {
		if columns == nil {
			columns = have
			writeNames(out, columns, asJSON)
		}
		rows, err := rows.Project(have, columns)
		if err != nil {
			return err
		}
		return writeRows(out, rows, columns, asJSON)
	}
	for _, r := range replicas {
		if err := o.readTablet(ctx, r, write); err != nil {
			return fmt.Errorf("cannot export tablet %d from backend %d, so the output is incomplete: %w", r.Tablet, r.Backend, err)
		}
	}
	if err := out.Flush(); err != nil {
		return err
	}
	if columns != nil {
		fmt.Fprintf(notes, "%sTo load these rows:\n  %s\n", truncateFirst, loadAdvice(columns, asJSON))
	}
	return partly(append(behind, o.silent...))
}

// exportSilence is how long a backend may take for its next block. It may have to aggregate first.
const exportSilence = 10 * time.Minute

func (o *orphans) readTablet(ctx context.Context, r orphan.Replica, write func([]value.Column, *block.Block) error) error {
	ctx, cancel := context.WithCancelCause(ctx)
	defer cancel(nil)
	silence := time.AfterFunc(exportSilence, func() { cancel(fmt.Errorf("it sent nothing for %s", exportSilence)) })
	defer silence.Stop()
	path := fmt.Sprintf("/api/orphans/%d/%d", r.Partition, r.Tablet)
	return o.web.read(ctx, http.MethodGet, o.backends[r.Backend], path, func(body io.Reader) error {
		return orphan.ReadRows(body, func(columns []value.Column, rows *block.Block) error {
			silence.Stop() // a slow reader of the output does not mean a silent backend
			defer silence.Reset(exportSilence)
			return write(columns, rows)
		})
	})
}

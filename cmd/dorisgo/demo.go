package main

import (
	"fmt"
	"os"

	"github.com/spf13/cobra"
	"golang.org/x/term"

	"dorisgo/cmd/dorisgo/demo"
)

func demoCommand() *cobra.Command {
	var o demo.Options
	c := &cobra.Command{
		Use: "demo", Short: "Run a cluster on this machine under a light load, and kill its nodes to watch it survive", Args: cobra.NoArgs,
		Long: `Run three frontends and three backends as processes on this machine, while simulated devices write to them.

The demo reads these commands from standard input:

` + demo.Help + `

When it ends, its nodes end too and their data is removed.`,
		Example: `  dorisgo demo
  (sleep 20; echo kill leader; sleep 20; echo check; echo quit) | dorisgo demo --port-offset 100`,
		RunE: func(cmd *cobra.Command, _ []string) error {
			if o.PortOffset < 0 || o.PortOffset > demo.MaxPortOffset {
				return usageError{fmt.Errorf("--port-offset must be from 0 to %d", demo.MaxPortOffset)}
			}
			o.Command = typedCommand()
			o.In, o.Out = cmd.InOrStdin(), unguarded(cmd.OutOrStdout())
			if onTerminal(os.Stdin) && onTerminal(o.Out) && os.Getenv("TERM") != "dumb" {
				o.Width = terminalWidth
			}
			return demo.Run(cmd.Context(), o)
		},
	}
	c.Flags().IntVar(&o.PortOffset, "port-offset", 0, "number to add to every port, if the usual ones are taken")
	c.Flags().StringVar(&o.Dir, "data-dir", "", "keep the nodes' data and logs in this directory, which must be new or empty")
	return c
}

func terminalWidth() int {
	width, _, err := term.GetSize(int(os.Stdout.Fd()))
	if err != nil || width < 20 {
		return 80
	}
	return width
}

package main

import (
	"github.com/spf13/cobra"
	"github.com/spf13/cobra/doc"

	"dorisgo/internal/version"
)

// manCommand is for those who package dorisgo.
func manCommand() *cobra.Command {
	return &cobra.Command{
		Use: "man DIR", Short: "Write a man page for each command into a directory", Args: cobra.ExactArgs(1), Hidden: true,
		RunE: func(cmd *cobra.Command, args []string) error {
			top := cmd.Root()
			top.DisableAutoGenTag = true
			return doc.GenManTree(top, &doc.GenManHeader{Source: "dorisgo " + version.Version, Manual: "dorisgo manual"}, args[0])
		},
	}
}

package conf

import (
	"fmt"
	"slices"
	"strings"
	"testing"
)

func TestReferenceIsCurrent(t *testing.T) {
	current(t, "../docs/configuration.md", func(string) string { return usualReference() })
	current(t, "../docs/internals/keys.md", func(string) string { return advancedReference() })
}

// usualReference is the text of docs/configuration.md.
func usualReference() string {
	var b strings.Builder
	b.WriteString(`# Configuration

Set a key in the node's configuration file, ` + "`fe.conf`" + ` or ` + "`be.conf`" + `, and restart the node:

    # Lines that start with # are comments.
    query_port = 9031
    meta_dir = ${HOME}/meta

` + "`${NAME}`" + ` is replaced by that environment variable, which must be set. Sizes are in bytes or end in K, M, G or T. One whose default is a percentage takes either form; for memory, that is a share of the machine's.
An unknown key is ignored with a warning, but if it looks like a typo of a known key, the node does not start.

An environment variable ` + "`DORISGO_<KEY>`" + `, such as ` + "`DORISGO_QUERY_PORT=9031`" + `, overrides the file. The flag ` + "`--set key=value`" + ` overrides both.

To keep a secret in a file of its own, add ` + "`_file`" + ` to its key: ` + "`cluster_token_file`" + `, or ` + "`DORISGO_CLUSTER_TOKEN_FILE`" + `, names the file that
holds ` + "`cluster_token`" + `. Secrets never appear in logs, SQL results or HTTP replies.

Keys marked *mutable* can be changed while the node runs, with ` + "`ADMIN SET FRONTEND CONFIG (\"key\" = \"value\")`" + ` on a
frontend or ` + "`POST /api/update_config?key=value`" + ` on a backend. The change lasts until the node restarts.

Keys marked *cluster* have one value for all frontends. ` + "`fe.conf`" + ` sets them only when the cluster is created. To change one later, run
` + "`ADMIN SET FRONTEND CONFIG`" + ` on any frontend; that change is permanent.

The internals have [further keys](internals/keys.md), which you should not need. ` + generated)
	roles(&b, false)
	return b.String()
}

// advancedReference is the text of docs/internals/keys.md.
func advancedReference() string {
	var b strings.Builder
	b.WriteString("# Advanced keys\n\nThese keys tune the internals, or are set by the Helm chart. They work like the [others](../configuration.md).\n" + generated)
	roles(&b, true)
	return b.String()
}

const generated = "This page is generated from package conf; `go test ./conf -update` updates it.\n"

// roles lists the advanced keys of both roles, or all the others.
func roles(b *strings.Builder, advanced bool) {
	elsewhere := func(e Entry) bool { return e.Advanced != advanced }
	fe := slices.DeleteFunc(DefaultFE().Entries(), elsewhere)
	b.WriteString("\n## Frontend (fe.conf)\n")
	reference(b, fe)
	var shared []string
	be := slices.DeleteFunc(slices.DeleteFunc(DefaultBE().Entries(), elsewhere), func(e Entry) bool {
		same := slices.ContainsFunc(fe, func(f Entry) bool { return row(f) == row(e) })
		if same {
			shared = append(shared, "`"+e.Key+"`")
		}
		return same
	})
	fmt.Fprintf(b, "\n## Backend (be.conf)\n\nAs on frontends: %s.\n", strings.Join(shared, ", "))
	reference(b, be)
}

func reference(b *strings.Builder, entries []Entry) {
	section := ""
	for _, e := range entries {
		if e.Section != section {
			section = e.Section
			fmt.Fprintf(b, "\n### %s\n\n| key | default | meaning |\n|---|---|---|\n", section)
		}
		b.WriteString(row(e))
	}
}

func row(e Entry) string {
	var def, mark string
	if e.Default != "" {
		def = "`" + e.Default + "`"
	}
	switch {
	case e.Cluster:
		mark = " (cluster)"
	case e.Mutable:
		mark = " (mutable)"
	}
	return fmt.Sprintf("| `%s` | %s | %s%s |\n", e.Key, def, e.Doc, mark)
}

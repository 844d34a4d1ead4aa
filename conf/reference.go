package conf

import (
	"fmt"
	"slices"
	"strings"
)

// Reference is the text of docs/configuration.md.
func Reference() string {
	var b strings.Builder
	b.WriteString(`# Configuration

This page is generated from package conf; ` + "`go test ./conf -update`" + ` updates it.

Each key can be set in four places; later ones override earlier ones:

1. the default below,
2. the role's file (` + "`fe.conf`, `be.conf`" + `): lines of ` + "`key = value`" + `; lines that start with # are comments, ` + "`${NAME}`" + ` is
   replaced by the environment variable. An unknown key is ignored with a warning, but a likely typo
   of a known key prevents the start,
3. the environment: ` + "`DORISGO_<KEY>`" + ` in upper case, for example ` + "`DORISGO_QUERY_PORT=9031`" + `,
4. flags: ` + "`--set key=value`" + `.

Secrets can be in files of their own, as container platforms mount them: ` + "`cluster_token_file`" + ` and
` + "`DORISGO_CLUSTER_TOKEN_FILE`" + ` name the file of ` + "`cluster_token`" + `. No log, statement or HTTP interface shows secrets.

Keys marked *mutable* can be changed while the node runs: ` + "`ADMIN SET FRONTEND CONFIG (\"key\" = \"value\")`" + ` for a
frontend, ` + "`POST /api/update_config?key=value`" + ` for a backend. Sizes are in bytes or end in K, M, G or T; some keys also take a percentage.

Keys marked *cluster* are the same on all frontends and mutable. ` + "`fe.conf`" + ` sets them for a new cluster; afterwards
` + "`ADMIN SET FRONTEND CONFIG`" + ` alone changes them, on any frontend, for good.
`)
	fe := DefaultFE().Entries()
	b.WriteString("\n## Frontend (fe.conf)\n")
	reference(&b, fe)
	var shared []string
	be := slices.DeleteFunc(DefaultBE().Entries(), func(e Entry) bool {
		same := slices.ContainsFunc(fe, func(f Entry) bool { return row(f) == row(e) })
		if same {
			shared = append(shared, "`"+e.Key+"`")
		}
		return same
	})
	fmt.Fprintf(&b, "\n## Backend (be.conf)\n\nAs on frontends: %s.\n", strings.Join(shared, ", "))
	reference(&b, be)
	return b.String()
}

func reference(b *strings.Builder, entries []Entry) {
	section := ""
	for _, e := range entries {
		if e.Section != section {
			section = e.Section
			fmt.Fprintf(b, "\n### %s\n\n| key | default | type | meaning |\n|---|---|---|---|\n", section)
		}
		b.WriteString(row(e))
	}
}

func row(e Entry) string {
	def, kind := "", e.Type
	if e.Default != "" {
		def = "`" + e.Default + "`"
	}
	switch {
	case e.Cluster:
		kind += ", cluster"
	case e.Mutable:
		kind += ", mutable"
	}
	return fmt.Sprintf("| `%s` | %s | %s | %s |\n", e.Key, def, kind, e.Doc)
}

# The manual as a site: make docs. The pages in nav are named by their paths in the repository, and
# pages.py fetches them from there. So docs_dir holds only what the site adds.
site_name: dorisgo
docs_dir: assets
site_dir: ../../bin/site
hooks: [pages.py]
strict: true
# With links to files instead of folders, all but the search also works without a server.
use_directory_urls: false

validation:
  omitted_files: warn
  absolute_links: warn
  unrecognized_links: warn
  anchors: warn

theme:
  name: material
  # The theme would load its fonts from the internet.
  font: false
  features: [navigation.tabs, navigation.footer, search.highlight, content.code.copy]
extra_css: [site.css]

plugins: [search]

markdown_extensions:
  - toc:
      permalink: true
      # GitHub's anchors, to which alerts and errors point.
      slugify: !!python/object/apply:pymdownx.slugs.slugify {kwds: {case: lower}}
  - pymdownx.superfences:
      custom_fences:
        - {name: mermaid, class: mermaid, format: !!python/name:pymdownx.superfences.fence_code_format ""}

nav:
  - Start:
      - Overview: README.md
      - docs/concepts.md
      - docs/install.md
      - docs/compose.md
      - docs/three-machines.md
      - docs/kubernetes.md
      - docs/logs.md
      - docs/from-doris.md
      - docs/faq.md
  - Write:
      - docs/group-commit.md
      - docs/insert.md
      - docs/stream-load.md
      - docs/direct-writes.md
      - docs/routine-load.md
      - docs/change-feeds.md
      - docs/load.md
      - docs/connectors.md
      - docs/services.md
      - docs/contract.md
      - docs/changes.md
  - Model:
      - docs/table-design.md
      - docs/table-models.md
      - docs/tables.md
      - docs/partitions.md
      - docs/cold.md
      - docs/types.md
      - docs/time-zones.md
  - Read:
      - docs/queries.md
      - docs/time-series.md
      - docs/prometheus.md
      - docs/functions.md
      - docs/materialized-views.md
      - docs/search.md
      - docs/lakehouse.md
      - docs/files.md
      - docs/page.md
  - Operate:
      - docs/production.md
      - docs/operations.md
      - docs/limits.md
      - docs/security.md
      - docs/backup.md
      - docs/alerts.md
      - docs/troubleshooting.md
      - docs/upgrading.md
  - Look up:
      - docs/glossary.md
      - docs/tool.md
      - docs/configuration.md
      - docs/settings.md
      - docs/http.md
      - docs/metrics.md
      - Helm chart: helm/dorisgo/README.md
      - examples/clients/README.md
      - docs/compatibility.md
      - docs/benchmarks.md
      - docs/releases.md
      - CHANGELOG.md
  - Develop:
      - CONTRIBUTING.md
      - docs/internals/README.md
      - docs/internals/design.md
      - docs/internals/extending.md
      - docs/internals/glossary.md
      - Walk-throughs:
          - docs/internals/tours/insert.md
          - docs/internals/tours/async-load.md
          - docs/internals/tours/half-cut-node.md
          - docs/internals/tours/query.md
          - docs/internals/tours/cooling.md
      - Protocol:
          - docs/internals/protocol/README.md
          - docs/internals/protocol/commit.md
          - docs/internals/protocol/groups.md
          - docs/internals/protocol/cluster.md
          - docs/internals/protocol/placement.md
          - docs/internals/protocol/changes.md
          - docs/internals/protocol/tables.md
          - docs/internals/protocol/cold.md
          - docs/internals/protocol/routine-load.md
      - Formats:
          - docs/internals/format/backup.md
          - docs/internals/format/block.md
          - docs/internals/format/bucket.md
          - docs/internals/format/commands.md
          - docs/internals/format/fe-dir.md
          - docs/internals/format/prometheus.md
          - docs/internals/format/rowset.md
          - docs/internals/format/sets.md
          - docs/internals/format/digest.md
          - docs/internals/format/snapshot.md
          - docs/internals/format/storage.md
          - docs/internals/format/wal.md
      - docs/internals/materialized-views.md
      - docs/internals/resources.md
      - docs/internals/keys.md
      - docs/internals/testing.md
      - bench/README.md
      - docs/internals/releasing.md
      - docs/internals/dependencies.md
      - SECURITY.md

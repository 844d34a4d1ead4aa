#!/usr/bin/env bash
# Lets all checkouts share the cache in GOLANGCI_LINT_CACHE, which saves a fresh clone minutes of
# analyzing its dependencies. A cached finding has the absolute path of its file, which the linter opens
# to see whether the finding is excluded. So the entries that name another checkout must go.
set -euo pipefail
here=$(cd "$(dirname "$0")/../.." && pwd)/
mkdir -p "$GOLANGCI_LINT_CACHE"
cd "$GOLANGCI_LINT_CACHE"
grep -qsxF "$here" checkouts || echo "$here" >>checkouts
others=$(grep -vxF "$here" checkouts) || exit 0
{ LC_ALL=C grep -rlF --exclude=checkouts -e "$others" . || true; } | xargs rm -f

#!/usr/bin/env bash
# Lints what the nested Go modules and the shell scripts have gained since they are checked.
set -euo pipefail
cd "$(dirname "$0")/../.."
since=6d989b0743e35d288a20ad9d3b1100302076b1d1
top=$PWD

# changed FILTER PATH lists the files of a kind of change, and those that git does not track yet.
changed() {
  git diff --name-only --diff-filter="$1" $since -- "$2"
  git ls-files --others --exclude-standard -- "$2"
}

for mod in $(git ls-files '*/go.mod'); do
  dir=$(dirname "$mod")
  files=$(changed d "$dir/*.go")
  # Loading the dependencies of a module can take minutes.
  [ -n "$files" ] || continue
  echo "lint $dir"
  (cd "$dir" && CGO_ENABLED=0 GOFLAGS=-trimpath "$top/bin/golangci-lint" run --config "$top/.golangci.yml" --new-from-rev $since)
done

files=$(changed A .)
scripts=()
while read -r file; do
  if [[ $file == *.sh ]] || { [ -f "$file" ] && grep -qE '^#!.*\b(ba)?sh\b' < <(head -n 1 "$file"); }; then scripts+=("$file"); fi
done <<<"$files"
echo "shellcheck ${scripts[*]}"
shellcheck "${scripts[@]}"

#!/usr/bin/env bash
# Lints what the nested Go modules have gained since they are checked, and the shell, Python and Java
# files that were added since theirs are.
set -euo pipefail
cd "$(dirname "$0")/../.."
release_0_2=6d989b0743e35d288a20ad9d3b1100302076b1d1
release_0_3=4a353511a8f6192c9389bd996e4cc92c61d2734b
top=$PWD

# changed FILTER COMMIT PATH lists the files of a kind of change, and those that git does not track yet.
changed() {
  git diff --name-only --diff-filter="$1" "$2" -- "$3"
  git ls-files --others --exclude-standard -- "$3"
}

# added COMMIT EXTENSION [INTERPRETER] sets files to the new files of a language, known by their name
# or their first line.
added() {
  local all file
  all=$(changed A "$1" .)
  files=()
  while read -r file; do
    [ -f "$file" ] || continue
    if [[ $file == *.$2 ]] || { [ $# = 3 ] && grep -qE "^#!.*\b$3\b" < <(head -n 1 "$file"); }; then files+=("$file"); fi
  done <<<"$all"
}

lint_go() {
  local mod dir touched released
  released=$(cat "$(printf '%s\n' test/e2e/testdata/releases/*/commit | sort -V | tail -n 1)")
  # make promql lints test/promql, whose dependencies are all of the product and several clouds' SDKs.
  for mod in $(git ls-files '*/go.mod' ':!test/promql'); do
    dir=$(dirname "$mod")
    touched=$(changed d "$released" "$dir/*.go")
    # Loading the dependencies of a module can take minutes, and what the last release had was linted then.
    [ -n "$touched" ] || continue
    echo "lint $dir"
    (cd "$dir" && "$top/bin/golangci-lint" run --config "$top/.golangci.yml" --new-from-rev $release_0_2)
  done
}

lint_shell() {
  added $release_0_2 sh '(ba)?sh'
  echo "shellcheck ${files[*]}"
  shellcheck --external-sources "${files[@]}"
}

lint_python() {
  local file tools=bin/lint-python
  added $release_0_3 py 'python3?'
  echo "ruff and mypy: ${files[*]:-no new Python}"
  [ ${#files[@]} -gt 0 ] || return 0
  [ -x $tools/bin/pip ] || python3 -m venv $tools
  $tools/bin/pip install --quiet --no-compile --disable-pip-version-check -r tools/lint/python/requirements.txt
  $tools/bin/ruff check --config tools/lint/python/ruff.toml "${files[@]}"
  $tools/bin/ruff format --config tools/lint/python/ruff.toml --diff "${files[@]}"
  # One at a time, since scripts in different folders may have the same name.
  for file in "${files[@]}"; do
    [[ /$file =~ /(test|cluster-test)/|/(test_[^/]*|[^/]*_test|conftest)\.py$ ]] || $tools/bin/mypy --config-file tools/lint/python/mypy.ini "$file"
  done
}

# A file that needs a library gets the same check from test/engines, which installs the library.
lint_java() {
  local file root package classes=bin/lint-java
  added $release_0_3 java
  echo "javac -Xlint: ${files[*]:-no new Java}"
  for file in "${files[@]}"; do
    ! grep -qE '^import (org|com|liquibase)\.' "$file" || continue
    root=$(dirname "$file") package=$(sed -n 's/^package \(.*\);.*/\1/p' "$file")
    rm -rf $classes
    # The first pass compiles the files that this one uses, which may be older.
    javac -nowarn -encoding UTF-8 -sourcepath "${root%/"${package//.//}"}" -d $classes "$file"
    javac -Xlint:all -Werror -encoding UTF-8 -cp $classes -d $classes "$file"
  done
}

lint_go
lint_shell
lint_python
lint_java

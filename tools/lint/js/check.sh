#!/usr/bin/env bash
# Checks the types (JSDoc) and the style of the web page's scripts. Needs Node.js 26.
# A file that begins with @ts-nocheck has no annotations yet.
set -euo pipefail
cd "$(dirname "$0")/../../.."
modules=$(tools/pinned npm eslint@10.17.0 @eslint/js@10.0.1 globals@17.16.0 typescript@7.1.2)/node_modules
"$modules/.bin/tsc" -p tools/lint/js
NODE_PATH=$modules "$modules/.bin/eslint" --config tools/lint/js/eslint.config.cjs fe/page/ui

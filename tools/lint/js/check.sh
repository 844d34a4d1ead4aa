#!/usr/bin/env bash
# Checks the types (JSDoc) and the style of the web page's scripts. Needs Debian's
# node-typescript and eslint. A file that begins with @ts-nocheck has no annotations yet.
set -euo pipefail
cd "$(dirname "$0")/../../.."
# A Node.js that is not Debian's does not look where Debian's modules are.
export NODE_PATH=/usr/share/nodejs${NODE_PATH:+:$NODE_PATH}
tsc -p tools/lint/js
eslint --no-eslintrc -c tools/lint/js/eslintrc.json fe/page/ui

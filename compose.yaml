# A cluster to try out, built from this clone: docker compose up --build
# To keep a cluster, follow docs/compose.md.
name: dorisgo-trial

services:
  fe1: {extends: {file: examples/compose.yaml, service: fe1}, build: {context: ., args: [GO_IMAGE]}}
  fe2: {extends: {file: examples/compose.yaml, service: fe2}, pull_policy: never}
  fe3: {extends: {file: examples/compose.yaml, service: fe3}, pull_policy: never}
  be1: {extends: {file: examples/compose.yaml, service: be1}, pull_policy: never}
  be2: {extends: {file: examples/compose.yaml, service: be2}, pull_policy: never}
  be3: {extends: {file: examples/compose.yaml, service: be3}, pull_policy: never}

volumes: {token: , fe1: , fe2: , fe3: , be1: , be2: , be3: }

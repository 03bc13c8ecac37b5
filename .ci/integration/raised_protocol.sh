#!/usr/bin/env bash
# raised_protocol.sh BINARY builds a coordinator with the next protocol, and checks that it gives the answers of one node
# with workers that run BINARY. It changes no file of the tree.
set -euo pipefail
workers=$(realpath "$1")
cd -P "$(dirname "$0")/../.."
scratch=$(mktemp -d)
trap 'rm -rf "$scratch"' EXIT

file=cluster/node/worker/protocol.go
sed -E 's/^const Protocol = [0-9]+$/& + 1/' "$file" >"$scratch/protocol.go"
if cmp -s "$file" "$scratch/protocol.go"; then
  echo "$file does not declare the protocol" >&2
  exit 1
fi
printf '{"Replace": {"%s": "%s"}}' "$PWD/$file" "$scratch/protocol.go" >"$scratch/overlay.json"
go test -overlay "$scratch/overlay.json" ./cmd/winnow -v -run TestOlderWorkers -workers "$workers" |
  grep -Ev '^ *(=== |--- PASS)'

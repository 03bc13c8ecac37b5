#!/usr/bin/env bash
# Builds the first program of docs/go.md in a module outside the checkout, without cgo, and runs it on a folder of gz files.
# The module gets winnow from a git repository with the files of this tree. Other modules come from the caller's module cache where it has them.
set -euo pipefail
cd "$(dirname "$0")/../.."
folder=$(mktemp -d)
trap 'chmod -R u+w "$folder"; rm -rf "$folder"' EXIT
mkdir "$folder/winnow" "$folder/program"
git ls-files -z --cached --others --exclude-standard | tar --null --ignore-failed-read -T - -cf - | tar -xf - -C "$folder/winnow"
git -C "$folder/winnow" init -q
git -C "$folder/winnow" add --all
git -C "$folder/winnow" -c user.name=test -c user.email=test@example.com commit -qm test
git -C "$folder/winnow" tag v0.0.1 # A fixed version keeps Go's build cache valid for unchanged packages.

awk '/^```go$/ { inside = 1; next } inside && /^```/ { exit } inside' docs/go.md >"$folder/program/main.go"
cp -R cluster/engine/testdata/logs "$folder/program"
cd "$folder/program"
lines=$(wc -l <main.go)
[ "$lines" -lt 30 ] || { echo "the program has $lines lines, want under 30"; exit 1; }

GOPROXY="file://$(go env GOMODCACHE)/cache/download,$(go env GOPROXY)"
export GOPROXY GOMODCACHE="$folder/modules" GONOPROXY=github.com/winnowdb GONOSUMDB=github.com/winnowdb CGO_ENABLED=0 \
  GIT_CONFIG_COUNT=1 GIT_CONFIG_KEY_0="url.file://$folder/winnow.insteadOf" GIT_CONFIG_VALUE_0=https://github.com/winnowdb/winnow
go mod init example
go mod tidy 2>"$folder/log" || { cat "$folder/log"; exit 1; }
# As a dependency, winnow shares no build cache with the checkout. Unoptimized, it compiles faster.
GOGC=400 go build -trimpath -gcflags='github.com/winnowdb/...=-N -l -dwarf=false' -ldflags='-s -w' -o program .
result=$(./program)
[ "$result" = $'/cart 2\n/pay 1' ] || { echo "the program printed: $result"; exit 1; }
echo "the program has $lines lines"

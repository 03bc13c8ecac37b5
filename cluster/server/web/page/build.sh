#!/bin/bash
# Builds the page into ../built, which the binary embeds: build.sh. With the word check it builds beside it instead, checks the
# sources, and fails if the two differ. Needs Node and npm; the packages go to a folder of their own, not into the tree.
set -euo pipefail
cd "$(dirname "$0")"
most=250000 # bytes of the bundle, compressed
work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT
cp -R .npmrc package.json package-lock.json tsconfig.json biome.json src "$work"
out=$PWD/../built
[ "${1:-}" = check ] && out=$work/built
plan=$PWD/../../../../cluster/statement/profile/built
[ "${1:-}" = check ] && plan=$work/plan
here=$PWD
cd "$work"
npm ci --no-audit --no-fund --silent
if [ "${1:-}" = check ]; then
  npx tsc
  npx biome ci src
fi
mkdir -p "$out" "$plan"
bundle() { # SOURCE OUT
  npx esbuild "$1" --bundle --minify --format=iife --target=es2022 --jsx=automatic --jsx-import-source=preact --log-level=warning --outfile="$2"
}
bundle src/main.tsx "$out/app.js"
bundle src/app.css "$out/app.css"
bundle src/profile.tsx "$plan/profile.js"
bundle src/style.css "$plan/profile.css"
for p in node_modules/{preact,uplot,codemirror,crelt,style-mod,w3c-keyname,@codemirror/*,@lezer/*,@marijn/*}; do
  printf '%s\n\n' "${p#node_modules/}"
  cat "$p"/LICENSE*
  echo
done >"$out/licenses.txt"
gzip -fn9 "$out"/{app.js,app.css,licenses.txt}
size=$(cat "$out"/app.* | wc -c)
echo "$size bytes compressed, at most $most"
[ "$size" -le "$most" ]
if [ "${1:-}" = check ]; then
  cp -R "$here/../built" committed
  gzip -d "$out"/*.gz committed/*.gz # versions of gzip may differ in their bytes
  if ! diff -rq "$out" committed || ! diff -rq "$plan" "$here/../../../../cluster/statement/profile/built"; then
    echo "the built web UI does not match its sources: run page/build.sh"
    exit 1
  fi
fi

#!/usr/bin/env bash
# Prints the arm64 instructions that the text kernels execute for a byte, with NEON and portable. These are not times.
# qemu-aarch64 logs each instruction with its function. Two runs that differ only in their number of rounds are
# subtracted, and Go's runtime is left out, since its background work varies.
set -euo pipefail
cd "$(dirname "$0")/../.."
scratch=$(mktemp -d)
trap 'rm -r "$scratch"' EXIT
bytes=16384 # of a round of BenchmarkInstructions
rounds=10
step=-singlestep
[[ $(qemu-aarch64 -h) != *one-insn-per-tb* ]] || step=-one-insn-per-tb

# count BINARY KERNEL ROUNDS
count() {
  qemu-aarch64 $step -d exec,nochain "$scratch/$1" \
    -test.run '^$' -test.bench "Instructions/^$2\$" -test.benchtime "$3x" 2>&1 >/dev/null |
    LC_ALL=C grep -cE 'exec/text|unicode/utf8|bytealg| bytes\.|indexbyte|memequal'
}

GOARCH=arm64 go test -c -o "$scratch/neon" ./exec/textscan
GOARCH=arm64 go test -c -o "$scratch/portable" -tags purego ./exec/textscan
printf '%-12s%10s%10s\n' kernel neon portable
for kernel in json literal literals utf8_ascii utf8_mixed; do
  printf '%-12s' $kernel
  for binary in neon portable; do
    few=$(count $binary $kernel 1)
    many=$(count $binary $kernel $((1 + rounds)))
    awk "BEGIN { printf \"%10.2f\", ($many - $few) / $rounds / $bytes }"
  done
  echo
done

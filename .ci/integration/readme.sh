#!/usr/bin/env bash
# Runs the commands in the first code block of README.md as a newcomer would: in a fresh copy of the tree, with an empty home folder.
# Each must succeed and leave no file in the tree. Go's caches and settings are those of the caller.
set -euo pipefail
cd "$(dirname "$0")/../.."
folder=$(mktemp -d)
trap 'chmod -R u+w "$folder"; rm -rf "$folder"' EXIT
mkdir "$folder/home"
git clone -q --shared --no-checkout . "$folder/winnow"
git ls-files -z --cached --others --exclude-standard | tar --null --ignore-failed-read -T - -cf - | tar -xf - -C "$folder/winnow"
settings=(HOME="$folder/home")
for name in GOCACHE GOMODCACHE GOPROXY GONOSUMDB GOSUMDB GOFLAGS GOTOOLCHAIN; do settings+=("$name=$(go env $name)"); done
cd "$folder/winnow"
git add --all

mapfile -t commands < <(awk '/^```/ { if (inside) exit; inside = 1; next } inside && NF' README.md)
[ ${#commands[@]} -ge 2 ] || { echo "the first code block of README.md has ${#commands[@]} commands, want 2"; exit 1; }
failed=0
for command in "${commands[@]}"; do
  start=$SECONDS status=0
  env -u XDG_CACHE_HOME -u XDG_CONFIG_HOME -u XDG_STATE_HOME "${settings[@]}" bash -c "$command" >"$folder/output" 2>&1 </dev/null || status=$?
  if [ $status != 0 ]; then
    failed=1
    sed '/^ok \|^? /d' "$folder/output"
  fi
  echo "$command: exit $status after $((SECONDS - start)) s"
done
left=$(git ls-files --modified --others --exclude-standard)
[ -z "$left" ] || { printf 'the commands changed or left files:\n%s\n' "$left"; exit 1; }
exit $failed

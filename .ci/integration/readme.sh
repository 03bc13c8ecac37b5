#!/usr/bin/env bash
# Runs the commands in the first code block of README.md as a newcomer would: in a fresh copy of the tree, with an empty home folder.
# Each must succeed and leave no file in the tree. Go's caches and settings are those of the caller.
# root runs them as the account nobody, because no file is closed to root.
# The tests must not depend on the machine, so the zone is not UTC, the paths have spaces, and $TMPDIR is a long link
# whose name is not ASCII.
set -euo pipefail
cd "$(dirname "$0")/../.."
folder=$(mktemp -d -p /tmp) # $TMPDIR can be closed to others
cache=$(go env GOCACHE) as_newcomer=()
clean_up() {
  [ ${#as_newcomer[@]} = 0 ] || chown -R 0:0 "$cache"
  chmod -R u+w "$folder"
  rm -rf "$folder"
}
trap clean_up EXIT
tree="$folder/my projects/winnow" temporary="$folder/a long link to the temporary files of a café"
mkdir "$folder/home" "$folder/temporary files"
ln -s "temporary files" "$temporary"
git clone -q --shared --no-checkout . "$tree"
git ls-files -z --cached --others --exclude-standard | tar --null --ignore-failed-read -T - -cf - | tar -xf - -C "$tree"
settings=(HOME="$folder/home" TMPDIR="$temporary" TZ=Asia/Kolkata)
for name in GOCACHE GOMODCACHE GOPROXY GONOSUMDB GOSUMDB GOFLAGS GOTOOLCHAIN; do settings+=("$name=$(go env $name)"); done
cd "$tree"
git add --all

# The account borrows Go's caches, which saves compiling everything twice. Mounts lead it past root's closed home folder.
if [ "$(id -u)" = 0 ]; then
  go list -deps -test ./... >/dev/null # downloads the modules
  mounts=
  for lent in GOCACHE="$cache" GOMODCACHE="$(go env GOMODCACHE)" ${WINNOW_EXTERNAL_DATA:+WINNOW_EXTERNAL_DATA="$WINNOW_EXTERNAL_DATA"}; do
    name=${lent%%=*}
    mkdir "$folder/$name"
    mounts+=$(printf 'mount --rbind %q %q;' "${lent#*=}" "$folder/$name")
    settings+=("$name=$folder/$name")
  done
  as_newcomer=(unshare --mount bash -ec "$mounts"'exec setpriv --reuid 65534 --regid 65534 --clear-groups "$@"' -)
  settings+=(USER=nobody LOGNAME=nobody)
  chown -R 65534:65534 "$folder" "$cache"
fi
account=$("${as_newcomer[@]}" id -u)

mapfile -t commands < <(awk '/^```/ { if (inside) exit; inside = 1; next } inside && NF' README.md)
[ ${#commands[@]} -ge 2 ] || { echo "the first code block of README.md has ${#commands[@]} commands, want 2"; exit 1; }
failed=0
for command in "${commands[@]}"; do
  start=$SECONDS status=0
  "${as_newcomer[@]}" env -u XDG_CACHE_HOME -u XDG_CONFIG_HOME -u XDG_STATE_HOME "${settings[@]}" \
    bash -c "$command" >"$folder/output" 2>&1 </dev/null || status=$?
  if [ $status != 0 ]; then
    failed=1
    sed '/^ok \|^? /d' "$folder/output"
  fi
  echo "$command: exit $status after $((SECONDS - start)) s, as user $account"
done
chown -R "$(id -u)" .
left=$(git ls-files --modified --others --exclude-standard)
[ -z "$left" ] || { printf 'the commands changed or left files:\n%s\n' "$left"; exit 1; }
[ $failed = 0 ]

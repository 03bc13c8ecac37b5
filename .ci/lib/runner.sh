# Selects checks, runs them and reports on them. .ci/run sources this file.
# shellcheck shell=bash

names=() selected=()
declare -A stage_of needs_of command_of text_of

# stage NAME puts the checks that follow into a stage.
stage() { current_stage=$1; }

# check NAME NEEDS COMMAND TEXT declares a check.
check() {
  names+=("$1")
  stage_of[$1]=$current_stage needs_of[$1]=$2 command_of[$1]=$3 text_of[$1]=$4
}

# list_checks NAME… prints all checks, and marks the named ones as running on demand.
list_checks() {
  local name mark
  for name in "${names[@]}"; do
    mark=
    if [[ " $* " == *" $name "* ]]; then mark=' [on demand]'; fi
    printf '%-22s %-11s %s\n' "$name" "${stage_of[$name]}" "${text_of[$name]}$mark"
  done
}

select_checks() {
  local name
  for name; do
    if [[ -z $name || -z ${stage_of[$name]:-} ]]; then
      echo ".ci/run: cannot run '$name': there is no such check. .ci/run --list prints the names." >&2
      exit 2
    fi
  done
  for name in "${names[@]}"; do
    if [[ " $* " == *" $name "* ]]; then selected+=("$name"); fi
  done
}

deselect_checks() {
  local name kept=()
  for name in "${selected[@]}"; do
    if [[ " $* " != *" $name "* ]]; then kept+=("$name"); fi
  done
  selected=("${kept[@]}")
}

select_stages() {
  local name
  for name; do
    if [[ " ${stage_of[*]} " != *" $name "* ]]; then
      echo ".ci/run: there is no stage '$name'. .ci/run --list prints the stage of each check." >&2
      exit 2
    fi
  done
  for name in "${names[@]}"; do
    if [[ " $* " == *" ${stage_of[$name]} "* ]]; then selected+=("$name"); fi
  done
}

# begin_run makes the run's temporary folder and sets the environment of all checks.
begin_run() {
  work=$(mktemp -d)
  trap end_run EXIT
  mkdir "$work/results" "$work/ready"
  winnow=$work/winnow
  [ -z "${WINNOW_BINARY:-}" ] || winnow=$(cd "$OLDPWD" && realpath -e "$WINNOW_BINARY")
  export work winnow PATH=$PATH:/usr/sbin:/sbin PYTHONDONTWRITEBYTECODE=1
  if [ -z "${WINNOW_EXTERNAL_DATA:-}" ] && [ -d ../shared ]; then export WINNOW_EXTERNAL_DATA=$PWD/../shared; fi

  # No check may ask a cloud's metadata service, or log in with the caller's variables. Google's library has no switch,
  # so it gets a closed port. Azure's chain is cut down to the variables, which are unset.
  unset "${!AZURE_@}" "${!GOOGLE_@}" STORAGE_EMULATOR_HOST
  export AWS_EC2_METADATA_DISABLED=true GCE_METADATA_HOST=127.0.0.1:1 AZURE_TOKEN_CREDENTIALS=EnvironmentCredential

  # With one set of flags, everything that compiles shares Go's build cache, also between clones. .ci/package has the same set.
  export CGO_ENABLED=0 GOFLAGS='-trimpath -buildvcs=false -gcflags=all=-dwarf=false -vet=off -tags=grpcnotrace'
  # No JVM runs long enough to repay the optimizing compiler or a concurrent garbage collector.
  export JAVA_TOOL_OPTIONS="${JAVA_TOOL_OPTIONS:-} -XX:TieredStopAtLevel=1 -XX:ReservedCodeCacheSize=240m -XX:+UseSerialGC"

  # Each check gets an empty $XDG_CACHE_HOME, so that winnow's caches start empty. The caches of the tools stay where they are.
  local caches=${XDG_CACHE_HOME:-$HOME/.cache}
  GOCACHE=$(go env GOCACHE)
  export GOCACHE PIP_CACHE_DIR=${PIP_CACHE_DIR:-$caches/pip} STATICCHECK_CACHE=${STATICCHECK_CACHE:-$caches/staticcheck}
  export WINNOW_BENCH_CACHE=${WINNOW_BENCH_CACHE:-$caches/winnow-bench}
  unset WINNOW_CACHE WINNOW_CACHE_DIR WINNOW_CACHE_BYTES WINNOW_REAL_NAME
}

# end_run stops what an interrupted run has left running, and deletes its folder.
end_run() {
  local file
  touch "$work/ended"
  for file in "$work"/*.pid; do
    [ ! -e "$file" ] || kill "$(cat "$file")" 2>/dev/null || true
  done
  wait
  chmod -R u+w "$work"
  rm -rf "$work"
}

# execute NAME COMMAND [PREFIX…] runs a command with the functions of lib/commands.sh, and returns its exit status.
# $work/NAME.log gets its output and $work/NAME.time its wall and CPU seconds.
execute() {
  local job=$work/$1 status=0
  [ ! -e "$work/ended" ] || exit 1
  mkdir -p "$job/cache" "$job/scratch"
  XDG_CACHE_HOME=$job/cache scratch=$job/scratch "${@:3}" python3 .ci/lib/supervise.py "$job.time" \
    bash -euo pipefail -c ". .ci/lib/commands.sh; $2" >"$job.log" 2>&1 </dev/null &
  echo $! >"$job.pid"
  wait $! || status=$?
  rm -f "$job.pid"
  chmod -R u+w "$job"
  rm -rf "$job"
  return $status
}

# prepare NEED… builds or installs each in turn. A need that fails makes the checks fail that have it.
prepare() {
  local need
  for need; do
    if execute "need-$need" "need ${need/:/ }"; then
      touch "$work/ready/$need"
      echo "-- $need  [$(cat "$work/need-$need.time")]"
    else
      printf -- '-- FAILED to prepare %s\n%s\n' "$need" "$(cat "$work/need-$need.log")"
    fi
  done
}

# prepare_needs prepares what the selected checks need before any of them starts, so that no two installers write to one folder.
prepare_needs() {
  local name need go=() python=() system=() servers=()
  while read -r need; do
    case $need in
      '') ;;
      build:* | commit:* | tool:* | server:s3 | server:gcs | bench:generator) go+=("$need") ;;
      venv:* | bench:tpc) python+=("$need") ;;
      program:* | module:*) system+=("$need") ;;
      *) servers+=("$need") ;;
    esac
  done < <(for name in "${selected[@]}"; do tr ' ' '\n' <<<"${needs_of[$name]}"; done | sort -u)
  printf '== building and installing\n'
  prepare "${go[@]}" &
  prepare "${python[@]}" &
  prepare "${system[@]}" "${servers[@]}"
  wait
}

# run_check NAME [PREFIX…] runs a check and prints its last lines, or all of them if it failed.
run_check() {
  local name=$1 need status=0
  for need in ${needs_of[$name]}; do
    if [ ! -e "$work/ready/$need" ]; then
      echo "-- FAILED: $name could not run without $need"
      return
    fi
  done
  execute "$name" "${command_of[$name]}" "${@:2}" || status=$?
  case $status in
    0)
      echo passed >"$work/results/$name"
      printf -- '-- %s  [%s]\n%s\n' "$name" "$(cat "$work/$name.time")" "$(last_lines "$name" 3 200)"
      ;;
    77)
      echo skipped >"$work/results/$name"
      echo "-- $name was left out"
      ;;
    *) printf -- '-- FAILED: %s  [exit %d, %s]\n%s\n' "$name" $status "$(cat "$work/$name.time")" "$(cat "$work/$name.log")" ;;
  esac
}

# run_stage STAGE N [PREFIX…] runs the selected checks of a stage in their order, N at a time. All run even if one fails.
run_stage() {
  local name checks=() workers=() i
  for name in "${selected[@]}"; do
    if [ "${stage_of[$name]}" = "$1" ]; then checks+=("$name"); fi
  done
  [ ${#checks[@]} -gt 0 ] || return 0
  printf '\n== %s: %d checks, %d at a time  [%d s]\n' "$1" ${#checks[@]} "$2" $SECONDS
  for ((i = 0; i < $2; i++)); do
    for name in "${checks[@]}"; do
      if mkdir "$work/$name.claimed" 2>/dev/null; then run_check "$name" "${@:3}" || true; fi
    done &
    workers+=($!)
  done
  wait "${workers[@]}"
}

# last_lines NAME N WIDTH prints the last N lines of a check's output, indented and cut to WIDTH characters.
last_lines() { [ ! -e "$work/$1.log" ] || tail -n "$2" "$work/$1.log" | cut -c1-"$3" | sed 's/^/     /'; }

# summarize lists the checks that were left out or failed, and fails if one has. A check without a result has failed.
# It repeats the end of each failed check's output, because some CI services show only the end of a log.
summarize() {
  local name passed=0 failed=0 skipped=0
  printf '\n== done  [%d s]\n' $SECONDS
  for name in "${selected[@]}"; do
    case $(cat "$work/results/$name" 2>/dev/null) in
      passed) passed=$((passed + 1)) ;;
      skipped) skipped=$((skipped + 1)) && echo "left out: $name: $(tail -n 1 "$work/$name.log")" ;;
      *) failed=$((failed + 1)) && echo "failed: $name" && last_lines "$name" 12 400 ;;
    esac
  done
  echo "$passed passed, $failed failed, $skipped skipped"
  [ $failed = 0 ]
}

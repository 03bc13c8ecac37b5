#!/usr/bin/env bash
# Tests the basics of a binary on any platform: a query by path, standard input, partitions, concurrent writers and a backup.
#   smoke.sh [EMULATOR] WINNOW     WINNOW is an absolute path. The script also works with the bash 3.2 of macOS.
set -euo pipefail
binary=("$@")
folder=$(mktemp -d)
trap 'rm -rf "$folder"' EXIT
cd "$folder"
export WINNOW_WAREHOUSE=$folder/warehouse WINNOW_CACHE_DIR=$folder/cache

winnow() { "${binary[@]}" "$@"; }
expect() { # expect VALUE SQL
  local got
  got=$(winnow sql -q --format csv -e "$2" | tail -n 1)
  [ "$got" = "$1" ] || { echo "$2: got '$got', want '$1'"; exit 1; }
}

winnow version
mkdir -p logs/day=2024-05-01 logs/day=2024-05-02
printf 'url,status\n/,200\n/cart,500\n' >logs/day=2024-05-01/a.csv
printf 'url,status\n/,200\n/cart,500\n/pay,500\n' | gzip >logs/day=2024-05-02/a.csv.gz
expect 3 "select count(*) from 'logs' where status = 500"
expect 2 "select count(*) from 'logs' where status = 500 and day = '2024-05-02'"
printf 'n,name\n1,a\n2,b\n' | expect 3 'select sum(n) from stdin'

winnow sql -q -e 'create table hits (n int) partitioned by (writer string) stored as parquet'
writers=()
for writer in a b; do
  for n in 1 2 3 4 5; do echo "insert into hits partition (writer = '$writer') values ($n);"; done | winnow sql -q &
  writers+=($!)
done
for pid in "${writers[@]}"; do wait "$pid"; done
expect 10,30 'select count(*), sum(n) from hits'
winnow sql -q -e "insert overwrite table hits partition (writer = 'a') values (100); alter table hits rename to visits"
expect 6,115 'select count(*), sum(n) from visits'

winnow backup "$folder/backup"
export WINNOW_WAREHOUSE=$folder/restored
winnow restore "$folder/backup"
expect 6,115 'select count(*), sum(n) from visits'
echo 'the smoke test passed'

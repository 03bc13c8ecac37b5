#!/usr/bin/env bash
# Tests against a real S3 server, HDFS and Flight SQL clients.
# usage: real_servers.sh WINNOW WORKDIR, after .ci/bench/small.py has generated its data in WORKDIR
set -euo pipefail
cd "$(dirname "$0")/../.."
winnow=$1 work=$2
real=.ci/servers
export WINNOW_REAL=1 WINNOW_REAL_NAME=stores-$$
server=
finish() {
  [ -z "$server" ] || kill "$server" 2>/dev/null || true
  "$real/s3faults.py" stop >/dev/null 2>&1 || true
  "$real/s3.sh" stop >/dev/null 2>&1 || true
  "$real/hdfs.sh" stop >/dev/null 2>&1 || true
}
trap finish EXIT
eval "$("$real/s3.sh" start)"
eval "$("$real/s3faults.py" start "$WINNOW_S3_ENDPOINT")"
export WINNOW_S3_FAULTS
hdfs=$("$real/hdfs.sh" start || "$real/hdfs.sh" start) # a busy machine can take longer than it waits
eval "$hdfs"
eval "$("$real/py.sh" install)"

echo "-- stores against their contract, with faults"
go test -count=1 ./connectors/stores/s3/... ./connectors/stores/hdfs/...

echo "-- the same result from a folder, S3 and HDFS"
python3 .ci/integration/stores.py "$winnow" "$work"

echo "-- a file that Hadoop's client holds open"
python3 .ci/integration/hdfs_open_file.py "$winnow"

echo "-- ADBC over Flight SQL"
"$winnow" serve --warehouse "$work/flight-warehouse" --flight 127.0.0.1:0 --http 127.0.0.1:0 --gossip 127.0.0.1:0 --rpc 127.0.0.1:0 \
  --ready-file "$work/flight.json" 2>"$work/flight.log" &
server=$!
until [ -f "$work/flight.json" ]; do
  kill -0 "$server" || { cat "$work/flight.log"; exit 1; }
  sleep 0.1
done
flight=$(python3 -c 'import json,sys; print(json.load(open(sys.argv[1]))["flight"])' "$work/flight.json")
"$WINNOW_REAL_PY" "$real/flight_adbc.py" "grpc://$flight" "select 1 as one, 'x' as x where 1 = ?" 1
WINNOW_USER=u WINNOW_PASSWORD=p "$WINNOW_REAL_PY" "$real/flight_adbc.py" "grpc://$flight" "select current_user()"

echo "-- the raw Flight calls of pyarrow"
"$WINNOW_REAL_PY" .ci/integration/flight_raw.py "grpc://$flight"

echo "-- a spreadsheet in winnow, openpyxl and LibreOffice"
"$WINNOW_REAL_PY" .ci/integration/xlsx.py "$winnow" "$work"

echo "-- JDBC over Flight SQL"
jdbc="jdbc:arrow-flight-sql://$flight/?useEncryption=false"
"$real/flight_jdbc.sh" "$jdbc" "select 1 as one, 'x' as x"
"$real/flight_jdbc.sh" "$jdbc&user=u&password=p" "select 1 as one, 'x' as x where 1 = ?" 1

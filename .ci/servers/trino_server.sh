#!/usr/bin/env bash
# Trino 476 with the Hive connector, on loopback: a newer version of what presto.sh starts, with the same verbs and variables.
#   eval "$(trino_server.sh start)"  catalog hive = file metastore in the run folder (emptied at start), tables anywhere on file:// or S3
#   WINNOW_METASTORE_URI=thrift://127.0.0.1:P trino_server.sh start    catalog hive = that Thrift metastore
#   trino_server.sh sql 'select …'   runs statements through the command-line client, CSV out
# AWS_ENDPOINT_URL_S3 set at start makes s3:// paths go there. It needs Java 25 and Maven.
. "$(dirname "$0")/lib.sh"
version=476
run=$(run_dir trino)
home="$REAL_CACHE/trino-server-$version"
jars=$HOME/.m2/repository/io/trino

if [ "${1:-}" = sql ]; then
  exec java -Xmx256m --enable-native-access=ALL-UNNAMED -jar "$jars/trino-cli/$version/trino-cli-$version-executable.jar" --server "$(cat "$run/url")" \
    --catalog hive --schema default --output-format "${WINNOW_PRESTO_FORMAT:-CSV_UNQUOTED}" --execute "$2" 2> >(grep -vE 'WARNING|jline|SLF4J' >&2)
fi
shared_verb "$run" "${1:-}"

if [ ! -f "$home/.done" ]; then
  say "getting Trino $version (once, 0.8 GB)"
  for artifact in "trino-server:$version:tar.gz" "trino-cli:$version:jar:executable"; do
    (cd "$REAL_CACHE" && mvn -q -B dependency:get -Dtransitive=false "-Dartifact=io.trino:$artifact") >&2
  done
  tar xzf "$jars/trino-server/$version/trino-server-$version.tar.gz" -C "$REAL_CACHE" # whole: its jars are hard links to each other
  find "$home/plugin" -mindepth 1 -maxdepth 1 ! -name hive -exec rm -rf {} +
  touch "$home/.done"
fi
[ "$1" = install ] && exit 0

rm -rf "${run:?}/data" "${run:?}/etc"
mkdir -p "$run/data/metastore" "$run/etc/catalog"
port=$(free_port)
cat >"$run/etc/config.properties" <<CONFIG
coordinator=true
node-scheduler.include-coordinator=true
http-server.http.port=$port
discovery.uri=http://127.0.0.1:$port
query.max-memory=600MB
query.max-memory-per-node=600MB
memory.heap-headroom-per-node=300MB
task.max-worker-threads=4
CONFIG
{
  echo connector.name=hive
  echo fs.hadoop.enabled=true # reads file:// paths
  if [ -n "${WINNOW_METASTORE_URI:-}" ]; then
    echo "hive.metastore.uri=$WINNOW_METASTORE_URI"
  else
    echo hive.metastore=file
    echo "hive.metastore.catalog.dir=file://$run/data/metastore"
  fi
  echo hive.non-managed-table-writes-enabled=true
  echo hive.storage-format=TEXTFILE
  echo hive.recursive-directories=true
  echo hive.hive-views.enabled=true
  if [ -n "${AWS_ENDPOINT_URL_S3:-}" ]; then
    echo fs.native-s3.enabled=true
    echo "s3.endpoint=$AWS_ENDPOINT_URL_S3"
    echo "s3.region=${AWS_REGION:-us-east-1}"
    echo s3.path-style-access=true
    echo "s3.aws-access-key=$AWS_ACCESS_KEY_ID"
    echo "s3.aws-secret-key=$AWS_SECRET_ACCESS_KEY"
  fi
} >"$run/etc/catalog/hive.properties"
echo io.trino=WARN >"$run/etc/log.properties"
launch "$run" java -Xmx1400m -XX:-UseSerialGC -XX:+UseG1GC -XX:ReservedCodeCacheSize=256m -Djdk.attach.allowAttachSelf=true -Djava.net.preferIPv4Stack=true \
  --add-modules=jdk.incubator.vector --enable-native-access=ALL-UNNAMED --sun-misc-unsafe-memory-access=allow --add-opens=java.base/java.nio=ALL-UNNAMED \
  -Dnode.environment=test -Dnode.id=n1 -Dnode.internal-address=127.0.0.1 -Dnode.bind-ip=127.0.0.1 -Dnode.data-dir="$run/data" \
  -Dlog.levels-file="$run/etc/log.properties" -Dconfig="$run/etc/config.properties" -Dcatalog.config-dir="$run/etc/catalog" -Dplugin.dir="$home/plugin" \
  -cp "$home/lib/*" io.trino.server.TrinoServer
echo "http://127.0.0.1:$port" >"$run/url"
ready() { python3 -c 'import sys, json, urllib.request as u; sys.exit(json.load(u.urlopen(sys.argv[1] + "/v1/info", timeout=2))["starting"])' "http://127.0.0.1:$port"; }
wait_for "$run" 300 ready
echo "export WINNOW_PRESTO=http://127.0.0.1:$port" | tee "$run/env"

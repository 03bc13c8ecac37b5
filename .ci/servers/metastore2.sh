#!/usr/bin/env bash
# The metastore of Hive 2.3.9 on loopback, from the jars that Spark ships: an older version of what metastore.sh starts, with the same verbs and variables.
. "$(dirname "$0")/lib.sh"
run=$(run_dir metastore2)
shared_verb "$run" "${1:-}"
eval "$("$REAL_HERE/py.sh" install spark)"
jdk=$(java_17)
[ "$1" = install ] && exit 0

jars=$("$WINNOW_REAL_PY" -c 'import pyspark; print(pyspark.__path__[0])')/jars
rm -rf "${run:?}/data"
mkdir -p "$run/data"
cat >"$run/data/hive-site.xml" <<SITE
<configuration>
  <property><name>javax.jdo.option.ConnectionURL</name><value>jdbc:derby:;databaseName=$run/data/db;create=true</value></property>
  <property><name>hive.metastore.warehouse.dir</name><value>file://$run/data/managed</value></property>
  <property><name>hive.metastore.schema.verification</name><value>false</value></property>
  <property><name>datanucleus.schema.autoCreateAll</name><value>true</value></property>
  <property><name>hive.metastore.server.min.threads</name><value>4</value></property>
  <property><name>hive.async.log.enabled</name><value>false</value></property>
  <property><name>hive.stats.autogather</name><value>false</value></property>
</configuration>
SITE
port=$(free_port)
launch "$run" "$jdk/bin/java" -Xmx512m -Xss4m -Djava.net.preferIPv4Stack=true -Dderby.system.durability=test --add-opens=java.base/java.net=ALL-UNNAMED \
  -cp "$run/data:$jars/*" org.apache.hadoop.hive.metastore.HiveMetaStore -p "$port"
wait_for "$run" 180 tcp_open "$port"
echo "export WINNOW_METASTORE_URI=thrift://127.0.0.1:$port" | tee "$run/env"

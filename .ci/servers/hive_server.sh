#!/usr/bin/env bash
# HiveServer2 of Hive 4.0.1 on loopback, with Tez in its own process.
#   eval "$(hive_server.sh start)"    WINNOW_HIVE2=hive2://127.0.0.1:P/default, with an empty metastore of its own
#   WINNOW_METASTORE_URI=thrift://127.0.0.1:P hive_server.sh start    with that metastore, which must be of Hive 4
. "$(dirname "$0")/lib.sh"
run=$(run_dir hive)
shared_verb "$run" "${1:-}"
jars=$(mvn_lib hive-server "$REAL_HERE/hive-server-pom.xml")/lib
metastore=$(mvn_lib metastore "$REAL_HERE/metastore-pom.xml")/lib
jdk=$(java_17)
[ "$1" = install ] && exit 0

rm -rf "${run:?}/data"
mkdir -p "$run/data/conf"
port=$(free_port)
{
  echo '<configuration>'
  while read -r name value; do echo "<property><name>$name</name><value>$value</value></property>"; done <<SETTINGS
hive.metastore.uris ${WINNOW_METASTORE_URI:-}
hive.metastore.schema.verification false
hive.metastore.warehouse.dir $run/data/managed
datanucleus.schema.autoCreateAll true
javax.jdo.option.ConnectionURL jdbc:derby:;databaseName=$run/data/db;create=true
hive.server2.thrift.bind.host 127.0.0.1
hive.server2.thrift.port $port
hive.server2.webui.port 0
hive.server2.enable.doAs false
hive.server2.logging.operation.enabled false
hive.server2.materializedviews.registry.impl DUMMY
hive.server2.tez.default.queues default
hive.server2.tez.initialize.default.sessions true
hive.exec.scratchdir $run/data/scratch
hive.user.install.directory $run/data/user
hive.execution.engine tez
hive.materializedview.rewriting false
hive.notification.event.poll.interval 0
hive.scheduled.queries.executor.enabled false
hive.tez.container.size 512
tez.local.mode true
tez.local.mode.without.network true
tez.ignore.lib.uris true
tez.runtime.optimize.local.fetch true
tez.runtime.io.sort.mb 16
SETTINGS
  echo '</configuration>'
} >"$run/data/conf/hive-site.xml"
# Each vertex has its counters, and Hadoop reads their limit, 120 by default, from its own file.
echo '<configuration><property><name>mapreduce.job.counters.max</name><value>1200</value></property></configuration>' >"$run/data/conf/mapred-site.xml"
printf '%s\n' appender.c.type=Console appender.c.name=c rootLogger.level=ERROR rootLogger.appenderRef.c.ref=c >"$run/data/conf/hive-log4j2.properties"
opens=()
for package in lang lang.reflect net util util.concurrent util.concurrent.atomic util.regex io nio time; do opens+=("--add-opens=java.base/java.$package=ALL-UNNAMED"); done
# Tez needs all of the first Log4j, which mvn_lib leaves out. The shaded client of Hadoop has classes of the same names as the plain one.
path=$run/data/conf:$HOME/.m2/repository/ch/qos/reload4j/reload4j/1.2.22/reload4j-1.2.22.jar
path+=:$(find "$jars" -name '*.jar' ! -name 'hadoop-client-api*' ! -name 'log4j-1.2-api*' | sort | paste -sd:)
path+=:$(find "$metastore" -name '*metastore-server*' -o -name 'datanucleus*' -o -name '*jdo*' -o -name '*transaction*' | sort | paste -sd:)
launch "$run" "$jdk/bin/java" -Xmx2g -XX:TieredStopAtLevel=1 -Duser.timezone=UTC -Dderby.system.durability=test -Djava.net.preferIPv4Stack=true -Djava.io.tmpdir="$run/data" "${opens[@]}" \
  -cp "$path" org.apache.hive.service.server.HiveServer2
wait_for "$run" 300 tcp_open "$port"
echo "export WINNOW_HIVE2='hive2://127.0.0.1:$port/default'" | tee "$run/env"

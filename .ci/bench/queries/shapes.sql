-- The suite "shapes". ../queryfile.py describes the format, and shapes.toml has the tables.

-- query trail_errors dialect=athena
select eventName, errorCode, userIdentity.arn, count(*) from trail where errorCode <> '' and userIdentity.arn <> ''
group by 1, 2, 3 order by 4 desc, 1, 2, 3 limit 20
-- chdb
-- polars
top(trail, c.eventName, c.errorCode, c.userIdentity.struct["arn"])

-- query trail_buckets dialect=athena
select json_extract_scalar(requestParameters, '$.bucketName'),
sum(cast(json_extract_scalar(additionalEventData, '$.bytesTransferredOut') as bigint)) from trail
where eventName = 'GetObject' group by 1 order by 1
-- duckdb
select requestParameters->>'bucketName', sum((additionalEventData->>'bytesTransferredOut')::bigint) from trail
where eventName = 'GetObject' group by 1 order by 1
-- chdb
select JSONExtractString(requestParameters, 'bucketName'),
sum(JSONExtractInt(additionalEventData, 'bytesTransferredOut')) from trail where eventName = 'GetObject'
group by 1 order by 1

-- query trail_path
select eventSource, count(*) from '{DATA}/trail' group by 1 order by 1
-- duckdb
select r.eventSource, count(*) from (select unnest(Records) r from read_json('{DATA}/trail/*')) group by 1 order by 1
-- chdb
select r.eventSource, count(*) from file('{DATA}/trail/*', JSONEachRow) array join Records as r group by 1 order by 1

-- query alb_status dialect=athena
select status, count(*), sum(sent) from alb group by 1 order by 1
-- chdb
-- polars

-- query alb_slow_paths dialect=athena
select url_extract_path(url), count(*), avg(target_time) from alb
where parse_datetime(time, 'yyyy-MM-dd''T''HH:mm:ss.SSSSSS''Z') >= timestamp '2024-03-01 06:00:00'
group by 1 order by 2 desc, 1 limit 20
-- duckdb
select regexp_extract(request, '//[^/]*([^? ]*)', 1), count(*), avg(target_time) from alb
where time::timestamp >= '2024-03-01 06:00:00' group by 1 order by 2 desc, 1 limit 20
-- chdb
select path(splitByChar(' ', request)[2]), count(*), avg(target_time) from alb
where parseDateTime64BestEffort(time) >= '2024-03-01 06:00:00' group by 1 order by 2 desc, 1 limit 20
-- polars
alb.filter(c.time.str.to_datetime("%Y-%m-%dT%H:%M:%S%.6fZ") >= pl.datetime(2024, 3, 1, 6))
.group_by(c.request.str.extract("//[^/]*([^? ]*)")).agg(pl.len(), c.target_time.mean())
.sort("len", "request", descending=[True, False]).head(20)

-- query alb_latest dialect=athena
copy (select * from alb order by time desc limit 100) to '{OUT}/a.csv'
-- polars
alb.top_k(100, by="time").sort("time", descending=True).sink_csv("{OUT}/a.csv")
-- check
select time::varchar, trace, sent, agent from '{OUT}/a.csv'

-- query alb_path
select elb_status_code, count(*) from '{DATA}/alb' group by 1 order by 1
-- duckdb
select column08, count(*) from read_csv('{DATA}/alb/*', delim=' ', header=false) group by 1 order by 1
-- polars
pl.scan_csv("{DATA}/alb/*", separator=" ", has_header=False, infer_schema=False).select(s=pl.nth(8)).group_by("s").len()

-- query s3log_requesters dialect=athena
select requester, operation, sum(size) as total from s3log group by 1, 2 order by 3 desc limit 20
-- chdb
-- polars

-- query flow_talkers dialect=athena
select srcaddr, dstaddr, sum(bytes) as total from flow group by 1, 2 order by 3 desc limit 20
-- chdb
-- polars

-- query flow_subnet dialect=athena
select action, count(*) from flow where contains('10.1.0.0/16', cast(srcaddr as ipaddress)) group by 1 order by 1
-- duckdb
none
-- chdb
select action, count(*) from flow where isIPAddressInRange(srcaddr, '10.1.0.0/16') group by 1 order by 1

-- query waf_blocked dialect=athena
select httpRequest.clientIp, terminatingRuleId, count(*) from waf where action = 'BLOCK'
group by 1, 2 order by 3 desc, 1, 2 limit 20
-- chdb
-- polars
top(waf.filter(c.action == "BLOCK"), c.httpRequest.struct["clientIp"], c.terminatingRuleId)

-- query waf_headers dialect=athena
select h.value, httpRequest.country, count(*) from waf cross join unnest(httpRequest.headers) t(h)
where lower(h.name) = 'user-agent' group by 1, 2 order by 3 desc, 1, 2 limit 20
-- duckdb
select h.value, country, count(*) from (select unnest(httpRequest.headers) h, httpRequest.country from waf)
where lower(h.name) = 'user-agent' group by 1, 2 order by 3 desc, 1, 2 limit 20
-- chdb
select h.value, httpRequest.country, count(*) from waf array join httpRequest.headers as h
where lower(h.name) = 'user-agent' group by 1, 2 order by 3 desc, 1, 2 limit 20

-- query waf_latest dialect=athena
copy (select * from waf order by "timestamp" desc limit 100) to '{OUT}/a.json'
-- chdb
insert into function file('{OUT}/a.json', JSONEachRow) select * from waf order by timestamp desc limit 100
-- check
select timestamp, httpRequest.uri, len(httpRequest.headers), len(ruleGroupList) from '{OUT}/a.json'

-- query pods_inner_json dialect=athena
select kubernetes.namespace_name, count(*), avg(cast(json_extract_scalar(log, '$.http.ms') as double)) from pods
where json_extract_scalar(log, '$.level') = 'error' group by 1 order by 1
-- duckdb
select kubernetes.namespace_name, count(*), avg((log->>'$.http.ms')::double) from pods
where case when log like '{%' then log->>'level' end = 'error' group by 1 order by 1
-- chdb
select kubernetes.namespace_name, count(*), avg(JSONExtract(log, 'http', 'ms', 'Nullable(Float64)')) from pods
where simpleJSONExtractString(log, 'level') = 'error' group by 1 order by 1

-- query pods_labels dialect=athena
select kubernetes.labels['app'], count(*) from pods where log like '%timeout%' group by 1 order by 2 desc, 1 limit 20
-- chdb
select kubernetes.labels.app, count(*) from pods where log like '%timeout%' group by 1 order by 2 desc, 1 limit 20
-- polars
top(pods.filter(c.log.str.contains("timeout", literal=True)), c.kubernetes.struct["labels"].struct["app"])

-- query pods_path
select kubernetes.pod_name, sum(length(log)) from '{DATA}/pods' group by 1 order by 2 desc, 1 limit 20
-- duckdb
select kubernetes.pod_name, sum(length(log)) from read_json('{DATA}/pods/*') group by 1 order by 2 desc, 1 limit 20
-- polars
pl.scan_ndjson("{DATA}/pods/*").group_by(c.kubernetes.struct["pod_name"]).agg(c.log.str.len_chars().sum())
.sort("log", "pod_name", descending=[True, False]).head(20)

-- query events_kinds dialect=athena
select type, count(*), count(distinct actor.login) from events group by 1 order by 1
-- chdb
-- polars
events.group_by("type").agg(pl.len(), c.actor.struct["login"].n_unique())

-- query events_payload dialect=athena
select json_extract_scalar(payload, '$.pull.base.repo.language'),
sum(cast(json_extract_scalar(payload, '$.pull.additions') as bigint)) from events
where json_extract_scalar(payload, '$.action') = 'opened' group by 1 order by 2
-- duckdb
select nullif(payload.pull.base.repo.language, ''), sum(payload.pull.additions) from events
where payload.action = 'opened' group by 1 order by 2
-- chdb

-- query events_path
select repo.name, count(*) from '{DATA}/events' where payload['action'] = 'started'
group by 1 order by 2 desc, 1 limit 20
-- duckdb
select repo.name, count(*) from read_json('{DATA}/events/*', map_inference_threshold=-1, field_appearance_threshold=0)
where payload.action = 'started' group by 1 order by 2 desc, 1 limit 20
-- chdb
select JSONExtractString(line, 'repo', 'name'), count(*) from file('{DATA}/events/*', LineAsString)
where JSONExtractString(line, 'payload', 'action') = 'started' group by 1 order by 2 desc, 1 limit 20

-- query logfmt_latency
select service, count(*), avg(ms) from logfmt where status >= 500 group by 1 order by 1
-- duckdb
select regexp_extract(line, ' service=(\S+)', 1), count(*), avg(regexp_extract(line, ' ms=(\S+)', 1)::double)
from logfmt where try_cast(regexp_extract(line, ' status=(\d+)', 1) as int) >= 500 group by 1 order by 1
-- polars
logfmt.filter(c.line.str.extract(r" status=([0-9]+)").cast(int) >= 500)
.group_by(s=c.line.str.extract(r" service=([^ ]+)"))
.agg(pl.len(), c.line.str.extract(r" ms=([^ ]+)").cast(float).mean())

-- query java_exceptions
select logger, regexp_extract(message, 'java\\.lang\\.(\\w+)', 1), count(*) from java where level = 'ERROR'
group by 1, 2 order by 3 desc, 1, 2 limit 20
-- duckdb
select regexp_extract(e, '\] (\S+)', 1), regexp_extract(e, 'java\.lang\.(\w+)', 1), count(*)
from (select unnest(regexp_extract_all(content, ' ERROR \[.*\n.*')) e from read_text('{DATA}/java/*'))
group by 1, 2 order by 3 desc, 1, 2 limit 20
-- polars
top(java.with_columns(next=c.line.shift(-1))
.filter(c.line.str.contains(" ERROR [", literal=True)), c.line.str.extract(r"\] (\S+)"),
c.next.str.extract(r"java\.lang\.(\w+)"))

-- query syslog_programs
select logsource, program, count(*) from syslog group by 1, 2 order by 3 desc, 1, 2 limit 20
-- duckdb
select m.h, m.p, count(*) from (select regexp_extract(line, '^\w+ +\d+ [\d:]+ (\S+) ([^\[: ]+)', ['h', 'p']) m
from syslog) group by 1, 2 order by 3 desc, 1, 2 limit 20
-- polars
top(syslog.select(c.line.str.extract_groups(r"^[A-Za-z]+ +[0-9]+ [0-9:]+ (?<h>[^ ]+) (?<p>[^\[: ]+)"))
.unnest("line"), c.h, c.p)

-- query syslog_path
select regexp_extract(message, 'from (\\S+)', 1), count(*) from '{DATA}/syslog' where message like 'Failed password%'
group by 1 order by 2 desc, 1 limit 20
-- duckdb
select regexp_extract(line, 'from (\S+)', 1), count(*) from syslog where line like '%: Failed password%'
group by 1 order by 2 desc, 1 limit 20
-- chdb
-- polars
top(syslog.filter(c.line.str.contains(": Failed password", literal=True)), c.line.str.extract("from ([^ ]+)"))

-- query cost_products dialect=athena
select product, account, sum(cast(charge as double)) as total from cost group by 1, 2 order by 3 desc limit 20
-- chdb
-- polars

-- query cost_path
select usage_type, sum(charge) from '{DATA}/cost/*.csv.gz' group by 1 order by 2 desc limit 20
-- polars
pl.scan_csv("{DATA}/cost/*").group_by("usage_type").agg(c.charge.sum()).top_k(20, by="charge")
.sort("charge", descending=True)

-- query kv_campaigns
select d['campaign'], count(*), count(distinct d['cookie']) from kv where d['event'] = 'click'
group by 1 order by 2 desc, 1 limit 20
-- duckdb
select regexp_extract(line, 'campaign\x02([^\x01]*)', 1), count(*),
count(distinct regexp_extract(line, 'cookie\x02([^\x01]*)', 1)) from kv
where contains(line, 'event' || chr(2) || 'click') group by 1 order by 2 desc, 1 limit 20
-- polars
kv.filter(c.line.str.contains("event\2click", literal=True))
.select(k=c.line.str.extract("campaign\2([^\1]*)"), u=c.line.str.extract("cookie\2([^\1]*)")).group_by("k")
.agg(pl.len(), c.u.n_unique()).sort("len", "k", descending=[True, False]).head(20)

-- query kv_keys
select k, count(*) from kv lateral view explode(d) e as k, v group by 1 order by 1
-- duckdb
select split_part(p, chr(2), 1), count(*) from (select unnest(string_split(line, chr(1))) p from kv)
group by 1 order by 1
-- chdb
select substringIndex(arrayJoin(splitByChar('\x01', line)), '\x02', 1), count(*) from kv group by 1 order by 1

-- query xml_serde
select country, count(*) from orders where status = 'paid' group by 1 order by 1
-- duckdb
none
-- polars
top(orders.select(xpath("@status", "customer/country")).unnest("line").filter(c.x0 == "paid"), c.x1)

-- query intl_lower
select country, count(*) from intl where lower(body) like '%ошибка%' group by 1 order by 1
-- chdb
select country, count(*) from intl where body ilike '%ошибка%' group by 1 order by 1
-- polars
top(intl.filter(c.body.str.contains("(?i)ошибка")), c.country)

-- query intl_lengths
select upper(city) as u, sum(length(body)) as n, max(substr(body, 5, 20)) as m from intl
group by 1 order by 2 desc, 1 limit 20
-- chdb
select upperUTF8(city), sum(lengthUTF8(body)), max(substringUTF8(body, 5, 20)) from intl
group by 1 order by 2 desc, 1 limit 20
-- polars

-- query codec_zstd
select service, level, count(*) as n from app_zst group by 1, 2 order by 1, 2
-- chdb
-- polars

-- query codec_snappy
select level, count(*) as n from app_snappy group by 1 order by 1
-- duckdb
none
-- chdb
select level, count(*) as n from app_snappy group by 1 order by 1
-- polars
app_snappy.group_by("level").len()

-- query codec_bzip2
select service, count(*) from app_bz2 group by 1 order by 1
-- duckdb
none
-- polars
app_bz2.group_by("service").len()

-- query big_gzip
select http.path, count(*), avg(http.ms) from big where http.status = 200 group by 1 order by 2 desc, 1 limit 20
-- chdb

-- query weather_stations
select station, min(degrees) as a, avg(degrees) as b, max(degrees) as z from weather group by 1 order by 1
-- chdb
-- polars

-- query facts_two_keys
select id1, id2, sum(v1) as s from facts group by 1, 2 order by 3 desc, 1, 2 limit 20
-- polars

-- query facts_median
select id4, id5, median(v3) as m, stddev_samp(v3) as s from facts group by 1, 2 order by 1, 2 limit 20
-- polars

-- query facts_six_keys
select count(*) as g, sum(s) as s, max(n) as n from (select sum(v3) as s, count(*) as n from facts
group by id1, id2, id3, id4, id5, id6) t
-- chdb
-- polars

-- query facts_join
select count(*) as n, sum(v3 * w) as s, max(name) as m from facts join dims on facts.ref = dims.id
-- chdb
-- polars

-- query parquet_flow
copy (select *, `start` % 86400 div 3600 as hr from flow) to '{OUT}/p' (format parquet, partition_by (hr))
-- duckdb
copy (select *, start % 86400 // 3600 as hr from flow) to '{OUT}/p' (format parquet, partition_by (hr))
-- polars
flow.with_columns(hr=c.start % 86400 // 3600)
.sink_parquet(pl.PartitionBy("{OUT}/p", key="hr"), compression="snappy", mkdir=True)  # select *
-- check
select hr, count(*), sum(bytes), max(srcaddr) from '{OUT}/p/*/*.parquet' group by 1 order by 1

-- query parquet_waf
copy (select * from waf) to '{OUT}/p' (format parquet, partition_by (action))
-- check
select action, count(*), sum(len(httpRequest.headers)), max(httpRequest.uri) from '{OUT}/p/*/*.parquet'
group by 1 order by 1

-- query app_latest_path
copy (select * from '{DATA}/app/*.json' order by ts desc limit 100) to '{OUT}/a.json'
-- polars
pl.scan_ndjson("{DATA}/app/*").sort("ts", descending=True).head(100).sink_ndjson("{OUT}/a.json")
-- check
select trace, msg, http.ms from '{OUT}/a.json'

-- query peek_path
select count(line_id) from (select * from '{DATA}/cost/*.csv.gz' limit 10) t
-- polars
pl.scan_csv("{DATA}/cost/*").head(10).select(c.line_id.count())

-- query grep_id
grep -F trace=abcd {DATA}/logfmt
-- rg
-F trace=abcd {DATA}/logfmt

-- query grep_words
grep -i -E 'timeout|refused' {DATA}/syslog
-- rg
-i 'timeout|refused' {DATA}/syslog

-- query grep_gzip
grep -F Root=1-abc {DATA}/alb
-- rg
-z -F Root=1-abc {DATA}/alb

-- query flow_summary dialect=athena
select count(*), count(distinct srcaddr), count(distinct dstport), sum(bytes) from flow
-- polars
flow.select(pl.len(), c.srcaddr.n_unique(), c.dstport.n_unique(), c.bytes.sum())

-- query java_errors_path
select substr(cast(time as string), 1, 15), count(*) from '{DATA}/java' where level = 'ERROR'
group by 1 order by 2 desc, 1 limit 20
-- duckdb
select substr(line, 1, 15), count(*) from java where line like '% ERROR [%' group by 1 order by 2 desc, 1 limit 20
-- chdb
-- polars
top(java.filter(c.line.str.contains(" ERROR [", literal=True)), c.line.str.head(15))

-- query app_slow_path
select service, count(*) from '{DATA}/app/*.json' where http.ms > 300 group by 1 order by 2 desc, 1 limit 20
-- polars
top(pl.scan_ndjson("{DATA}/app/*").filter(c.http.struct["ms"] > 300), c.service)

-- query export_csv_gzip
copy (select * from flow where action = 'ACCEPT' and dstport = 443) to '{OUT}/a.csv.gz'
-- polars
flow.filter(c.action == "ACCEPT", c.dstport == 443).sink_csv("{OUT}/a.csv.gz", compression="gzip")  # select *
-- check
select count(*), sum(bytes) from '{OUT}/a.csv.gz'

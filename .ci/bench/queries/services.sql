-- The suite "services". ../queryfile.py describes the format, and services.toml has the tables.

-- query zeek_uploads dialect=athena
select orig_h, resp_h, sum(orig_bytes) as sent, max(duration) as longest from zeek where conn_state = 'SF'
group by 1, 2 order by 3 desc, 1, 2 limit 20
-- chdb
-- polars

-- query zeek_scanners dialect=athena
select orig_h, count(distinct resp_p) as ports, count(*) as n from zeek where conn_state in ('S0', 'REJ')
group by 1 order by 2 desc, 1 limit 20
-- chdb
-- polars

-- query zeek_path
select service, count(*), sum(resp_bytes) from '{DATA}/zeek' where service <> '' group by 1 order by 1
-- duckdb
select service, count(*) as n, sum(resp_bytes) as total from zeek where service <> '' group by 1 order by 1
-- chdb
-- polars

-- query cloudflare_cache dialect=athena
select ClientRequestHost, count(*) as n, sum(case when CacheCacheStatus = 'hit' then 1 else 0 end) as hits,
sum(EdgeResponseBytes) as total, avg(EdgeTimeToFirstByteMs) as ms from cloudflare group by 1 order by 1
-- chdb
-- polars

-- query cloudflare_blocked dialect=athena
select ClientIP, ClientRequestURI, count(*) from cloudflare where contains(FirewallMatchesActions, 'block')
group by 1, 2 order by 3 desc, 1, 2 limit 20
-- chdb
select ClientIP, ClientRequestURI, count(*) from cloudflare where has(FirewallMatchesActions, 'block')
group by 1, 2 order by 3 desc, 1, 2 limit 20
-- polars
top(cloudflare.filter(c.FirewallMatchesActions.list.contains("block")), c.ClientIP, c.ClientRequestURI)

-- query cloudflare_path
select EdgeColoCode, count(*) from '{DATA}/cloudflare' where EdgeResponseStatus >= 500
group by 1 order by 2 desc, 1 limit 20
-- duckdb
select EdgeColoCode, count(*) from read_json('{DATA}/cloudflare/*') where EdgeResponseStatus >= 500
group by 1 order by 2 desc, 1 limit 20
-- chdb
select EdgeColoCode, count(*) from file('{DATA}/cloudflare/*', JSONEachRow) where EdgeResponseStatus >= 500
group by 1 order by 2 desc, 1 limit 20
-- polars
top(pl.scan_ndjson("{DATA}/cloudflare/*").filter(c.EdgeResponseStatus >= 500), c.EdgeColoCode)

-- query haproxy_latency dialect=athena
select backend, count(*), avg(response_ms), max(response_ms) from haproxy where status = 200 group by 1 order by 1
-- duckdb
select split_part(route, '/', 1), count(*), avg(ms), max(ms)
from (select route, split_part(timers, '/', 4)::int as ms from haproxy where status = 200) group by 1 order by 1
-- chdb
select substringIndex(route, '/', 1), count(*), avg(toInt32(splitByChar('/', timers)[4]) as ms), max(ms)
from haproxy where status = 200 group by 1 order by 1
-- polars
haproxy.filter(c.status == 200)
.select(k=c.route.str.split_exact("/", 0).struct[0], ms=c.timers.str.split_exact("/", 3).struct[3].cast(int))
.group_by("k").agg(pl.len(), mean=c.ms.mean(), most=c.ms.max())

-- query haproxy_clients dialect=athena
select client_ip, count(*) from haproxy where method = 'POST' and uri like '/api/%'
group by 1 order by 2 desc, 1 limit 20
-- duckdb
select split_part(client, ':', 1), count(*) from haproxy where request like 'POST /api/%'
group by 1 order by 2 desc, 1 limit 20
-- chdb
select substringIndex(client, ':', 1), count(*) from haproxy where request like 'POST /api/%'
group by 1 order by 2 desc, 1 limit 20
-- polars
top(haproxy.filter(c.request.str.starts_with("POST /api/")), c.client.str.split_exact(":", 0).struct[0])

-- query haproxy_path
select termination_state, status, count(*) from '{DATA}/haproxy' group by 1, 2 order by 3 desc, 1, 2 limit 20
-- duckdb
select column12, column08, count(*) from read_csv('{DATA}/haproxy/*', delim=' ', header=false)
group by 1, 2 order by 3 desc, 1, 2 limit 20
-- polars
top(pl.scan_csv("{DATA}/haproxy/*", separator=" ", has_header=False), pl.nth(12), pl.nth(8))

-- query pglog_errors dialect=athena
select database_name, sql_state_code, message, count(*) as n from pglog where error_severity = 'ERROR'
group by 1, 2, 3 order by 4 desc, 1, 2, 3 limit 20
-- chdb
-- polars

-- query pglog_durations dialect=athena
select query_id, count(*), sum(cast(regexp_extract(message, '^duration: ([0-9.]+) ms', 1) as double)), min(message)
from pglog where message like 'duration:%' group by 1 order by 3 desc limit 20
-- chdb
-- polars
pglog.filter(c.message.str.starts_with("duration:"))
.with_columns(ms=c.message.str.extract("^duration: ([0-9.]+) ms").cast(float))
.group_by("query_id").agg(pl.len(), c.ms.sum(), c.message.min()).sort("ms", descending=True).head(20)

-- query pglog_path
select column2, column23, count(*) from '{DATA}/pglog' group by 1, 2 order by 3 desc, 1, 2 limit 20
-- duckdb
select column01, column22, count(*) from read_csv('{DATA}/pglog/*', header=false)
group by 1, 2 order by 3 desc, 1, 2 limit 20
-- chdb
select c2, c23, count(*) from file('{DATA}/pglog/*', CSV) group by 1, 2 order by 3 desc, 1, 2 limit 20
-- polars
top(pl.scan_csv("{DATA}/pglog/*", has_header=False), pl.nth(1), pl.nth(22))

-- query fortigate_denied dialect=athena
select regexp_extract(line, ' srcip=([^ ]+)', 1), regexp_extract(line, ' dstport=([0-9]+)', 1), count(*)
from fortigate_lines where line like '% action="deny"%' group by 1, 2 order by 3 desc, 1, 2 limit 20
-- chdb
-- polars
top(fortigate_lines.filter(c.line.str.contains(' action="deny"', literal=True)),
c.line.str.extract(" srcip=([^ ]+)"), c.line.str.extract(" dstport=([0-9]+)"))

-- query fortigate_policies
select policyname, sum(sentbyte), sum(rcvdbyte) from fortigate group by 1 order by 1
-- duckdb
select regexp_extract(line, ' policyname="([^"]*)', 1), sum(regexp_extract(line, ' sentbyte=([0-9]+)', 1)::bigint),
sum(regexp_extract(line, ' rcvdbyte=([0-9]+)', 1)::bigint) from fortigate group by 1 order by 1
-- chdb
-- polars
fortigate.select(k=c.line.str.extract(' policyname="([^"]*)'), s=c.line.str.extract(" sentbyte=([0-9]+)").cast(int),
r=c.line.str.extract(" rcvdbyte=([0-9]+)").cast(int)).group_by("k").sum()

-- query fortigate_path
select dstcountry, action, count(*) from '{DATA}/fortigate' group by 1, 2 order by 3 desc, 1, 2 limit 20
-- duckdb
select regexp_extract(line, ' dstcountry="([^"]*)', 1), regexp_extract(line, ' action="([^"]*)', 1), count(*)
from fortigate group by 1, 2 order by 3 desc, 1, 2 limit 20
-- chdb
-- polars
top(fortigate, c.line.str.extract(' dstcountry="([^"]*)'), c.line.str.extract(' action="([^"]*)'))

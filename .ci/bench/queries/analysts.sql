-- The suite "analysts". ../queryfile.py describes the format, and analysts.toml has the tables.
-- A peer is left out of a query if it lacks one of the functions. chDB is left out of "channels", because its function
-- domain differs on malformed referrers. A query with series=true has several statements, which are measured in total.

-- query agent_case_ilike dialect=athena
select case when agent ilike '%googlebot%' then 'googlebot' when agent ilike '%bingbot%' then 'bingbot'
when agent ilike '%applebot%' then 'applebot' when agent ilike '%ahrefs%' then 'ahrefs'
when agent ilike '%semrush%' then 'semrush' when agent ilike '%facebook%' then 'facebook'
when agent ilike '%dotbot%' then 'dotbot' when agent ilike '%petalbot%' then 'petalbot'
when agent ilike '%yandex%' then 'yandex' when agent ilike '%edg/%' then 'edg/' when agent ilike '%opr/%' then 'opr/'
when agent ilike '%samsungbrowser%' then 'samsungbrowser' when agent ilike '%crios%' then 'crios'
when agent ilike '%fxios%' then 'fxios' when agent ilike '%firefox/%' then 'firefox/'
when agent ilike '%chrome/%' then 'chrome/' when agent ilike '%trident%' then 'trident'
when agent ilike '%safari/%' then 'safari/' when agent ilike '%curl%' then 'curl'
when agent ilike '%python%' then 'python' else 'other' end as browser, case when agent ilike '%iphone%' then 'iphone'
when agent ilike '%ipad%' then 'ipad' when agent ilike '%android%' then 'android'
when agent ilike '%windows%' then 'windows' when agent ilike '%macintosh%' then 'macintosh'
when agent ilike '%cros%' then 'cros' when agent ilike '%linux%' then 'linux' else 'other' end as os, count(*) as n
from web group by 1, 2 order by n desc, 1, 2 limit 20
-- chdb
-- polars
-- datafusion

-- query people_not_like dialect=athena
select date(ts) as d, count(distinct ip) as n from web where lower(agent) not like '%bot%'
and lower(agent) not like '%crawl%' and lower(agent) not like '%spider%' and lower(agent) not like '%slurp%'
and lower(agent) not like '%python%' and lower(agent) not like '%curl%' and lower(agent) not like '%wget%'
and lower(agent) not like '%monitor%' and lower(agent) not like '%preview%' and lower(agent) not like '%headless%'
and lower(agent) not like '%scan%' and lower(agent) not like '%fetch%' and path not like '%.css%'
and path not like '%.js%' and path not like '%.png%' and path not like '%.jpg%' and path not like '%.jpeg%'
and path not like '%.gif%' and path not like '%.svg%' and path not like '%.woff%' and path not like '%.ico%'
and path not like '%.webp%' group by 1 order by 1
-- duckdb
select cast(ts as date) as d, count(distinct ip) as n from web where lower(agent) not like '%bot%'
and lower(agent) not like '%crawl%' and lower(agent) not like '%spider%' and lower(agent) not like '%slurp%'
and lower(agent) not like '%python%' and lower(agent) not like '%curl%' and lower(agent) not like '%wget%'
and lower(agent) not like '%monitor%' and lower(agent) not like '%preview%' and lower(agent) not like '%headless%'
and lower(agent) not like '%scan%' and lower(agent) not like '%fetch%' and path not like '%.css%'
and path not like '%.js%' and path not like '%.png%' and path not like '%.jpg%' and path not like '%.jpeg%'
and path not like '%.gif%' and path not like '%.svg%' and path not like '%.woff%' and path not like '%.ico%'
and path not like '%.webp%' group by 1 order by 1
-- chdb
select toDate(ts) as d, count(distinct ip) as n from web where lower(agent) not like '%bot%'
and lower(agent) not like '%crawl%' and lower(agent) not like '%spider%' and lower(agent) not like '%slurp%'
and lower(agent) not like '%python%' and lower(agent) not like '%curl%' and lower(agent) not like '%wget%'
and lower(agent) not like '%monitor%' and lower(agent) not like '%preview%' and lower(agent) not like '%headless%'
and lower(agent) not like '%scan%' and lower(agent) not like '%fetch%' and path not like '%.css%'
and path not like '%.js%' and path not like '%.png%' and path not like '%.jpg%' and path not like '%.jpeg%'
and path not like '%.gif%' and path not like '%.svg%' and path not like '%.woff%' and path not like '%.ico%'
and path not like '%.webp%' group by 1 order by 1
-- polars
-- datafusion

-- query channels dialect=athena
select case when referer = '-' then 'direct' when path like '%gclid=%' or path like '%utm_medium=cpc%' then 'paid'
when regexp_like(url_extract_host(referer), '(^|\.)(google|bing|duckduckgo|yahoo|ecosia|baidu)\.') then 'search'
when regexp_like(url_extract_host(referer), '(^|\.)(facebook|instagram|linkedin|twitter|reddit|t)\.(com|co)$') then
'social' else 'other' end as channel, count(*) as n from web group by 1 order by 1
-- duckdb
select case when referer = '-' then 'direct' when path like '%gclid=%' or path like '%utm_medium=cpc%' then 'paid'
when regexp_matches(regexp_extract(referer, '^[a-z-]+://([^/:?#]*)', 1),
'(^|\.)(google|bing|duckduckgo|yahoo|ecosia|baidu)\.') then 'search'
when regexp_matches(regexp_extract(referer, '^[a-z-]+://([^/:?#]*)', 1),
'(^|\.)(facebook|instagram|linkedin|twitter|reddit|t)\.(com|co)$') then 'social' else 'other' end as channel,
count(*) as n from web group by 1 order by 1
-- datafusion
select case when referer = '-' then 'direct' when path like '%gclid=%' or path like '%utm_medium=cpc%' then 'paid'
when regexp_like(regexp_match(referer, '^[a-z-]+://([^/:?#]*)')[1],
'(^|\.)(google|bing|duckduckgo|yahoo|ecosia|baidu)\.') then 'search'
when regexp_like(regexp_match(referer, '^[a-z-]+://([^/:?#]*)')[1],
'(^|\.)(facebook|instagram|linkedin|twitter|reddit|t)\.(com|co)$') then 'social' else 'other' end as channel,
count(*) as n from web group by 1 order by 1

-- query routes dialect=athena
select regexp_replace(regexp_replace(regexp_replace(split_part(path, '?', 1),
'[0-9a-f]{8}(-[0-9a-f]{4}){3}-[0-9a-f]{12}', ':uuid'), '_[\w-]{20,}', '_:hash'), '/\d+(/|$)', '/:id$1') as route,
count(*) as n, avg(bytes) as size from web group by 1 order by n desc, 1 limit 20
-- duckdb
select regexp_replace(regexp_replace(regexp_replace(split_part(path, '?', 1),
'[0-9a-f]{8}(-[0-9a-f]{4}){3}-[0-9a-f]{12}', ':uuid', 'g'), '_[\w-]{20,}', '_:hash', 'g'), '/\d+(/|$)', '/:id\1', 'g')
as route, count(*) as n, avg(bytes) as size from web group by 1 order by n desc, 1 limit 20
-- chdb
select replaceRegexpAll(replaceRegexpAll(replaceRegexpAll(splitByString('?', path, 1)[1],
'[0-9a-f]{8}(-[0-9a-f]{4}){3}-[0-9a-f]{12}', ':uuid'), '_[\\w-]{20,}', '_:hash'), '/\\d+(/|$)', '/:id\\1') as route,
count(*) as n, avg(bytes) as size from web group by 1 order by n desc, 1 limit 20
-- datafusion
select regexp_replace(regexp_replace(regexp_replace(split_part(path, '?', 1),
'[0-9a-f]{8}(-[0-9a-f]{4}){3}-[0-9a-f]{12}', ':uuid', 'g'), '_[\w-]{20,}', '_:hash', 'g'), '/\d+(/|$)', '/:id$1', 'g')
as route, count(*) as n, avg(bytes) as size from web group by 1 order by n desc, 1 limit 20

-- query hourly_percentiles dialect=athena tolerance=0.25
select avg(a) as a, avg(b) as b, avg(c) as c, count(*) as n from (select date_trunc('hour', ts) as h,
approx_percentile(bytes, 0.5) as a, approx_percentile(bytes, 0.9) as b, approx_percentile(bytes, 0.95) as c from web
group by 1) x
-- duckdb
select avg(a) as a, avg(b) as b, avg(c) as c, count(*) as n from (select date_trunc('hour', ts) as h,
approx_quantile(bytes, 0.5) as a, approx_quantile(bytes, 0.9) as b, approx_quantile(bytes, 0.95) as c from web
group by 1) x
-- chdb
select avg(a) as a, avg(b) as b, avg(c) as c, count(*) as n from (select date_trunc('hour', ts) as h,
quantileTDigest(0.5)(bytes) as a, quantileTDigest(0.9)(bytes) as b, quantileTDigest(0.95)(bytes) as c from web
group by 1) x
-- polars
select avg(a) as a, avg(b) as b, avg(c) as c, count(*) as n from (select date_trunc('hour', ts) as h,
quantile_cont(bytes, 0.5) as a, quantile_cont(bytes, 0.9) as b, quantile_cont(bytes, 0.95) as c from web group by 1) x
-- datafusion
select avg(a) as a, avg(b) as b, avg(c) as c, count(*) as n from (select date_trunc('hour', ts) as h,
approx_percentile_cont(0.5) within group (order by bytes) as a,
approx_percentile_cont(0.9) within group (order by bytes) as b,
approx_percentile_cont(0.95) within group (order by bytes) as c from web group by 1) x

-- query timechart dialect=athena
select floor(to_unixtime(ts) / 300) * 300 as slot, sum(case when status between 200 and 299 then 1 else 0 end) as s2,
sum(case when status between 300 and 399 then 1 else 0 end) as s3,
sum(case when status between 400 and 499 then 1 else 0 end) as s4,
sum(case when status between 500 and 599 then 1 else 0 end) as s5, count(*) as n from web group by 1
order by n desc, 1 limit 10
-- duckdb
select floor(epoch(ts) / 300) * 300 as slot, sum(case when status between 200 and 299 then 1 else 0 end) as s2,
sum(case when status between 300 and 399 then 1 else 0 end) as s3,
sum(case when status between 400 and 499 then 1 else 0 end) as s4,
sum(case when status between 500 and 599 then 1 else 0 end) as s5, count(*) as n from web group by 1
order by n desc, 1 limit 10
-- chdb
select floor(toUnixTimestamp(ts) / 300) * 300 as slot, sum(case when status between 200 and 299 then 1 else 0 end)
as s2, sum(case when status between 300 and 399 then 1 else 0 end) as s3,
sum(case when status between 400 and 499 then 1 else 0 end) as s4,
sum(case when status between 500 and 599 then 1 else 0 end) as s5, count(*) as n from web group by 1
order by n desc, 1 limit 10
-- polars
select floor(date_part('epoch', ts) / 300) * 300 as slot, sum(case when status between 200 and 299 then 1 else 0 end)
as s2, sum(case when status between 300 and 399 then 1 else 0 end) as s3,
sum(case when status between 400 and 499 then 1 else 0 end) as s4,
sum(case when status between 500 and 599 then 1 else 0 end) as s5, count(*) as n from web group by 1
order by n desc, 1 limit 10
-- datafusion
select floor(to_unixtime(ts) / 300) * 300 as slot, sum(case when status between 200 and 299 then 1 else 0 end) as s2,
sum(case when status between 300 and 399 then 1 else 0 end) as s3,
sum(case when status between 400 and 499 then 1 else 0 end) as s4,
sum(case when status between 500 and 599 then 1 else 0 end) as s5, count(*) as n from web group by 1
order by n desc, 1 limit 10

-- query local_heat_map dialect=athena
select day_of_week(at_timezone(ts, 'America/New_York')) as d, hour(at_timezone(ts, 'America/New_York')) as h,
count(*) as n from web group by 1, 2 order by 1, 2
-- duckdb
select isodow(timezone('America/New_York', timezone('UTC', ts))) as d,
hour(timezone('America/New_York', timezone('UTC', ts))) as h, count(*) as n from web group by 1, 2 order by 1, 2
-- chdb
select toDayOfWeek(toTimeZone(ts, 'America/New_York')) as d, toHour(toTimeZone(ts, 'America/New_York')) as h,
count(*) as n from web group by 1, 2 order by 1, 2
-- datafusion
select date_part('isodow', to_local_time((ts at time zone 'UTC') at time zone 'America/New_York')) as d,
date_part('hour', to_local_time((ts at time zone 'UTC') at time zone 'America/New_York')) as h, count(*) as n from web
group by 1, 2 order by 1, 2

-- query visits dialect=athena
with gaps as (select ip, agent, ts, path,
case when date_diff('second', lag(ts) over (partition by ip, agent order by ts), ts) <= 1800 then 0 else 1 end as fresh
from web), numbered as (select ip, agent, ts, path, sum(fresh) over (partition by ip, agent order by ts) as visit
from gaps), visits as (select ip, agent, visit, count(*) as hits, date_diff('second', min(ts), max(ts)) as seconds,
min(path) as page from numbered group by 1, 2, 3) select count(*) as n, avg(hits) as hits, avg(seconds) as seconds,
count(distinct page) as pages from visits
-- chdb
with gaps as (select ip, agent, ts, path,
case when dateDiff('second', lag(ts) over (partition by ip, agent order by ts), ts) <= 1800 then 0 else 1 end as fresh
from web), numbered as (select ip, agent, ts, path, sum(fresh) over (partition by ip, agent order by ts) as visit
from gaps), visits as (select ip, agent, visit, count(*) as hits, dateDiff('second', min(ts), max(ts)) as seconds,
min(path) as page from numbered group by 1, 2, 3) select count(*) as n, avg(hits) as hits, avg(seconds) as seconds,
count(distinct page) as pages from visits
-- polars
with gaps as (select ip, agent, ts, path,
case when (date_part('epoch', ts) - date_part('epoch', lag(ts) over (partition by ip, agent order by ts))) <= 1800 then
0 else 1 end as fresh from web),
numbered as (select ip, agent, ts, path, sum(fresh) over (partition by ip, agent order by ts) as visit from gaps),
visits as (select ip, agent, visit, count(*) as hits, (date_part('epoch', max(ts)) - date_part('epoch', min(ts)))
as seconds, min(path) as page from numbered group by 1, 2, 3) select count(*) as n, avg(hits) as hits,
avg(seconds) as seconds, count(distinct page) as pages from visits
-- datafusion
with gaps as (select ip, agent, ts, path,
case when (to_unixtime(ts) - to_unixtime(lag(ts) over (partition by ip, agent order by ts))) <= 1800 then 0
else 1 end as fresh from web),
numbered as (select ip, agent, ts, path, sum(fresh) over (partition by ip, agent order by ts) as visit from gaps),
visits as (select ip, agent, visit, count(*) as hits, (to_unixtime(max(ts)) - to_unixtime(min(ts))) as seconds,
min(path) as page from numbered group by 1, 2, 3) select count(*) as n, avg(hits) as hits, avg(seconds) as seconds,
count(distinct page) as pages from visits

-- query funnel dialect=athena
with steps as (select ip, agent, min(case when path = '/' then ts end) as a,
min(case when path like '/news%' then ts end) as b, min(case when path like '%contact%' then ts end) as c from web
group by 1, 2) select count(a) as a, count_if(b > a) as b, count_if(c > b and b > a) as c from steps
-- chdb
with steps as (select ip, agent, min(case when path = '/' then ts end) as a,
min(case when path like '/news%' then ts end) as b, min(case when path like '%contact%' then ts end) as c from web
group by 1, 2) select count(a) as a, countIf(b > a) as b, countIf(c > b and b > a) as c from steps
-- polars
with steps as (select ip, agent, min(case when path = '/' then ts end) as a,
min(case when path like '/news%' then ts end) as b, min(case when path like '%contact%' then ts end) as c from web
group by 1, 2) select count(a) as a, sum(case when b > a then 1 else 0 end) as b,
sum(case when c > b and b > a then 1 else 0 end) as c from steps
-- datafusion
with steps as (select ip, agent, min(case when path = '/' then ts end) as a,
min(case when path like '/news%' then ts end) as b, min(case when path like '%contact%' then ts end) as c from web
group by 1, 2) select count(a) as a, count(*) filter (where b > a) as b, count(*) filter (where c > b and b > a) as c
from steps

-- query top_three_daily dialect=athena
select d, path, n from (select d, path, n, row_number() over (partition by d order by n desc, path) as r
from (select date(ts) as d, path, count(*) as n from web group by 1, 2) a) b where r <= 3 order by d, n desc, path
-- duckdb
select d, path, n from (select d, path, n, row_number() over (partition by d order by n desc, path) as r
from (select cast(ts as date) as d, path, count(*) as n from web group by 1, 2) a) b
where r <= 3 order by d, n desc, path
-- chdb
select d, path, n from (select d, path, n, row_number() over (partition by d order by n desc, path) as r
from (select toDate(ts) as d, path, count(*) as n from web group by 1, 2) a) b where r <= 3 order by d, n desc, path
-- polars
-- datafusion

-- query daily_distincts dialect=athena
select date(ts) as d, count(distinct ip) as a, count(distinct path) as b, count(distinct agent) as c,
count(distinct referer) as e, count(distinct concat(ip, agent)) as f, sum(bytes) as sent from web group by 1 order by 1
-- duckdb
select cast(ts as date) as d, count(distinct ip) as a, count(distinct path) as b, count(distinct agent) as c,
count(distinct referer) as e, count(distinct concat(ip, agent)) as f, sum(bytes) as sent from web group by 1 order by 1
-- chdb
select toDate(ts) as d, count(distinct ip) as a, count(distinct path) as b, count(distinct agent) as c,
count(distinct referer) as e, count(distinct concat(ip, agent)) as f, sum(bytes) as sent from web group by 1 order by 1
-- polars
-- datafusion

-- query bursts dialect=athena
select ip, max(n) as most from (select ip,
count(*) over (partition by ip order by ts range between interval '60' second preceding and current row) as n
from web) x group by 1 order by most desc, 1 limit 10
-- chdb
select ip, max(n) as most from (select ip,
count(*) over (partition by ip order by ts range between 60 preceding and current row) as n from web) x group by 1
order by most desc, 1 limit 10
-- polars
-- datafusion

-- query latest_values dialect=athena
select count(*) as n, count(a) as a, count(b) as b, count(c) as c, count(e) as e from (select ip, max_by(path, ts) as a,
max_by(agent, ts) as b, min_by(referer, ts) as c, max_by(status, ts) as e from web group by 1) x
-- chdb
select count(*) as n, count(a) as a, count(b) as b, count(c) as c, count(e) as e from (select ip, argMax(path, ts) as a,
argMax(agent, ts) as b, argMin(referer, ts) as c, argMax(status, ts) as e from web group by 1) x
-- datafusion
select count(*) as n, count(a) as a, count(b) as b, count(c) as c, count(e) as e from (select ip,
last_value(path order by ts) as a, last_value(agent order by ts) as b, first_value(referer order by ts) as c,
last_value(status order by ts) as e from web group by 1) x

-- query networks_case dialect=athena
select case when contains('10.0.0.0/8', cast(ip as ipaddress)) then '10.0.0.0/8'
when contains('172.16.0.0/12', cast(ip as ipaddress)) then '172.16.0.0/12'
when contains('192.168.0.0/16', cast(ip as ipaddress)) then '192.168.0.0/16'
when contains('173.245.48.0/20', cast(ip as ipaddress)) then '173.245.48.0/20'
when contains('103.21.244.0/22', cast(ip as ipaddress)) then '103.21.244.0/22'
when contains('141.101.64.0/18', cast(ip as ipaddress)) then '141.101.64.0/18'
when contains('108.162.192.0/18', cast(ip as ipaddress)) then '108.162.192.0/18'
when contains('190.93.240.0/20', cast(ip as ipaddress)) then '190.93.240.0/20'
when contains('188.114.96.0/20', cast(ip as ipaddress)) then '188.114.96.0/20'
when contains('198.41.128.0/17', cast(ip as ipaddress)) then '198.41.128.0/17'
when contains('162.158.0.0/15', cast(ip as ipaddress)) then '162.158.0.0/15'
when contains('104.16.0.0/13', cast(ip as ipaddress)) then '104.16.0.0/13'
when contains('104.24.0.0/14', cast(ip as ipaddress)) then '104.24.0.0/14'
when contains('172.64.0.0/13', cast(ip as ipaddress)) then '172.64.0.0/13' else 'other' end as net, count(*) as n
from web where ip not like '%:%' group by 1 order by 1
-- duckdb
select case when address between 167772160 and 184549375 then '10.0.0.0/8'
when address between 2886729728 and 2887778303 then '172.16.0.0/12'
when address between 3232235520 and 3232301055 then '192.168.0.0/16'
when address between 2918526976 and 2918531071 then '173.245.48.0/20'
when address between 1729491968 and 1729492991 then '103.21.244.0/22'
when address between 2372222976 and 2372239359 then '141.101.64.0/18'
when address between 1822605312 and 1822621695 then '108.162.192.0/18'
when address between 3193827328 and 3193831423 then '190.93.240.0/20'
when address between 3161612288 and 3161616383 then '188.114.96.0/20'
when address between 3324608512 and 3324641279 then '198.41.128.0/17'
when address between 2728263680 and 2728394751 then '162.158.0.0/15'
when address between 1745879040 and 1746403327 then '104.16.0.0/13'
when address between 1746403328 and 1746665471 then '104.24.0.0/14'
when address between 2889875456 and 2890399743 then '172.64.0.0/13' else 'other' end as net, count(*) as n
from (select cast(split_part(ip, '.', 1) as bigint) * 16777216 + cast(split_part(ip, '.', 2) as bigint) * 65536
+ cast(split_part(ip, '.', 3) as bigint) * 256 as address from web where ip not like '%:%') x group by 1 order by 1
-- chdb
select case when isIPAddressInRange(ip, '10.0.0.0/8') then '10.0.0.0/8'
when isIPAddressInRange(ip, '172.16.0.0/12') then '172.16.0.0/12'
when isIPAddressInRange(ip, '192.168.0.0/16') then '192.168.0.0/16'
when isIPAddressInRange(ip, '173.245.48.0/20') then '173.245.48.0/20'
when isIPAddressInRange(ip, '103.21.244.0/22') then '103.21.244.0/22'
when isIPAddressInRange(ip, '141.101.64.0/18') then '141.101.64.0/18'
when isIPAddressInRange(ip, '108.162.192.0/18') then '108.162.192.0/18'
when isIPAddressInRange(ip, '190.93.240.0/20') then '190.93.240.0/20'
when isIPAddressInRange(ip, '188.114.96.0/20') then '188.114.96.0/20'
when isIPAddressInRange(ip, '198.41.128.0/17') then '198.41.128.0/17'
when isIPAddressInRange(ip, '162.158.0.0/15') then '162.158.0.0/15'
when isIPAddressInRange(ip, '104.16.0.0/13') then '104.16.0.0/13'
when isIPAddressInRange(ip, '104.24.0.0/14') then '104.24.0.0/14'
when isIPAddressInRange(ip, '172.64.0.0/13') then '172.64.0.0/13' else 'other' end as net, count(*) as n from web
where ip not like '%:%' group by 1 order by 1
-- polars
-- datafusion

-- query export_json dialect=athena
copy (select * from web where status = 200) to '{OUT}/a.json'
-- chdb
insert into function file('{OUT}/a.json', JSONEachRow) select * from web where status = 200
-- polars
pl.SQLContext(web_files=web_files).execute("select * from web where status = 200").sink_ndjson("{OUT}/a.json")
-- datafusion
-- check
select count(*) from '{OUT}/a.json'

-- query newest_errors dialect=athena
select ts, ip, method, path, status, bytes, referer, agent from web where status >= 400 order by ts desc, path, ip,
bytes limit 100
-- chdb
-- polars
-- datafusion

-- query never_loads_styles dialect=athena
select agent, count(*) as n from web a where not exists (select 1 from web b where b.ip = a.ip and b.agent = a.agent
and b.path like '%.css%') group by 1 order by n desc, 1 limit 10
-- chdb
-- polars
-- datafusion

-- query serde_text_times dialect=athena
select date_trunc('hour', date_parse(clock, '%d/%b/%Y:%H:%i:%s +0000')) as h, count(*) as n, sum(bytes) as sent
from web_regex group by 1 order by n desc, 1 limit 10
-- duckdb
select date_trunc('hour', strptime(clock, '[%d/%b/%Y:%H:%M:%S')) as h, count(*) as n, sum(bytes) as sent from web_regex
group by 1 order by n desc, 1 limit 10
-- chdb
select date_trunc('hour', parseDateTime(clock, '[%d/%b/%Y:%H:%i:%s')) as h, count(*) as n, sum(bytes) as sent
from web_regex group by 1 order by n desc, 1 limit 10
-- polars
-- datafusion
select date_trunc('hour', to_timestamp_seconds(clock, '[%d/%b/%Y:%H:%M:%S')) as h, count(*) as n, sum(bytes) as sent
from web_regex group by 1 order by n desc, 1 limit 10

-- query rex_fields dialect=athena
select regexp_extract(line, '^(\S+) \S+ \S+ \[([^:]+):[^\]]+\] "(\w+) (\S+) [^"]*" (\d+) (\d+)', 2) as g2,
regexp_extract(line, '^(\S+) \S+ \S+ \[([^:]+):[^\]]+\] "(\w+) (\S+) [^"]*" (\d+) (\d+)', 3) as g3,
regexp_extract(line, '^(\S+) \S+ \S+ \[([^:]+):[^\]]+\] "(\w+) (\S+) [^"]*" (\d+) (\d+)', 5) as g5, count(*) as n
from web_lines group by 1, 2, 3 order by n desc, 1, 2, 3 limit 10
-- duckdb
select nullif(regexp_extract(line, '^(\S+) \S+ \S+ \[([^:]+):[^\]]+\] "(\w+) (\S+) [^"]*" (\d+) (\d+)', 2), '') as g2,
nullif(regexp_extract(line, '^(\S+) \S+ \S+ \[([^:]+):[^\]]+\] "(\w+) (\S+) [^"]*" (\d+) (\d+)', 3), '') as g3,
nullif(regexp_extract(line, '^(\S+) \S+ \S+ \[([^:]+):[^\]]+\] "(\w+) (\S+) [^"]*" (\d+) (\d+)', 5), '') as g5,
count(*) as n from web_lines group by 1, 2, 3 order by n desc, 1, 2, 3 limit 10
-- chdb
select nullIf(regexpExtract(line, '^(\\S+) \\S+ \\S+ \\[([^:]+):[^\\]]+\\] "(\\w+) (\\S+) [^"]*" (\\d+) (\\d+)', 2), '')
as g2, nullIf(regexpExtract(line, '^(\\S+) \\S+ \\S+ \\[([^:]+):[^\\]]+\\] "(\\w+) (\\S+) [^"]*" (\\d+) (\\d+)', 3), '')
as g3, nullIf(regexpExtract(line, '^(\\S+) \\S+ \\S+ \\[([^:]+):[^\\]]+\\] "(\\w+) (\\S+) [^"]*" (\\d+) (\\d+)', 5), '')
as g5, count(*) as n from web_lines group by 1, 2, 3 order by n desc, 1, 2, 3 limit 10
-- datafusion
select nullif(regexp_match(line, '^(\S+) \S+ \S+ \[([^:]+):[^\]]+\] "(\w+) (\S+) [^"]*" (\d+) (\d+)')[2], '') as g2,
nullif(regexp_match(line, '^(\S+) \S+ \S+ \[([^:]+):[^\]]+\] "(\w+) (\S+) [^"]*" (\d+) (\d+)')[3], '') as g3,
nullif(regexp_match(line, '^(\S+) \S+ \S+ \[([^:]+):[^\]]+\] "(\w+) (\S+) [^"]*" (\d+) (\d+)')[5], '') as g5,
count(*) as n from web_lines group by 1, 2, 3 order by n desc, 1, 2, 3 limit 10

-- query line_punctuation dialect=athena
select substr(regexp_replace(line, '[\w\s]+', ''), 1, 30) as shape, count(*) as n from web_lines group by 1
order by n desc, 1 limit 10
-- duckdb
select substr(regexp_replace(line, '[\w\s]+', '', 'g'), 1, 30) as shape, count(*) as n from web_lines group by 1
order by n desc, 1 limit 10
-- chdb
select substr(replaceRegexpAll(line, '[\\w\\s]+', ''), 1, 30) as shape, count(*) as n from web_lines group by 1
order by n desc, 1 limit 10
-- datafusion

-- query line_addresses dialect=athena
select address, count(*) as n
from web_lines cross join unnest(regexp_extract_all(line, '\b\d{1,3}\.\d{1,3}\.\d{1,3}\.\d{1,3}\b')) as u(address)
group by 1 order by n desc, 1 limit 10
-- duckdb
select address, count(*) as n from (select unnest(regexp_extract_all(line, '\b\d{1,3}\.\d{1,3}\.\d{1,3}\.\d{1,3}\b'))
as address from web_lines) u group by 1 order by n desc, 1 limit 10
-- chdb
select address, count(*) as n
from web_lines array join extractAll(line, '\\b\\d{1,3}\\.\\d{1,3}\\.\\d{1,3}\\.\\d{1,3}\\b') as address group by 1
order by n desc, 1 limit 10

-- query domains_regex dialect=athena
select regexp_extract(query, '([^.]+\.[^.]+)$', 1) as parent, count(distinct query) as names,
avg(length(query)) as size, count(*) as n from dns where query like '%_._%' group by 1 order by n desc, 1 limit 10
-- duckdb
select nullif(regexp_extract(query, '([^.]+\.[^.]+)$', 1), '') as parent, count(distinct query) as names,
avg(length(query)) as size, count(*) as n from dns where query like '%_._%' group by 1 order by n desc, 1 limit 10
-- chdb
select nullIf(regexpExtract(query, '([^.]+\\.[^.]+)$', 1), '') as parent, count(distinct query) as names,
avg(lengthUTF8(query)) as size, count(*) as n from dns where query like '%_._%' group by 1 order by n desc, 1 limit 10
-- datafusion
select nullif(regexp_match(query, '([^.]+\.[^.]+)$')[1], '') as parent, count(distinct query) as names,
avg(length(query)) as size, count(*) as n from dns where query like '%_._%' group by 1 order by n desc, 1 limit 10

-- query beacons dialect=athena
select count(*) as n, avg(spread) as spread from (select src, query, stddev(gap) / avg(gap) as spread from (select src,
query, t - lag(t) over (partition by src, query order by t) as gap from dns where query <> '') a
where gap > 1 and gap < 3600 group by 1, 2 having count(*) > 50) b
-- chdb
select count(*) as n, avg(spread) as spread from (select src, query, stddevSamp(gap) / avg(gap) as spread
from (select src, query, t - lag(t) over (partition by src, query order by t) as gap from dns where query <> '') a
where gap > 1 and gap < 3600 group by 1, 2 having count(*) > 50) b
-- polars
-- datafusion

-- query suffix_list dialect=athena
select src, count(*) as n from dns where query like '%.google.com' or query like '%.google.net'
or query like '%.google.org' or query like '%.gooilla.com' or query like '%.gooilla.net' or query like '%.gooilla.org'
or query like '%.goontu.com' or query like '%.goontu.net' or query like '%.goontu.org' or query like '%.goodows.com'
or query like '%.goodows.net' or query like '%.goodows.org' or query like '%.goohat.com' or query like '%.goohat.net'
or query like '%.goohat.org' or query like '%.goox.com' or query like '%.goox.net' or query like '%.goox.org'
or query like '%.goonet.com' or query like '%.goonet.net' or query like '%.goonet.org' or query like '%.goocdn.com'
or query like '%.goocdn.net' or query like '%.goocdn.org' or query like '%.mozgle.com' or query like '%.mozgle.net'
or query like '%.mozgle.org' or query like '%.mozilla.com' or query like '%.mozilla.net' or query like '%.mozilla.org'
or query like '%.mozntu.com' or query like '%.mozntu.net' or query like '%.mozntu.org' or query like '%.mozdows.com'
or query like '%.mozdows.net' or query like '%.mozdows.org' or query like '%.mozhat.com' or query like '%.mozhat.net'
or query like '%.mozhat.org' or query like '%.mozx.com' or query like '%.mozx.net' or query like '%.mozx.org'
or query like '%.moznet.com' or query like '%.moznet.net' or query like '%.moznet.org' or query like '%.mozcdn.com'
or query like '%.mozcdn.net' or query like '%.mozcdn.org' or query like '%.ubugle.com' or query like '%.ubugle.net'
or query like '%.ubugle.org' or query like '%.ubuilla.com' or query like '%.ubuilla.net' or query like '%.ubuilla.org'
or query like '%.ubuntu.com' or query like '%.ubuntu.net' or query like '%.ubuntu.org' or query like '%.ubudows.com'
or query like '%.ubudows.net' or query like '%.ubudows.org' or query like '%.ubuhat.com' or query like '%.ubuhat.net'
or query like '%.ubuhat.org' or query like '%.ubux.com' or query like '%.ubux.net' or query like '%.ubux.org'
or query like '%.ubunet.com' or query like '%.ubunet.net' or query like '%.ubunet.org' or query like '%.ubucdn.com'
or query like '%.ubucdn.net' or query like '%.ubucdn.org' or query like '%.wingle.com' or query like '%.wingle.net'
or query like '%.wingle.org' or query like '%.winilla.com' or query like '%.winilla.net' or query like '%.winilla.org'
or query like '%.winntu.com' or query like '%.winntu.net' or query like '%.winntu.org' or query like '%.windows.com'
or query like '%.windows.net' or query like '%.windows.org' or query like '%.winhat.com' or query like '%.winhat.net'
or query like '%.winhat.org' or query like '%.winx.com' or query like '%.winx.net' or query like '%.winx.org'
or query like '%.winnet.com' or query like '%.winnet.net' or query like '%.winnet.org' or query like '%.wincdn.com'
or query like '%.wincdn.net' or query like '%.wincdn.org' or query like '%.redgle.com' or query like '%.redgle.net'
or query like '%.redgle.org' or query like '%.redilla.com' or query like '%.redilla.net' or query like '%.redilla.org'
or query like '%.redntu.com' or query like '%.redntu.net' or query like '%.redntu.org' or query like '%.reddows.com'
or query like '%.reddows.net' or query like '%.reddows.org' or query like '%.redhat.com' or query like '%.redhat.net'
or query like '%.redhat.org' or query like '%.redx.com' or query like '%.redx.net' or query like '%.redx.org'
or query like '%.rednet.com' or query like '%.rednet.net' or query like '%.rednet.org' or query like '%.redcdn.com'
or query like '%.redcdn.net' or query like '%.redcdn.org' group by 1 order by n desc, 1 limit 10
-- chdb
-- polars
-- datafusion

-- query retries dialect=athena
select count(*) as n from (select uid, id, query, count(*) as k from dns group by 1, 2, 3) x where k > 2
-- chdb
-- polars
-- datafusion

-- query pull_request_fields dialect=athena
select json_extract_scalar(payload, '$.action') as act,
json_extract_scalar(payload, '$.pull_request.base.repo.language') as lang_of,
count(distinct json_extract_scalar(payload, '$.pull_request.user.login')) as people,
sum(cast(json_extract_scalar(payload, '$.pull_request.additions') as bigint)) as additions_sum,
sum(cast(json_extract_scalar(payload, '$.pull_request.deletions') as bigint)) as deletions_sum,
sum(cast(json_extract_scalar(payload, '$.pull_request.changed_files') as bigint)) as changed_files_sum,
sum(cast(json_extract_scalar(payload, '$.pull_request.commits') as bigint)) as commits_sum,
sum(cast(json_extract_scalar(payload, '$.pull_request.comments') as bigint)) as comments_sum from events
where type = 'PullRequestEvent' group by 1, 2 order by people desc, additions_sum desc limit 10
-- duckdb
select (payload ->> '$.action') as act, (payload ->> '$.pull_request.base.repo.language') as lang_of,
count(distinct (payload ->> '$.pull_request.user.login')) as people,
sum(cast((payload ->> '$.pull_request.additions') as bigint)) as additions_sum,
sum(cast((payload ->> '$.pull_request.deletions') as bigint)) as deletions_sum,
sum(cast((payload ->> '$.pull_request.changed_files') as bigint)) as changed_files_sum,
sum(cast((payload ->> '$.pull_request.commits') as bigint)) as commits_sum,
sum(cast((payload ->> '$.pull_request.comments') as bigint)) as comments_sum from events where type = 'PullRequestEvent'
group by 1, 2 order by people desc, additions_sum desc limit 10
-- chdb
select JSONExtract(payload, 'action', 'Nullable(String)') as act,
JSONExtract(payload, 'pull_request', 'base', 'repo', 'language', 'Nullable(String)') as lang_of,
count(distinct JSONExtract(payload, 'pull_request', 'user', 'login', 'Nullable(String)')) as people,
sum(cast(JSONExtract(payload, 'pull_request', 'additions', 'Nullable(String)') as bigint)) as additions_sum,
sum(cast(JSONExtract(payload, 'pull_request', 'deletions', 'Nullable(String)') as bigint)) as deletions_sum,
sum(cast(JSONExtract(payload, 'pull_request', 'changed_files', 'Nullable(String)') as bigint)) as changed_files_sum,
sum(cast(JSONExtract(payload, 'pull_request', 'commits', 'Nullable(String)') as bigint)) as commits_sum,
sum(cast(JSONExtract(payload, 'pull_request', 'comments', 'Nullable(String)') as bigint)) as comments_sum from events
where type = 'PullRequestEvent' group by 1, 2 order by people desc, additions_sum desc limit 10

-- query commit_domains dialect=athena
select split_part(json_extract_scalar(c, '$.author.email'), '@', 2) as host, count(*) as n
from events cross join unnest(cast(json_extract(payload, '$.commits') as array(json))) as u(c) where type = 'PushEvent'
group by 1 order by n desc, 1 limit 3
-- duckdb
select split_part(c, '@', 2) as host, count(*) as n from (select unnest(payload ->> '$.commits[*].author.email') as c
from events where type = 'PushEvent') x group by 1 order by n desc, 1 limit 3
-- chdb
select splitByString('@', JSONExtractString(c, 'author', 'email'), 2)[2] as host, count(*) as n
from events array join JSONExtractArrayRaw(payload, 'commits') as c where type = 'PushEvent' group by 1
order by n desc, 1 limit 3

-- query parsed_payload dialect=athena
select type, sum(json_array_length(json_extract(json_parse(payload), '$.commits'))) as n from events
where type = 'PushEvent' group by 1
-- duckdb
select type, sum(json_array_length(json_extract(payload, '$.commits'))) as n from events where type = 'PushEvent'
group by 1
-- chdb
select type, sum(JSONLength(JSONExtractRaw(payload, 'commits'))) as n from events where type = 'PushEvent' group by 1

-- query tweet_words dialect=athena
select word, count(*) as n from tweets cross join unnest(regexp_extract_all(lower(text), '\p{L}{4,}')) as u(word)
group by 1 order by n desc, 1 limit 5
-- duckdb
select word, count(*) as n from (select unnest(regexp_extract_all(lower(text), '\p{L}{4,}')) as word from tweets) u
group by 1 order by n desc, 1 limit 5
-- chdb
select word, count(*) as n from tweets array join extractAll(lower(text), '\\p{L}{4,}') as word group by 1
order by n desc, 1 limit 5

-- query moments dialect=athena
select country, count(*) as n, avg(rate) as a, stddev(rate) as b, corr(rate, ratio) as c, min(lat) as d, max(lon) as e
from covid where rate > 0 and ratio > 0 group by 1 order by n desc, 1 limit 5
-- chdb
select country, count(*) as n, avg(rate) as a, stddevSamp(rate) as b, corr(rate, ratio) as c, min(lat) as d,
max(lon) as e from covid where rate > 0 and ratio > 0 group by 1 order by n desc, 1 limit 5
-- polars
-- datafusion

-- query export_numbers dialect=athena
copy (select place, updated, lat, lon, confirmed, deaths, round(rate, 2) as per_100k, ratio from covid) to '{OUT}/a.csv'
-- chdb
insert into function file('{OUT}/a.csv', CSVWithNames) select place, updated, lat, lon, confirmed, deaths,
round(rate, 2) as per_100k, ratio from covid
-- polars
covid.select("place", "updated", "lat", "lon", "confirmed", "deaths", c.rate.round(2).alias("per_100k"), "ratio")
.sink_csv("{OUT}/a.csv")
-- datafusion
-- check
select count(*) from '{OUT}/a.csv'

-- query web dialect=athena series=true
select status, count(*) as n from web group by 1 order by n desc, 1;
select path, count(*) as n from web where status = 404 group by 1 order by n desc, 1 limit 20;
select ip, count(*) as n, count(distinct path) as paths from web where status = 404
group by 1 order by n desc, 1 limit 20;
select date_trunc('hour', ts) as h, count(*) as n, sum(bytes) as sent from web group by 1 order by n desc, 1 limit 20;
select agent, count(*) as n, count(distinct ip) as addresses from web where lower(agent) like '%bot%'
group by 1 order by n desc, 1 limit 20

-- query events dialect=athena series=true
select type, count(*) as n from events group by 1 order by n desc, 1;
select repo.name, count(*) as n from events where type = 'WatchEvent' group by 1 order by n desc, 1 limit 20;
select actor.login, count(*) as n, count(distinct repo.name) as repositories from events where type = 'PushEvent'
group by 1 order by n desc, 1 limit 20;
select json_extract_scalar(payload, '$.action') as act, count(*) as n from events where type = 'IssuesEvent'
group by 1 order by n desc, 1;
select repo.name, count(*) as n, count(distinct actor.login) as people from events
where type = 'PullRequestEvent' and json_extract_scalar(payload, '$.action') = 'opened'
group by 1 order by n desc, 1 limit 20
-- duckdb
select type, count(*) as n from events group by 1 order by n desc, 1;
select repo.name, count(*) as n from events where type = 'WatchEvent' group by 1 order by n desc, 1 limit 20;
select actor.login, count(*) as n, count(distinct repo.name) as repositories from events where type = 'PushEvent'
group by 1 order by n desc, 1 limit 20;
select payload ->> '$.action' as act, count(*) as n from events where type = 'IssuesEvent'
group by 1 order by n desc, 1;
select repo.name, count(*) as n, count(distinct actor.login) as people from events
where type = 'PullRequestEvent' and (payload ->> '$.action') = 'opened' group by 1 order by n desc, 1 limit 20

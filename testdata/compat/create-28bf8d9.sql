-- What 0.2.0 added. It ran after create.sql, in the folder winnow-compat-28bf8d9.
create database r2; use r2;
-- Managed tables outside the warehouse: owner records, and replaced files in .winnow-trash.
create table owned (n int) partitioned by (k int) location 'lake/owned';
insert into owned values (1, 1), (2, 2), (3, 3); insert overwrite table owned partition (k=1) values (10); delete from owned where k = 3;
create table binned (n int) location 'lake/binned'; insert into binned values (7); drop table binned;
create external table output (n int) location 'lake/output'; insert into output values (1); insert overwrite table output values (2);
-- Sketches, sparse and dense, of numbers and of strings. A later release must hash the same values to the same registers.
create table sketches stored as parquet location 'lake/sketches' as
select size, cast(approx_set(n) as varbinary) as numbers, cast(approx_set(concat('user', n)) as varbinary) as names, cast(approx_set(n / 2e0) as varbinary) as halves,
  cast(cast(approx_set(n) as P4HyperLogLog) as varbinary) as dense, cast(tdigest_agg(n) as varbinary) as t, cast(qdigest_agg(cast(n as bigint)) as varbinary) as q
from generate_series(1, 20000) g(n) join (values (100), (20000)) s(size) on n <= size group by size;
create table sketches_as_text stored as textfile as select size, names from sketches;
-- New table properties and formats.
create external table words like file 'data/words';
create table words_copied as select * from words;
create external table pod like file 'data/pod';
create external table laid_out (ts timestamp, what string) partitioned by (account string) row format delimited fields terminated by ',' location 'data/laid_out'
  tblproperties ('winnow.layout'='{account}/{yyyy}/{MM}/{dd}', 'winnow.time.column'='ts', 'winnow.exclude'='**/*.bak');
create external table clocked (day string, clock string) row format delimited fields terminated by ',' location 'data/clocked' tblproperties ('winnow.time.event'='day + clock; zone=Europe/Berlin');
create external table striped (n bigint, s string) stored as orc location 'data/striped';
-- Views and schedules keep the rule for literals, strict mode and the new syntax.
create view without_token as select r.* exclude (token) from (select named_struct('id', 1, 'token', 'x') as r) t;
create table rates (day string, rate double) location 'lake/rates';
create external table book (day string, total double) stored by 'xlsx' location 'data/book.xlsx';
create scheduled query warned cron '0 6 * * *' disabled as insert into book select '${run.date}', sum(amount) from words;
set winnow.dialect=athena;
create view of_doubles as select 1 * 1.0 / 25 as rate, random(1) as zero, to_hex(checksum(n)) as sum from (values 1, 2) t(n);
create view rises as select * from (values (1, 5), (2, 7), (3, 9), (4, 1)) t(i, v)
  match_recognize (order by i measures first(v) as low, last(v) as high pattern (a b+) define b as v > prev(v));
create view ports as select * from json_table('[{"port":22},{"port":443}]', 'lax $[*]' columns (port integer path 'lax $.port'));
create scheduled query to_rates cron '0 7 * * *' disabled as insert into rates select '${run.date}', 1 * 1.0 / 25;
set winnow.decimal.literals=decimal;
create view of_decimals as select 1 * 1.0 / 4 as rate;
set winnow.dialect=hive;
-- The rest ran as root at a server with the users root and ann, a catalog copy, and rules that mask card. Only the catalog has these rules now.
use r2;
create table cards (card string) location 'lake/cards'; insert into cards values ('A-0001'); grant select on table cards to user ann;
create table once (n int) location 'lake/once';

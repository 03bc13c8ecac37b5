-- What format 3 added. It ran after create.sql and create-731670b.sql, in the folder winnow-compat-be8371b.
create database f3; use f3;
-- Time columns.
create external table timed (ts timestamp, what string) partitioned by (year string, month string, day string, hour string) row format delimited fields terminated by ',' location 'data/timed' tblproperties ('winnow.time.column'='ts', 'winnow.time.slack'='10m');
create external table epoch (ms bigint, what string) partitioned by (d string) row format delimited fields terminated by ',' location 'data/epoch' tblproperties ('winnow.time.column'='ms', 'winnow.time.pattern'='d=dd.MM.yyyy', 'winnow.time.zone'='Europe/Berlin', 'winnow.cache'='false');
-- Inferred tables, whose files differ in header and delimiter.
create external table guessed like file 'data/guessed';
create external table app like file 'data/app';
-- Files of external tables and exports that this warehouse wrote and replaced, and files of another program.
create external table own (n int) partitioned by (k int) location 'data/own';
insert into own values (1, 1), (2, 2), (3, 3); insert overwrite table own partition (k=1) values (10); delete from own where k = 3;
create external table others (n int) location 'data/others'; insert into others values (2);
create external table forced (n int) location 'data/forced';
set winnow.force.overwrite=true; insert overwrite table forced values (5); set winnow.force.overwrite=false;
insert overwrite directory 'data/export' select 1; insert overwrite directory 'data/export' select 2;
create external table exported (n int) location 'data/export';
create external table lingering (n int) location 'data/lingering'; insert into lingering values (1);
create table lingering_managed (n int); insert into lingering_managed values (1);
-- Managed tables.
create table escaped as select 'two\nlines' as a, 'back\\slash\001' as b, '\\N' as c, cast(null as string) as d;
create table arrays as select array(1, null) as a, named_struct('x', 'y') as s;
create table replaced as select 'first' as s; create or replace table replaced as select 'second' as s, 2 as n;
create table moved (n int) partitioned by (k int); create table giver like moved; insert into moved values (1, 1); insert into giver values (2, 2), (3, 3);
alter table moved partition (k=1) rename to partition (k=9); alter table moved exchange partition (k=2) with table giver;
create table keyed (a int, b string) stored as jsonfile; insert into keyed values (1, 'x'); alter table keyed rename column b to c;
create table narrowed (a int, b string) stored as parquet; insert into narrowed values (1, 'gone'); alter table narrowed drop column b;
create table packed (s string) tblproperties ('compression'='zstd'); insert into packed values ('z');
set winnow.dialect=athena;
create table precise as select cast(timestamp '2024-03-01 10:00:00.123456' as timestamp(6)) as t;
comment on table precise is 'six digits';
create view of_athena as select date '2024-01-31' + interval '1' month as d, time '10:30:00' as t, u.n from unnest(array[1, 2]) as u(n);
set winnow.dialect=hive;
-- Scheduled queries: covered times, a stored database, dialect and zone, a workbook with a chart, and one that is enabled.
create external table book (day date, rate double) stored by 'xlsx' location 'data/book.xlsx' tblproperties ('chart'='line', 'formats'='rate: percent');
create table spans (since string, upto string, half double);
create scheduled query to_book cron '30 6 * * *' disabled properties ('retries'='2', 'empty'='skip', 'time.limit'='10m') as insert into book select date '${run.date - 1 day}', 0.25;
set winnow.dialect=athena;
create scheduled query to_spans cron '0 7 * * *' disabled properties ('zone'='Asia/Tokyo') as insert into spans select '${run.previous}', '${run.time}', 7 / 2;
set winnow.dialect=hive;
create scheduled query far cron '0 0 29 2 *' as insert into packed values ('far');
-- The rest ran as root at a server with the users root, ann and eve, and with rules.json, which masks card and filters region for the role clerks.
use f3;
create table sales (region string, amount int, card string); insert into sales values ('north', 10, 'A-0001'), ('south', 20, 'B-0002');
create role clerks; create role staff; grant role clerks to role staff; grant role staff to user ann; grant select, insert, delete on table sales to role clerks;
create table pay_old (name string, pay int); insert into pay_old values ('n', 5); grant select (name) on table pay_old to user ann;
alter table pay_old change name who string; alter table pay_old rename to pay;
create view by_owner as select sum(pay) as total from pay; create view by_caller security invoker as select sum(pay) as total from pay;
grant select on by_owner to role public; grant select on by_caller to role public;
create table hers (card string); alter table hers set owner user ann;
create table binned (n int); insert into binned values (7); grant select on table binned to user ann; drop table binned;
grant select on table packed to user eve;
alter role staff set max_bytes = '1GiB', max_run_time = '30m';
create scheduled query as_ann cron '0 8 * * *' executed as 'ann' disabled as insert into hers select card from sales;

-- What 0.3.0 added. It ran after create.sql, in the folder winnow-compat-0c4a832.
create database r3 location 's3://b/r3'; use r3;
-- A dropped table whose files have left its folder, and a table that a rename has moved to the folder of its name.
create table binned (n int) partitioned by (k int); insert into binned values (7, 1), (8, 2); drop table binned;
create table live as select 1 as n; create table staged as select 2 as n; drop table live; alter table staged rename to live;
-- Merged files: winnow's own, and those of another program, which stay protected.
set winnow.merge.min.age=0;
create table merged (n int) stored as parquet; insert into merged values (1); insert into merged values (2); alter table merged concatenate;
create external table delivered (n int) location 'data/delivered' tblproperties ('skip.header.line.count'='1');
set winnow.force.overwrite=true; alter table delivered concatenate; set winnow.force.overwrite=false;
-- A reader for each file, a field of several types, and one that was empty in the sample.
create external table site like file 'data/site';
create external table shapes like file 'data/shapes';
-- A shared index.
create external table app (ts timestamp, id string, ip string) partitioned by (day int) stored as jsonfile location 's3://b/app' tblproperties ('winnow.index'='s3://b/index');
analyze table app compute statistics for columns `$raw`, ip;
-- Keyed sheets. The workbook has a note beside its rows and a total below them.
create external table keyed (day string, hits bigint) stored by 'xlsx' location 'data/keyed.xlsx' tblproperties ('key.columns'='day');
create external table keyed_text (day date, url string, hits bigint) stored by 'csv' location 'data/keyed.csv' tblproperties ('key.columns'='day, url');
insert into keyed_text values ('2024-03-01', '/a', 1), ('2024-03-01', '/b', 2);
-- Definitions keep their quoting and their compatibility level.
set winnow.quoting=standard; create view quoted as select "n", 'it''s' as s from live; set winnow.quoting=hive;
set winnow.compatibility=0.1;
create external table paths (id string, path string) row format serde 'org.apache.hadoop.hive.serde2.OpenCSVSerde' location 'data/paths' tblproperties ('winnow.detect'='header');
set winnow.dialect=athena;
create view level1 as select cast(1.5 as varchar) as literal, asin(2) as outside, typeof(length('a')) as length_type, from_hex('zz') is null as lenient;
create scheduled query to_keyed cron '0 6 * * *' disabled as insert into keyed select '${run.date}', length(cast(1.5 as varchar));
set winnow.compatibility=0.2;
create view level2 as select cast(1.5 as varchar) as literal, asin(2) as outside, typeof(length('a')) as length_type, random(1) as zero;

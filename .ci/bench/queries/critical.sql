-- Statements for critical.py, over the tables of shapes.toml.

-- query gzip_folder
select status, count(*), sum(sent) from alb group by 1 order by 1

-- query json_documents
select eventname, errorcode, useridentity.arn, count(*) from trail group by 1, 2, 3 order by 4 desc limit 20

-- query top_groups
select srcaddr, dstaddr, sum(bytes) from flow group by 1, 2 order by 3 desc limit 20

-- query two_distincts
select count(distinct srcaddr), count(distinct dstport), sum(bytes) from flow

-- query join
select count(*), sum(v3 * w), max(name) from facts join dims on facts.ref = dims.id

-- query sort_and_print
select srcaddr, dstaddr, bytes from flow order by bytes

-- query percentiles
select median(v3), percentile(id6, 0.99) from facts

-- query one_parquet_file
copy (select * from flow) to '{OUT}/a.parquet'

-- query one_gzip_file
copy (select * from flow where action = 'ACCEPT' and dstport = 443) to '{OUT}/a.csv.gz'

-- query partitions
copy (select *, srcport % 200 as part from flow) to '{OUT}/p' (format parquet, partition_by (part))

-- Percentiles by a partition column of text. May 11 and 12 have no rows, which is not a latency of zero; May 21 is slow.
select cast(date_add(date '2024-05-01', d) as string) as day,
  round(42.0 + d * 7 % 9, 1) as p50_ms,
  round(180.0 + d * 23 % 50 + if(d = 20, 260, 0), 1) as p95_ms,
  round(410.0 + d * 61 % 130 + if(d = 20, 720, 0), 1) as p99_ms
from (select explode(sequence(0, 29)) as d) days
where d not in (10, 11)
order by day

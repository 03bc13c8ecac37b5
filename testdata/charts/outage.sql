-- Errors in 5-minute buckets over 11 hours. Most buckets have no row; the outage is from 21:30 to 22:00.
select cast(from_unixtime(1714572000 + n * 300) as timestamp) as time,
  case when n between 90 and 95 then 180 + n * 37 % 90 else 1 + n % 4 end as errors
from (select explode(sequence(0, 132)) as n) buckets
where n between 90 and 95 or n in (0, 3, 4, 11, 17, 18, 60, 71, 88, 96, 97, 104, 132)
order by errors desc

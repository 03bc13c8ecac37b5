-- 500 series. One host has a burst of errors at 09:00.
select cast(from_unixtime(1714521600 + h * 3600) as timestamp) as time, concat('web-', lpad(cast(n as string), 3, '0')) as host,
  cast(1 + 60 / n + (h * h + n * 7) % 3 * (1 + 8 / n) + if(n = 317 and h between 9 and 10, 140, 0) as bigint) as errors
from (select explode(sequence(0, 17)) as h) hours
cross join (select explode(sequence(1, 500)) as n) hosts
order by time, host

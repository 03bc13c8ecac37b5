-- Three columns of different magnitudes, for the 24 hours of a day.
select time, requests, errors, errors / requests as error_rate
from (
  select cast(from_unixtime(1714521600 + h * 3600) as timestamp) as time,
    cast(14000 - 9000 * cos(h / 3.82) + h * 577 % 900 as bigint) as requests,
    if(h in (21, 22), 310 - h * 70 % 200, 8 + h * 7 % 19) as errors
  from (select explode(sequence(0, 23)) as h) hours
) traffic
order by time

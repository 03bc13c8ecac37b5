-- A row for each hour and status. Status 500 occurs only from 14:00 to 16:00, when 200 drops.
select cast(from_unixtime(1714521600 + h * 3600) as timestamp) as time, status, count(*)
from (select explode(sequence(0, 23)) as h) hours
cross join (values (200), (404), (500)) statuses (status)
cross join (select explode(sequence(1, 900)) as n) requests
where n <= case status
  when 200 then 550 - 300 * cos(h / 3.82) - if(h between 14 and 16, 420, 0)
  when 404 then 70 + h * 17 % 40
  else if(h between 14 and 16, 380 + h * 31 % 60, 0) end
group by 1, 2 order by 1, 2

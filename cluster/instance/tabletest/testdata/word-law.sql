-- The queries of TestWordsChangeNoOtherRows, apart from the calls that it generates. t has the columns id, x and y.
-- u has the same values in another notation, and typed has them without words. # is a value as a constant, and @ as
-- a string. A line that does not begin with select or with is an expression over t.
x = y
x <> y
x <=> y
x is distinct from y
x < y
x >= y
x = #
x <> #
x > #
x <=> #
x = @
x <> @
x <= @
x <=> @
x = concat(@, '')
x between @ and y
x not between # and y
x in (#, y)
x in (@, @)
x not in (@, y)
x is null
x is not null
x is true
x is not false
not x
x and y
x or y
x + y
x - y
x * 2
x / 2
x / y
x % 7
x div 2
x & 5
x | y
x ^ 1
~x
-x
+x
x + 1
x + interval '1' day
x - interval '1' month
x at time zone 'Asia/Tokyo'
extract(day from x)
extract(hour from x)
extract(epoch from x)
floor(x to month)
cast(x as bigint)
cast(x as decimal(12,2))
cast(x as double)
cast(x as boolean)
cast(x as date)
cast(x as timestamp)
cast(x as timestamp with time zone)
try_cast(x as double)
try_cast(x as date)
cast(array[x, y] as array<double>)
cast(array[x, y] as array<timestamp>)
try(x)
map(y, 1, coalesce(x, y), 2)
format('%.1f %s', y, id)
format('%s %03d', id, y)
format('%tF', y)
case when id > 2 then x else y end
case when id > 2 then # else x end
case when id > 2 then null else x end
case when x then 1 else 0 end
case x when y then 1 when # then 2 end
(x, id) > (y, 3)
(x, id) = (y, id)
(x, 1) in ((#, 1), (y, 1))
array[x] = array[y]
array[x] = array[#]
array[x, y] < array[y, x]
array[x, y][1]
array[x] || array[y]
named_struct('a', x).a
transform(array[x, y], v -> v)
transform(array[x, y], v -> v > y)
filter(array[x, y], v -> v = x)
any_match(array[x], v -> v >= #)
all_match(array[x], v -> v = y)
none_match(array[x], v -> v is null)
reduce(array[x, y], y, (s, v) -> if(v > s, v, s), s -> s)
reduce(array[x, y], 0e0, (s, v) -> s + v, s -> s)
zip_with(array[x], array[y], (a, b) -> a > b)
array_sort(array[x, y], (a, b) -> if(a < b, 1, if(a = b, 0, -1)))
map_values(map_filter(map(array['a', 'b'], array[x, y]), (k, v) -> v > #))
map_values(transform_values(map(array['a'], array[x]), (k, v) -> v))
map_keys(transform_keys(map(array['a'], array[y]), (k, v) -> v))
map_values(map_zip_with(map(array['a'], array[x]), map(array['a'], array[y]), (k, a, b) -> a = b))
select id from t where x
select id from t order by x, id desc limit 4
select id from t order by x desc nulls first, id limit 4
select id from t order by y fetch first 4 rows with ties
select id from (select * from t sort by x, id limit 3) s
select distinct x from t
select distinct array[y], named_struct('a', y) from t
select distinct map(array['a'], array[y]) from t
select x, count(*) from t group by x
select x, y, count(*) from t group by all
select y, x, count(*), grouping(x) from t group by rollup (y, x)
select y, count(*) from t group by y having y > # order by y limit 1
select count(distinct x), count(distinct y), count(distinct x, y) from t
select sum(distinct x), avg(distinct x) from t
select cardinality(array_agg(distinct y)) from t
select array_agg(id order by x desc, id) from t
select percentile_disc(0.5) within group (order by x) from t
select rank(#) within group (order by x) from t
select approx_top_k(y, 1), approx_most_frequent(1, y, 9) from t
select count(*) filter (where x > y) from t
select id, count(*) over (partition by x), dense_rank() over (order by x desc) from t
select id, count(*) over (order by x range between 75 preceding and current row) from t
select id, count(*) over (order by x range between interval '20' day preceding and current row) from t
select id, count(*) over (order by x groups 1 preceding), sum(id) over (order by x, id rows 1 preceding) from t
select id, count(distinct x) over (), max(row(x, id)) over (order by id) from t where x is not null
select id, last_value(x) ignore nulls over (order by id) > y, nth_value(x, 2) over (order by id) > y from t
select id from t qualify row_number() over (partition by y order by x, id) = 1
select a.id, b.id from t a join u b on a.x = b.x
select a.id, b.id from t a join typed b on a.x = b.y
select a.id, b.id from t a join u b on a.x >= b.x and a.x <= b.x
select a.id, b.id from t a left join u b on a.x <=> b.x
select a.id, b.id from t a join u b on array[a.y] = array[b.y]
select a.id, b.id from t a join u b on array_contains(array[a.x, a.y], b.y)
select a.id, b.id from t a join typed b on array_contains(array[a.x, a.y], b.y)
select a.id, b.id from t a join typed b on a.y = cast(b.y as varchar(40))
select a.id, array_max(array[a.y, b.y]), array_sort(array[a.y] || array[b.y]) from t a join u b on b.id = 1
select max(x), count(*) from t full join u using (x)
select a.id, b.y from t a asof join u b on a.y > b.y
select a.id, b.id from t a asof join u b on a.y = b.y and a.id > b.id
select id from t where x in (select y from u where id < 4)
select id from t where x not in (select y from u where id < 4)
select id, (x, y) in (select y, x from u) from t
select id from t where x > all (select y from u where id < 3)
select id from t where x = any (select y from typed)
select id from t where exists (select 1 from u where u.y = t.x)
select id, (select count(*) from u where u.y < t.x), (select count(*) from u where u.y = t.x) from t
select id from t where x > (select y from u where id = 2)
select id, (select y from u where u.id = t.id) > x from t
select x from t union select y from u
select x from t union select y from typed
select y from t intersect select y from u
select y from t intersect all select y from t where id > 2
select y from t except select y from u where id = 2
select y from t except all select y from u where id = 2
select max(x) from (select null as x union all select x from t union all select y from u) s
select max(a[1]) from (select array[x, y] as a from t union all select array[y, x] from u) s
select max(x) from (select id from t union all by name select x from u) s
select max(v) from t cross join unnest(array[x, y]) as e(v)
select max(v) from t cross join unnest(array[x], array[y]) with ordinality as e(v, w, n)
select max(v) from t unpivot (v for k in (x, y))
select * from (select x, id % 2 as k from t) s pivot (max(x) for k in (0, 1))
select * from (select x, id from t) s pivot (count(id) for x in (# as n))
with c as (select * from t) select max(a.x), count(*) from c a join c b on a.x = b.y
with recursive r(v, n) as (select x, 1 from t union all select v, n + 1 from r where n < 2) select max(v) from r
with recursive r(v) as (select y from t where id = 2 union select y from t join r on v = y) select count(*) from r
select n, max(m) from t match_recognize (order by id measures count(*) n, last(y) m pattern (a b+) define b as y >= prev(y)) group by n
select n from t match_recognize (partition by y order by x measures count(*) n pattern (a+) define a as true)
select max(x), array_max(max(a)), max(s.f), count(x) from stored

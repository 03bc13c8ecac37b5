select o, count(*), count(i), count(distinct i), sum(i), min(i), max(i), avg(i) from edges group by o
select o, sum(b), avg(b), min(b), max(b) from edges where b < 5000000000 group by o
select o, sum(n), avg(n), min(n), max(n), count(distinct n) from edges group by o
select sum(n), avg(n) from edges where n is null
select o, min(d), max(d), count(distinct d) from edges group by o
select min(s), max(s), count(distinct s), min(y), max(y), min(m), max(m), bool_and(o), bool_or(o), count_if(o) from edges
select count(*) filter (where i > 1), sum(i) filter (where o), count(distinct s) filter (where i is null) from edges
select sum(distinct i), avg(distinct n), sum(distinct n) from edges
select variance(i), var_samp(i), stddev(i), stddev_samp(i), covar_pop(i, b), covar_samp(i, b), corr(i, id), regr_slope(i, id), regr_intercept(i, id), regr_count(i, b) from edges where i between -5000 and 5000
select var_samp(id), stddev_samp(id), corr(id, id), skewness(id), kurtosis(id), geometric_mean(id) from edges where id = 1
select skewness(id), kurtosis(id), geometric_mean(id + 1), max_by(id, id), min_by(s, id), approx_distinct(id) > 0 from edges
select size(collect_list(s)), size(collect_set(s)), size(array_agg(s)), size(histogram(s)) from edges
select size(collect_list(s)), size(collect_set(s)), array_agg(s), listagg(s, ',') from edges where id < 0
select o, any_value(1), listagg(cast(o as string), ',') from edges group by o
select i, o, count(*) from edges group by i, o having count(*) > 1
select i % 3 as r, count(*) c from edges group by i % 3 order by c desc, r limit 2
select length(s) + 1 as k, sum(id) from edges where s <> 'a' group by length(s) + 1 order by k
select i, o, grouping__id, count(*) from edges group by i, o with cube
select i, o, count(*), sum(id) from edges group by i, o with rollup
select i, o, count(*) from edges group by i, o grouping sets ((i, o), (o), (i))
select i, o, count(*) from edges where id < 0 group by i, o with rollup
select o, grouping(o), count(*), sum(i) from edges group by rollup(o)
select length(s), o, count(*) from edges group by length(s), o with rollup
select count(*) from edges where id < 0
select count(*) from edges where id < 0 group by i
select distinct i, o from edges
select count(*) from (select distinct s from edges) q
select 'x', 1 from edges where id < 3 group by 'x'
select x.id, z.id from edges x join edges z on x.i = z.i and x.id < z.id
select x.id, z.id from edges x left join edges z on x.id = z.id + 50 order by x.id
select x.id, z.id from edges x right join edges z on x.id = z.id + 50
select x.id, z.id from edges x full join edges z on x.id = z.id + 50
select x.id, z.k from edges x left join (select id + 1 as k, 7 as seven from edges where id > 50) z on x.id = z.k where z.seven is null
select x.id, z.seven from edges x left join (select id, 7 as seven from edges where id > 50) z on x.id = z.id
select x.id, z.id from edges x full join (select * from edges where id > 50) z on x.id = z.id and x.o
select count(*) from edges x, edges z where x.id < 3 and z.id < 4
select count(*) from edges x cross join edges z where x.s = z.s
select x.id, z.id from edges x join edges z on x.i <=> z.i where x.id < 10 and z.id < 10
select id from edges where i in (select i from edges where id < 5)
select id from edges where i not in (select i from edges where id < 5 and i is not null)
select id from edges where i not in (select i from edges)
select id from edges where i not in (select i from edges where id < 0)
select id, i in (select i from edges where id < 5) from edges
select id, i in (select i from edges where id < 5 and i is not null) from edges
select id, i not in (select i from edges where id < 0) from edges
select id from edges x where exists (select 1 from edges z where z.i = x.id)
select id from edges x where not exists (select 1 from edges z where z.i = x.id and z.s <> x.s)
select id, exists (select 1 from edges z where z.i = x.id) from edges x
select id from edges x where exists (select 1 from edges z where z.id > x.id and z.s = x.s) or id < 3
select id from edges x where s in (select s from edges z where z.o = x.o and z.id < 10)
select id from edges where i > (select avg(i) from edges)
select id from edges x where i > (select avg(z.i) from edges z where z.o = x.o)
select id, (select count(*) from edges z where z.i = x.i) from edges x
select id, (select max(id) from edges) - id from edges
select id, (select id from edges where id < 0) from edges
select id, (select s from edges where id = 7) from edges where id < 5
select id, i, row_number() over (order by i, id), rank() over (order by i), dense_rank() over (order by i desc) from edges
select id, percent_rank() over (order by i), cume_dist() over (order by i), ntile(7) over (order by id) from edges
select id, sum(i) over (partition by o order by id), count(*) over (partition by o), avg(n) over (order by id rows between 2 preceding and 1 following) from edges where i < 10000
select id, sum(id) over (order by id rows between unbounded preceding and 1 preceding), max(id) over (order by id range between 3 preceding and current row) from edges
select id, lag(i) over (order by id), lead(i, 2) over (order by id), lag(i, 1, -5) over (order by id) from edges
select id, lag(i) ignore nulls over (order by id), lead(s) ignore nulls over (order by id) from edges
select id, first_value(i) over (order by id), last_value(i) over (order by id), nth_value(i, 2) over (order by id rows between unbounded preceding and unbounded following) from edges
select id, last_value(i, true) over (order by id), first_value(i) ignore nulls over (order by id) from edges
select o, rank() over (order by count(*) desc, o), sum(count(*)) over (order by o) from edges group by o
select * from (select id, row_number() over (partition by o order by id) r from edges) q where r <= 2
select id, r + 1 as q from (select id, rank() over (order by i) r from edges) t where r > 3 order by q, id limit 5
select id, sum(r) over (order by id) from (select id, rank() over (order by i) r from edges) t
select id from edges qualify row_number() over (partition by o order by id desc) = 1
select i from edges union select b from edges
select i from edges union all select id from edges
select i from edges intersect select id from edges
select i from edges except select id from edges
select i from edges except all select id from edges where id < 3
select o from edges intersect all select o from edges where id < 10
select * from (select i from edges union all select id from edges) q where i > 3 order by i limit 7
(select id from edges order by id limit 2) union all (select id from edges order by id desc limit 2)
select 1 as a, 'x' as b union all select 2, 'y' order by a desc
with q as (select id, i from edges where i is not null) select x.id, z.i from q x join q z on x.id = z.id + 1
with q as (select o, count(*) n from edges group by o) select * from q where n = (select max(n) from q)
select id, e from edges lateral view explode(a) t as e
select id, e from edges lateral view outer explode(a) t as e
select id, k, e from edges lateral view posexplode(l) t as k, e
select id, k, v from edges lateral view explode(p) t as k, v
select id, e, f from edges lateral view explode(a) t as e lateral view explode(l) w as f where e > 1
select explode(array(1, 2, 3))
select id, f, g from edges lateral view inline(array(struct(1, 'a'), struct(2, 'b'))) t as f, g where id < 3
select e.x, e.y from (select explode(array(named_struct('x', 1, 'y', 'a'), named_struct('x', 2, 'y', 'b'))) as e) t
select id from edges order by i, id limit 10
select id from edges order by i desc, id desc limit 10
select id from edges order by i nulls last, id limit 60
select id from edges order by i desc nulls last, id limit 5 offset 3
select id as i, i as id from edges order by id, i limit 10
select -id as id from edges order by id limit 3
select i + 1 as i from edges order by i limit 20
select s from edges order by length(s) desc, id limit 5
select d, id from edges where d <> 0 or d is null order by d, id
select s, id from edges order by s, id
select `id` as `select`, s as `My Name`, i as `ü` from edges where id < 3
select id, id from edges where id < 3
select x.*, z.id from edges x join edges z on x.id = z.id where x.id < 2
select 1
select 1 as a where 1 = 0
select current_date = current_date, current_timestamp is not null
select * from (values (1, 'a'), (2, null)) t (x, y)
select case when i > 1 then 'many' when i = 1 then 'one' else null end, if(o, 1, 2), coalesce(i, id), nvl(s, '-') from edges
select id from edges where not (i > 1 or s = 'a') and (o or i is null)
select id from edges where i between 1 and 10 and s not in ('a', 'b')
select id from edges where y between date '2000-01-01' and date '2021-01-01' and m > timestamp '1970-01-01 00:00:00'
select cast(count(*) as string) || ' rows' from edges
select m['a'] from (select map('a', id) as m from edges) t
select substr(input__file__name, -8) from edges where id < 2
select id, year(t), month(t), quarter(t), day(t), weekofyear(t), dayofweek(t), day_of_week(t), dayofyear(t), hour(t), minute(t), second(t) from edges
select id, year(m), year(y), hour(m), second(m), hour(y), weekofyear(m), datediff(m, t), datediff(y, '2020-01-01'), to_date(t), last_day(t), last_day(m) from edges
select id, date_add(t, 2), date_sub(m, 3), add_months(t, 1), add_months(y, -13), next_day(t, 'TU'), trunc(y, 'MM'), trunc(t, 'YEAR') from edges
select id, date_format(m, 'yyyy-MM-dd HH:mm:ss'), date_format(t, 'EEE d MMM yy'), from_unixtime(b, 'yyyy/MM/dd'), date_format(y, 'MMMM hh a') from edges where b between 0 and 100000000000
select id, round(d, 2), round(d), round(d, 0), round(n, 1), round(n), round(i), greatest(d, 1.5D), least(d, 1.5D), greatest(i, 3), least(s, 'b') from edges
select id, parse_url(u, 'HOST'), parse_url(u, 'PATH'), parse_url(u, 'QUERY'), parse_url(u, 'REF'), parse_url(u, 'PROTOCOL'), parse_url(u, 'QUERY', 'q') from edges
select o, median(id), percentile(id, 0.25D), percentile_cont(id, 0.9D) from edges group by o
select id, get_json_object(j, '$.a'), get_json_object(j, '$.b.c'), get_json_object(j, '$.a[1]'), json_extract(j, '$.b'), json_extract_scalar(j, '$.b') from edges
select id, substring_index(s, ',', 2), substring_index(s, ',', -1), split_part(s, ',', 2), split(s, ',')[1], initcap(s), mask(s), regexp_extract(s, '(a+)b', 1) from edges
select id, concat(s, '-', w), concat_ws('/', s, w), concat_ws('+', l), lpad(s, 4, '-'), rpad(s, 4), repeat(s, 2), space(3), ascii(s), trim(s), length(s) from edges
select id, s rlike 'a+b', s rlike '', regexp_replace(s, '(a)', '<$1>'), regexp_count(s, 'a'), s ilike 'A%', s like '%\\%', s like 'a_b%' from edges
select id, a[0], a[5], a[i], p['a'], size(a), size(p), sort_array(l), array_contains(a, 2), array_min(a), array_max(a), array_join(l, '-') from edges
select id, map('a', i, 'b', 2)['a'], struct(i, s).col1, named_struct('x', i).x, transform(a, v -> v + 1), filter(a, v -> v > 1), reduce(a, 0, (x, v) -> x + v) from edges where i < 1000000 or i is null
select id, md5(s), sha1(s), sha2(s, 256), crc32(s), hex(s), hex(i), unhex(w) is null, base64(s), bin(i), chr(65), hex(to_utf8(s)) from edges
select id, i + i, i * 3, i - 2147483647, cast(i as tinyint), cast(b as int), -i, i % 7, i / 3, pmod(i, 7), b div 7, i div 0 from edges where i <> -2147483648
select id, url_extract_host(u), url_extract_path(u), url_extract_query(u), url_extract_fragment(u), url_extract_protocol(u), url_extract_port(u), url_extract_parameter(u, 'q') from edges
select id, from_iso8601_timestamp(t) from edges where t like '%T%' or t like '%-%-%' and t not like '% %' and t <> '2020-02-30' and t <> '2020-5-6'
select id, m + interval '1' day, m - interval '90' minute, m + interval '2' month, y + interval '1' month, y - interval '1' day, y + interval '1' hour, m - interval '-1' hour from edges
select id, rpad(s, 4, ''), lpad('x', 3, s) from edges
select id, e, f, g from edges lateral view json_tuple(j, 'a', 'b', 'c d') t as e, f, g
select json_tuple(j, 'a', 'b') from edges
select id, from_utf8(to_utf8(s)), string(unbase64(base64(s))), replace(s, 'a', '-'), replace(s, '', '-') from edges
select id, get_json_object(j, '$.a[0]'), from_iso8601_timestamp('x') is null from edges
select percentile_approx(id, 0.5D) > 0, approx_distinct(s) > 5 from edges
select id, from_iso8601_date(t) from edges
select id, from_iso8601_timestamp(t) from edges
select id, bitwise_left_shift(b, 2), bitwise_right_shift(b, 1), bitwise_right_shift_arithmetic(b, 1), split_to_map('a=1', '&', '=')['a'] from edges
select id, 2 in (i, null), 2 not in (i, b), 'a' in (s, w, null), 1.0 in (n, null) from edges
select concat('$', '{env:HOME}'), concat(s, '$', '{system:user.name}; -- x') from edges
select id, conv(w, 10, 2), conv(i, 10, 16) from edges
select id, size(combinations(a, size(a) - 1)) from edges where size(a) > 0
select id, null from edges
select distinct i, 0, 3 from edges
select i, count(*) from (select 2 as k, i from edges) q group by k, i
select i, id from (select 1 as k, i, id from edges) q order by k, id limit 9
select id, coalesce(b = 1, false), coalesce(i > 1, true), nvl(o, false), coalesce(o and i > 1, false), coalesce(s like 'a%', o, false), coalesce(b = 1, o) from edges
select id, istrue(b = 1), isfalse(b = 1), isnottrue(b = 1), isnotfalse(b=1), (i > 1) is true, (s = 'a') is not false from edges
select id, case when b = 1 then true else false end, case when b = 1 then false else true end, case when b is not null then b = 1 else false end, if(b = 1, o, false), case when b = 1 then true end, nullif(b = 1, false), nullif(o, true) from edges
select id from edges where not coalesce(b = 1, false)
select id, b = b, b <> b, b >= b, d = d, not (b = 1) or b = 1, b * 0, b - b, b in (1, null), i not in (1, 2, null), b = 1 and b = 2, b > 1 or b <= 1, (b = 1) = true from edges
select id, cast(cast(d as int) as double), cast(cast(n as int) as decimal(10,2)), cast(w as int) is null, cast(cast(b as int) as bigint), cast(t as date) is not null, (i / 0) is null, (i / i) is null, cast(w as int) = 12, cast(n as decimal(4,1)) is null from edges
select count(cast(w as int)), count(i / i), count(cast(t as date)), count(a[1]), count(p['b']) from edges
select id from edges where cast(w as int) is null and a[1] is null
select id from edges where (i / i) is not null
select x.id from edges x join edges z on cast(x.w as int) = z.i
select a, l, p, named_struct('x', i, 'y', m, 'z', y, 'n', n, 's', s, 'o', o), array(n), array(s, null), map('a', i, 'b', 2, 'c', 3, 'd', 4, 'e', id, 'f', 6)['e'] from edges
select id, coalesce(s, 'zz') <=> case when o then s else w end, nullif(i, b), nullif(i, 1.25) from edges
select i, o, count(*) from edges where false group by i, o grouping sets ((i), (o))
select id, 1 <> d, d <> 1, 1 < d, 1 >= d, -i, abs(i), pmod(-i, i), pmod(i, 7), y + i, from_unixtime(b), strpos(s, s), instr(s, s), locate(s, s) from edges
select id, add_months(y, i) from edges
select id, add_months(y, -24241), add_months(y, -24235), add_months(y, 95755), add_months(y, 95758) from edges
select id, split_to_map(concat('a=1=2&b=', w), '&', '=')['a'], split_to_map(concat('k=', s), j, '=')['k'], size(split_to_map(substr(s, 99), '&', '=')) from edges

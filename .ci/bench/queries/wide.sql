-- The wide suite. queryfile.py describes the format of this file, and wide_tables.py the tables.
-- query regex_extract_section
select regexp_extract(url, '^/([a-z]+)/', 1) as s, count(*) as c from weblogs group by 1 order by c desc, s
-- query regex_extract_browser
select regexp_extract(user_agent, '(Firefox|Chrome|Version|Trident|curl|okhttp)/([0-9]+)', 1) as b, regexp_extract(user_agent, '(Firefox|Chrome|Version|Trident|curl|okhttp)/([0-9]+)', 2) as v, count(*) as c from weblogs group by 1, 2 order by c desc, b, v
-- query regex_replace_ids
select regexp_replace(regexp_replace(url, '\\?.*$', ''), '[0-9]+', ':id') as p, count(*) as c, avg(latency_ms) from weblogs group by 1 order by c desc, p limit 20
-- duckdb
select regexp_replace(regexp_replace(url, '\?.*$', ''), '[0-9]+', ':id', 'g') as p, count(*) as c, avg(latency_ms) from weblogs group by 1 order by c desc, p limit 20
-- query regex_rlike_bots
select count(*), sum(bytes) from weblogs where user_agent rlike '(?i)bot|crawl|spider|slurp|curl|wget|python|headless'
-- duckdb
select count(*), sum(bytes) from weblogs where regexp_matches(user_agent, '(?i)bot|crawl|spider|slurp|curl|wget|python|headless')
-- chdb
select count(*), sum(bytes) from weblogs where match(user_agent, '(?i)bot|crawl|spider|slurp|curl|wget|python|headless')
-- query regex_replace_tags
select regexp_replace(source, '<[^>]+>', '') as s, count(*) as c from tweets group by 1 order by c desc, s
-- duckdb
select regexp_replace(source, '<[^>]+>', '', 'g') as s, count(*) as c from tweets group by 1 order by c desc, s
-- query regex_lookaround
select count(*) from weblogs where user_agent rlike '^(?!.*Chrome).*Safari/\\d+'
-- duckdb
select count(*) from weblogs where regexp_matches(user_agent, 'Safari/\d+') and not regexp_matches(user_agent, 'Chrome')
-- query regex_rlike_words
select count(*) from weblogs where user_agent rlike 'Googlebot|bingbot|YandexBot'
-- duckdb
select count(*) from weblogs where regexp_matches(user_agent, 'Googlebot|bingbot|YandexBot')
-- query regex_extract_from_line
select regexp_extract(line, '"followers_count":(\\d+)', 1) as f, count(*) as c from tweet_lines where line rlike '(?i)bieber' group by 1 order by c desc, f limit 20
-- duckdb
select regexp_extract(line, '"followers_count":(\d+)', 1) as f, count(*) as c from tweet_lines where regexp_matches(line, '(?i)bieber') group by 1 order by c desc, f limit 20
-- query url_host
select parse_url(referrer, 'HOST') as h, count(*) as c from weblogs where referrer is not null group by 1 order by c desc, h limit 6
-- duckdb
select split_part(referrer, '/', 3) as h, count(*) as c from weblogs where referrer is not null group by 1 order by c desc, h limit 6
-- chdb
select domain(referrer) as h, count(*) as c from weblogs where referrer is not null group by 1 order by c desc, h limit 6
-- query url_path_athena dialect=athena
select url_extract_path(url) as p, count(*) as c from weblogs where url_extract_parameter(url, 'q') like '%berlin%' group by 1 order by c desc, p limit 20
-- duckdb
select split_part(url, '?', 1) as p, count(*) as c from weblogs where regexp_extract(url, '[?&]q=([^&]*)', 1) like '%berlin%' group by 1 order by c desc, p limit 20
-- query url_query_map
select k, count(*) as c, count(distinct v) from weblogs lateral view explode(str_to_map(split(url, '\\?')[1], '&', '=')) t as k, v group by k order by k
-- duckdb
select split_part(p, '=', 1) as k, count(*) as c, count(distinct split_part(p, '=', 2)) from (select unnest(string_split(string_split(url, '?')[2], '&')) as p from weblogs) group by k order by k
-- query split_word_count
select w, count(*) as c from tweets lateral view explode(split(lower(text), '\\s+')) t as w where w <> '' group by w order by c desc, w limit 20
-- duckdb
select w, count(*) as c from (select unnest(regexp_split_to_array(lower(text), '\s+')) as w from tweets) where w <> '' group by w order by c desc, w limit 20
-- query split_subnet
select concat_ws('.', split(ip, '\\.')[0], split(ip, '\\.')[1], split(ip, '\\.')[2]) as net, count(*) as c from weblogs group by 1 order by c desc, net limit 20
-- duckdb
select concat_ws('.', string_split(ip, '.')[1], string_split(ip, '.')[2], string_split(ip, '.')[3]) as net, count(*) as c from weblogs group by 1 order by c desc, net limit 20
-- query split_positions
select pos, count(*) as c, count(distinct part) from weblogs lateral view posexplode(split(url, '/')) t as pos, part group by pos order by pos
-- duckdb
select pos - 1, count(*) as c, count(distinct part) from (select unnest(l) as part, generate_subscripts(l, 1) as pos from (select string_split(url, '/') as l from weblogs)) group by pos order by pos
-- query json_get_one
select get_json_object(line, '$.user.location') as l, count(*) as c from tweet_lines group by 1 order by c desc, l
-- duckdb
select line ->> '$.user.location' as l, count(*) as c from tweet_lines group by 1 order by c desc, l
-- chdb
select JSONExtractString(line, 'user', 'location') as l, count(*) as c from tweet_lines group by 1 order by c desc, l
-- query json_get_six
select get_json_object(line, '$.lang') as l, get_json_object(line, '$.user.verified') as v, sum(cast(get_json_object(line, '$.retweet_count') as bigint)), sum(cast(get_json_object(line, '$.favorite_count') as bigint)), max(cast(get_json_object(line, '$.user.followers_count') as bigint)), count(distinct get_json_object(line, '$.user.screen_name')) from tweet_lines group by 1, 2 order by l, v
-- duckdb
select j[1] as l, j[2] as v, sum(j[3]::bigint), sum(j[4]::bigint), max(j[5]::bigint), count(distinct j[6]) from (select json_extract_string(line, ['$.lang', '$.user.verified', '$.retweet_count', '$.favorite_count', '$.user.followers_count', '$.user.screen_name']) as j from tweet_lines) group by 1, 2 order by l, v
-- query json_tuple_nested
select l, loc, count(*) as c, sum(cast(r as bigint)) from tweet_lines lateral view json_tuple(line, 'lang', 'retweet_count', 'user') a as l, r, u lateral view json_tuple(u, 'location') b as loc group by l, loc order by c desc, l, loc limit 20
-- duckdb
select j[1] as l, j[3] as loc, count(*) as c, sum(j[2]::bigint) from (select json_extract_string(line, ['$.lang', '$.retweet_count', '$.user.location']) as j from tweet_lines) group by 1, 2 order by c desc, l, loc limit 20
-- query time_parse_nginx
select from_unixtime(unix_timestamp(`time`, 'dd/MMM/yyyy:HH:mm:ss Z'), 'yyyy-MM-dd HH') as h, count(*) as c from nginx group by 1 order by h
-- duckdb
select strftime(strptime(time, '%d/%b/%Y:%H:%M:%S +0000'), '%Y-%m-%d %H') as h, count(*) as c from nginx group by 1 order by h
-- chdb
select formatDateTime(parseDateTime(time, '%d/%b/%Y:%H:%i:%s %z'), '%Y-%m-%d %H') as h, count(*) as c from nginx group by 1 order by h
-- query time_format_minutes
select date_format(ts, 'yyyy-MM-dd HH:mm') as m, count(*) as c, max(latency_ms) from weblogs group by 1 order by c desc, m limit 20
-- duckdb
select strftime(ts, '%Y-%m-%d %H:%M') as m, count(*) as c, max(latency_ms) from weblogs group by 1 order by c desc, m limit 20
-- query time_zone_hours
select to_date(from_utc_timestamp(ts, 'America/New_York')) as d, hour(from_utc_timestamp(ts, 'America/New_York')) as h, count(*) from weblogs group by 1, 2 order by d, h
-- duckdb
select (ts at time zone 'UTC' at time zone 'America/New_York')::date as d, hour(ts at time zone 'UTC' at time zone 'America/New_York') as h, count(*) from weblogs group by 1, 2 order by d, h
-- chdb
select toDate(ts, 'America/New_York') as d, toHour(ts, 'America/New_York') as h, count(*) from weblogs group by 1, 2 order by d, h
-- query time_iso_round_trip dialect=athena
select day_of_week(from_iso8601_timestamp(to_iso8601(ts)) at time zone 'Asia/Tokyo') as d, count(*) from weblogs group by 1 order by d
-- duckdb
select isodow(strftime(ts, '%Y-%m-%dT%H:%M:%S.%g')::timestamptz at time zone 'Asia/Tokyo') as d, count(*) from weblogs group by 1 order by d
-- query text_case_lower
select case when lower(user_agent) like '%bot%' then 'bot' when lower(user_agent) like '%iphone%' or lower(user_agent) like '%android%' then 'mobile' when lower(user_agent) like '%windows%' then 'windows' when lower(user_agent) like '%mac os%' then 'mac' when lower(user_agent) like '%linux%' then 'linux' else 'other' end as k, count(*) as c from weblogs group by 1 order by c desc
-- query text_concat_keys
select concat(method, ' ', cast(status as string), ' ', upper(substr(url, 2, 5)), ' ', lpad(cast(bytes % 100 as string), 3, '0')) as k, count(*) as c from weblogs group by 1 order by c desc, k limit 20
-- query text_in_list
select status, count(*) from weblogs where ip in ('195.91.22.63', '232.247.15.67', '68.177.22.26', '11.141.243.27', '43.73.209.14', '193.224.17.30', '119.188.209.172', '157.5.239.194', '140.31.209.219', '237.46.198.166', '45.148.178.239', '192.159.105.207', '240.241.94.99', '73.150.1.131', '136.160.227.239', '84.97.4.183', '193.239.28.8', '102.90.107.96', '180.57.2.52', '250.94.8.118', '202.149.53.90', '167.200.10.248', '244.52.232.170', '158.84.94.90', '126.45.78.144', '150.121.166.126', '36.171.45.154', '146.109.166.5', '148.166.145.184', '1.181.155.148', '10.2.159.111', '178.31.211.247', '180.182.204.9', '160.134.133.80', '160.210.55.127', '206.209.65.212', '216.217.103.142', '173.5.229.165', '71.223.52.188', '176.190.43.145', '167.187.235.82', '172.65.96.137', '242.154.199.227', '210.173.54.76', '106.243.226.104', '233.252.21.31', '254.106.8.239', '160.143.209.79', '153.12.73.120', '199.224.139.118', '123.58.147.147', '223.131.98.165', '211.180.33.153', '96.254.22.222', '9.149.36.37', '1.50.18.212', '93.247.90.15', '225.22.128.224', '124.152.236.180', '214.86.151.129', '231.185.21.105', '213.117.64.49', '5.168.125.33', '217.201.163.149', '168.201.217.43', '5.186.215.80', '46.58.228.104', '165.172.109.22', '120.211.167.130', '196.212.215.192', '107.154.181.178', '232.184.92.90', '25.221.124.242', '105.143.240.143', '75.221.248.32', '26.253.196.250', '235.167.100.16', '239.5.142.179', '86.65.24.194', '101.128.222.160', '39.15.108.54', '117.181.53.155', '166.98.237.26', '172.40.3.206', '143.136.240.31', '191.79.21.198', '42.180.82.33', '227.95.87.29', '61.84.240.22', '231.114.90.34', '66.183.3.131', '194.15.123.79', '42.253.186.221', '138.92.167.158', '91.107.185.160', '235.45.77.130', '209.3.204.204', '112.36.127.2', '30.55.59.63', '132.210.20.240', '178.167.77.204', '226.22.5.159', '62.113.232.217', '234.126.113.218', '154.184.96.109', '226.154.209.2', '200.40.76.144', '73.81.143.174', '132.30.228.49', '215.95.42.112', '217.68.215.52', '213.123.60.235', '165.60.168.89', '129.188.239.8', '154.241.22.156', '214.22.184.146', '50.172.249.158', '159.26.200.232', '118.103.196.138', '13.141.34.204', '95.47.248.2', '7.126.1.140', '250.148.117.50', '110.189.124.177', '189.2.43.145', '92.61.62.3', '227.6.65.166', '194.102.133.34', '4.181.85.215', '27.81.165.186', '153.119.185.30', '120.12.216.243', '110.57.20.82', '54.231.32.167', '223.5.152.208', '177.252.137.109', '147.218.4.61', '80.220.26.17', '148.196.229.91', '253.56.108.138', '138.191.109.22', '161.59.1.131', '31.32.216.187', '238.204.216.131', '154.48.68.199', '121.115.120.65', '27.186.3.234', '209.157.99.2', '151.176.157.204', '39.163.67.129', '162.120.243.139', '65.142.79.28', '39.230.75.130', '52.225.44.56', '218.130.209.14', '49.238.213.61', '200.131.9.169', '207.30.1.168', '45.29.235.166', '25.17.245.74', '153.205.65.129', '140.212.70.59', '24.137.217.164', '69.184.1.103', '166.197.16.193', '56.88.179.150', '225.4.38.177', '166.25.132.94', '131.59.229.63', '53.239.26.17', '20.230.155.92', '62.39.122.74', '75.13.83.93', '58.82.136.94', '233.28.201.116', '122.99.180.71', '231.229.148.87', '90.106.203.13', '111.166.182.44', '212.82.74.181', '234.173.220.11', '79.86.195.31', '202.55.202.204', '51.145.222.1', '199.6.254.182', '208.79.250.60', '226.187.49.71', '166.130.170.145', '87.55.19.180', '102.20.20.26', '47.23.192.110', '74.25.200.18', '194.143.142.151', '220.240.191.170', '200.110.2.5', '42.28.237.194', '206.179.144.2', '57.196.211.2', '231.75.254.33', '229.164.60.67', '200.117.4.145', '228.205.92.248', '251.120.83.196', '23.178.88.136', '163.55.223.239', '38.115.240.143', '234.34.174.238', '223.50.185.142', '63.54.109.245', '151.30.210.37', '68.119.190.26', '160.168.140.58', '173.46.239.26', '233.9.105.114', '48.49.105.235', '203.41.12.165', '129.231.160.32', '254.72.202.9', '163.242.81.9', '87.62.122.65', '63.14.6.80', '27.226.169.93', '211.62.96.34', '77.19.71.204', '20.143.45.136', '109.165.161.9', '172.195.127.117', '159.104.134.187', '9.210.47.108', '34.48.225.137', '166.80.146.235', '182.108.85.47', '166.44.66.143', '115.126.85.140', '46.192.82.154', '185.1.130.187', '160.129.204.55', '12.214.162.200', '148.62.113.87', '14.195.20.72', '218.112.118.223', '167.179.65.35', '5.68.116.9', '171.215.90.183', '75.134.200.27', '111.84.1.112', '254.136.192.147', '43.28.214.131', '23.29.123.107', '240.216.1.168', '91.165.217.164', '176.141.25.189', '189.253.226.30', '238.84.105.152', '1.126.202.213', '23.212.95.113', '250.108.13.142', '201.57.137.174', '251.46.235.7', '141.210.135.90', '74.47.113.134', '238.69.94.174', '112.128.66.236', '76.114.175.10', '134.135.181.178', '209.205.111.3', '73.95.148.198', '61.96.71.185', '226.117.123.209', '208.37.234.245', '23.60.51.15', '147.128.238.199', '26.61.148.245', '251.190.9.57', '80.217.108.157', '71.129.202.46', '236.37.45.229', '44.240.141.25', '151.52.61.203', '93.239.19.226', '241.27.109.171', '48.39.85.233', '173.62.94.6', '148.208.60.254', '99.119.93.29', '132.181.66.189', '1.138.80.247', '241.104.37.172', '138.86.9.20', '220.247.194.54', '81.240.42.215', '71.252.230.142', '151.117.58.39', '220.202.99.170', '80.32.63.35', '239.30.235.110', '3.182.176.183', '30.188.207.163', '185.116.85.159', '54.229.182.211') or user_id in (152827, 251435, 371352, 199114, 201269, 83376, 312376, 311401, 136222, 388511, 157707, 260207, 131632, 217837, 10313, 167327, 161212, 257821, 150155, 75125, 250051, 12464, 63903, 346060, 325942, 232504, 128712, 153670, 20959, 71533, 205724, 6922, 251813, 279217, 293766, 143543, 127649, 248658, 19274, 128796, 256963, 140345, 81141, 378250, 149804, 153715, 258088, 318786, 248843, 271696, 338101, 316593, 389794, 61959, 8479, 398667, 66077, 157648, 148031, 279706, 371210, 176224, 321688, 155620, 383399, 277803, 13954, 243446, 183377, 189288, 357439, 390603, 309751, 69457, 19099, 1486, 132342, 290050, 238872, 359521, 56413, 360406, 286047, 100233, 7633, 225271, 224254, 311894, 301802, 361243, 371290, 331473, 340191, 252643, 202098, 249414, 205450, 357736, 377282, 103005, 155424, 243838, 397513, 34631, 159200, 1691, 364181, 226922, 305194, 150135, 339945, 247699, 163027, 74807, 86743, 250825, 364502, 287884, 260928, 173401, 282037, 80492, 223116, 307155, 283852, 25456, 35871, 384111, 120596, 140092, 44667, 32986, 347918, 13397, 174614, 378849, 225095, 36021, 212472, 367655, 255166, 25633, 64684, 64150, 114940, 322204, 338552, 58277, 373525, 70582, 153350, 370028, 229622, 78501, 95989, 320136, 97143, 217021, 84504, 35246, 326319, 111746, 22839, 291247, 56735, 346141, 198809, 390870, 37750, 146732, 30178, 299422, 301599, 62051, 389198, 208944, 327008, 70429, 5226, 226319, 47939, 164925, 359387, 314686, 256609, 256680, 185284, 344014, 196187, 29229, 72473, 365584, 154520, 79224, 298135, 331007, 355439, 265207, 152167, 290922, 288297, 325518, 115653, 138017, 33127, 289236, 123539, 133268, 393519, 148605, 271054, 70139, 122903, 194623, 237679, 386270, 203897, 94015, 68777, 373972, 9799, 343415, 179099, 44692, 300535, 350199, 18846, 47803, 65426, 265534, 311413, 237765, 125087, 204394, 242554, 251903, 169495, 56399, 278240, 15446, 284216, 380112, 201651, 28132, 79063, 357099, 116962, 393010, 60858, 43923, 348684, 257659, 110887, 73277, 367782, 327573, 197063, 185754, 123217, 151939, 174726, 321785, 369793, 182804, 202243, 198253, 71526, 378914, 187858, 339680, 155143, 331004, 227223, 189906, 271314, 19058, 310707, 300552, 112659, 388057, 94652, 207361, 33177, 50855, 19452, 17388, 97696, 106119, 102549, 20684, 256916, 252178, 346684, 398641, 182723, 230, 223864, 246513, 157572, 324778, 224733, 169480, 244094, 242167, 52296, 100454, 81093, 342549, 83383, 37324, 196416, 202195, 246237, 79751, 289440, 133204, 57795, 145454, 84692, 393408, 150498, 352314, 123295, 17381, 252725, 16827, 180511, 394263, 193445, 165709, 30877, 360560, 11399, 353272, 239420, 247323, 81772, 61820, 350520, 170021, 152620, 237962, 353614, 125802, 382362, 85578, 17580, 105393, 374764, 13070, 301318, 120833, 344178, 41001, 323790, 210276, 370520, 190973, 356791, 163493, 96718, 245386, 189509, 148448, 35063, 383961, 376401, 85644, 126108, 92088, 352419, 109455, 23027, 338623, 319124, 225783, 380854, 141930, 3288, 242176, 31911, 237520, 357211, 215046, 89001, 23565, 17442, 287528, 272073, 296327, 183507, 49185, 375671, 37338, 124253, 257509, 48206, 247078, 28186, 357979, 127645, 337770, 26454, 260790, 208309, 31530, 25113, 133918, 213632, 233767, 160405, 335803, 26917, 19715, 101972, 94050, 364762, 266668, 335834, 210951, 98597, 278558, 122538, 44228, 164567, 56612, 45518, 284131, 84901, 313674, 39516, 382804, 112412, 327652, 9126, 231321, 282923, 187492, 255087, 221868, 299589, 197461, 273844, 327732, 69592, 380443, 6476, 396455, 161276, 361027, 235427, 117426, 290699, 60653, 72727, 163429, 253347, 45945, 138139, 211077, 164037, 69556, 68059, 281416, 42983, 247259, 128371, 365519, 44210, 224736, 302505, 349332, 128653, 144615, 32213, 258295, 367317, 130430, 25182, 368890, 104781, 149955, 195959, 51658, 37683, 220503, 164589, 199158, 394430, 291548, 39, 149898, 342935, 398311, 68966, 301323, 14847, 231831, 75220, 360487) group by status order by status
-- query text_hashes
select count(distinct md5(concat(ip, user_agent))), max(sha2(request_id, 256)) from weblogs
-- duckdb
select count(distinct md5(ip || user_agent)), max(sha256(request_id)) from weblogs
-- query text_number_casts
select cast(round(latency_ms + 0.0001, 1) as string) as l, printf('%05d', status) as s, count(*) as c from weblogs group by 1, 2 order by c desc, l, s limit 20
-- query text_ilike
select count(*) from weblogs where user_agent ilike '%firefox%' or url ilike '%Checkout%'
-- query distinct_five
select count(distinct ip), count(distinct user_id), count(distinct user_agent), count(distinct referrer), count(distinct request_id) from weblogs
-- query distinct_rows
select count(*) from (select distinct ip, method, url, status, user_agent from weblogs) t
-- query distinct_approximate dialect=athena tolerance=0.3
select hour, approx_distinct(ip), approx_distinct(url), approx_distinct(user_id) from weblogs group by hour order by hour
-- duckdb
select hour, approx_count_distinct(ip), approx_count_distinct(url), approx_count_distinct(user_id) from weblogs group by hour order by hour
-- query percentile_exact
select status, percentile(bytes, 0.5), percentile(bytes, 0.95), percentile(bytes, 0.99) from weblogs group by status order by status
-- duckdb
select status, quantile_cont(bytes, 0.5), quantile_cont(bytes, 0.95), quantile_cont(bytes, 0.99) from weblogs group by status order by status
-- query percentile_by_url
select url, count(*) as c, percentile_cont(0.5) within group (order by latency_ms), percentile_cont(0.99) within group (order by latency_ms) from weblogs group by url order by c desc, url limit 20
-- query percentile_median_moments
select day, hour, median(latency_ms), stddev_samp(latency_ms), corr(latency_ms, bytes) from weblogs group by day, hour order by day, hour
-- query collect_set_sizes
select size(s) as n, count(*) as c from (select user_id, collect_set(url) as s from weblogs where user_id is not null group by user_id) t group by 1 order by c desc, n limit 20
-- duckdb
select len(s) as n, count(*) as c from (select user_id, list(distinct url) as s from weblogs where user_id is not null group by user_id) t group by 1 order by c desc, n limit 20
-- query collect_sorted_text
select s, count(*) as c from (select ip, concat_ws(',', sort_array(collect_set(method))) as s, size(collect_list(request_id)) as n from weblogs group by ip) t where n > 1 group by s order by c desc, s limit 20
-- duckdb
select s, count(*) as c from (select ip, array_to_string(list_sort(list_distinct(list(method))), ',') as s, len(list(request_id)) as n from weblogs group by ip) t where n > 1 group by s order by c desc, s limit 20
-- query lambda_filter_transform dialect=athena
select cardinality(filter(transform(split(text, ' '), w -> lower(w)), w -> length(w) > 5)) as n, count(*) from tweets group by 1 order by n
-- duckdb
select len(list_filter(list_transform(string_split(text, ' '), lambda w: lower(w)), lambda w: length(w) > 5)) as n, count(*) from tweets group by 1 order by n
-- query lambda_any_match dialect=athena
select lang, count(*) from tweets where any_match(entities.hashtags, h -> strpos(text, h.text) > 0) or cardinality(array_intersect(split(text, ' '), array['paris', 'tokyo', 'berlin'])) > 1 group by lang order by lang
-- duckdb
select lang, count(*) from tweets where len(list_filter(entities.hashtags, lambda h: strpos(text, h.text) > 0)) > 0 or len(list_intersect(string_split(text, ' '), ['paris', 'tokyo', 'berlin'])) > 1 group by lang order by lang
-- query window_dedupe_latest
select count(*), sum(bytes), sum(length(url)), sum(length(user_agent)) from (select *, row_number() over (partition by user_id order by ts desc, request_id) as r from weblogs) t where r = 1
-- query window_next_page
select a, b, count(*) as c from (select url as a, lead(url) over (partition by user_id order by ts, request_id) as b from weblogs where user_id is not null) t where b is not null group by a, b order by c desc, a, b limit 20
-- query window_moving_all_rows
select max(a), max(m), min(m) from (select avg(latency_ms) over (order by ts, request_id rows between 999 preceding and current row) as a, max(latency_ms) over (order by ts, request_id rows between 999 preceding and current row) as m from weblogs) t
-- query window_rate_limit
select ip, max(n) as peak from (select ip, count(*) over (partition by ip order by unix_timestamp(ts) range between 60 preceding and current row) as n from weblogs) t group by ip order by peak desc, ip limit 20
-- duckdb
select ip, max(n) as peak from (select ip, count(*) over (partition by ip order by epoch_ms(ts) // 1000 range between 60 preceding and current row) as n from weblogs) t group by ip order by peak desc, ip limit 20
-- query window_share_of_group
select count(*) from (select latency_ms, avg(latency_ms) over (partition by url) as a, count(*) over (partition by ip) as n, max(bytes) over () as m, bytes from weblogs) t where latency_ms > 3 * a and n > 10 and bytes < m
-- query window_distinct_count
select max(n), sum(n) from (select count(distinct url) over (partition by ip) as n from weblogs) t
-- query window_moving_percentile
select max(p), min(p) from (select percentile(bytes, 0.5) over (order by ts, request_id rows between 199 preceding and current row) as p from weblogs where day = '01' and hour < '08') t
-- duckdb
select max(p), min(p) from (select quantile_cont(bytes, 0.5) over (order by ts, request_id rows between 199 preceding and current row) as p from weblogs where day = '01' and hour < '08') t
-- query sort_all_by_text output=csv
select url, ts, ip, status, bytes from weblogs order by url, ts, ip
-- duckdb
set preserve_insertion_order=true; copy (select url, ts, ip, status, bytes from weblogs order by url, ts, ip) to '{OUT}/rows' (format csv, header false)
-- check
set preserve_insertion_order=true; select count(*), sum(hash(n, column0, column2)) from (select row_number() over () as n, * from read_csv('{OUT}/rows', header=false, all_varchar=true))
-- query sort_deep_page
select request_id, url, bytes from weblogs order by bytes desc, request_id limit 20 offset 200000
-- query join_self_funnel
select count(*), count(distinct a.user_id) from weblogs a join weblogs b on a.user_id = b.user_id and b.ts > a.ts and b.ts <= a.ts + interval '10' minute where a.url like '/products/%' and b.url like '/checkout/%' and a.user_id > 10
-- query join_self_unique
select count(*), sum(a.bytes + b.status), max(b.url) from weblogs a join weblogs b on a.request_id = b.request_id where a.method = 'GET'
-- query join_self_retention
with d as (select distinct user_id, cast(day as int) as n from weblogs where user_id is not null) select a.n, b.n - a.n as later, count(*) from d a left join d b on a.user_id = b.user_id and b.n > a.n group by 1, 2 order by 1, 2
-- query join_or_keys
with s as (select distinct ip, user_id from weblogs where status = 503 and day = '01' and hour < '06' and user_id > 1000) select count(*), sum(w.bytes) from weblogs w join s on w.ip = s.ip or w.user_id = s.user_id
-- query join_like_patterns
select p.label, count(*) as c from weblogs w join patterns p on w.user_agent like p.pattern group by p.label order by c desc
-- query join_networks_by_prefix
select n.country, count(*) from (select ip_to_int(ip) as a from weblogs) w join networks n on w.a div 65536 = n.lo div 65536 and w.a between n.lo and n.hi group by n.country order by n.country
-- duckdb
select n.country, count(*) from (select p[1] * 16777216 + p[2] * 65536 + p[3] * 256 + p[4] as a from (select string_split(ip, '.')::bigint[] as p from weblogs)) w join networks n on w.a // 65536 = n.lo // 65536 and w.a between n.lo and n.hi group by n.country order by n.country
-- query join_ip_ranges
select n.country, count(*) from (select ip_to_int(ip) as a from weblogs where day = '01' and hour = '03') w join networks n on w.a between n.lo and n.hi group by n.country order by n.country
-- duckdb
set asof_loop_join_threshold=0; select n.country, count(*) from (select p[1] * 16777216 + p[2] * 65536 + p[3] * 256 + p[4] as a from (select string_split(ip, '.')::bigint[] as p from weblogs where day = '01' and hour = '03')) w asof join networks n on w.a >= n.lo where w.a <= n.hi group by n.country order by n.country
-- query subquery_not_in
select plan, count(*) from users where user_id not in (select user_id from weblogs where user_id is not null and status = 200) group by plan order by plan
-- query subquery_not_exists
select count(*), count(distinct ip) from weblogs a where status >= 500 and not exists (select 1 from weblogs b where b.ip = a.ip and b.status = 200 and b.ts > a.ts)
-- query subquery_in_or
select count(*) from weblogs where ip not in (select ip from nginx where status = '404') or user_id in (select user_id from users where plan = 'team')
-- query subquery_not_in_pairs
select count(*) from weblogs where day = '02' and hour < '08' and (user_id, status) not in (select user_id, status from weblogs where day = '01' and hour < '08' and status <> 404)
-- duckdb
select count(*) from weblogs a where day = '02' and hour < '08' and not exists (select 1 from weblogs b where b.day = '01' and b.hour < '08' and b.status <> 404 and b.status = a.status and b.user_id = a.user_id) and status not in (select status from weblogs where day = '01' and hour < '08' and status <> 404 and user_id is null) and not (user_id is null and status in (select status from weblogs where day = '01' and hour < '08' and status <> 404))
-- query cte_four_times
with u as (select user_id, count(*) as n, sum(bytes) as b, count(distinct url) as d from weblogs group by user_id) select (select count(*) from u), (select count(*) from u where n > (select avg(n) from u)), (select max(b) from u where d = 1)
-- query cte_union_report
with e as (select regexp_extract(url, '^/([a-z]+)/', 1) as s, method, status, ip from weblogs where status >= 400) select 'section' as k, s as v, count(*) as c from e group by s union all select 'method', method, count(*) from e group by method union all select 'status', cast(status as string), count(*) from e group by status union all select 'addresses', '', count(distinct ip) from e union all select 'all', '', count(*) from e order by k, v
-- query grouping_cube
select day, method, status, user_agent, count(*) as c, sum(bytes) as b from weblogs group by cube(day, method, status, user_agent) order by c desc, b, day, method, status, user_agent limit 50
-- query grouping_rollup_distinct
select day, hour, status, count(*) as c, count(distinct user_id) from weblogs group by rollup(day, hour, status) order by c desc, day, hour, status limit 50
-- query grouping_pivot
select day, sum(case when status = 200 and method = 'GET' then bytes else 0 end), sum(case when status = 200 and method = 'POST' then bytes else 0 end), sum(case when status = 200 and method = 'PUT' then bytes else 0 end), sum(case when status = 200 and method = 'HEAD' then bytes else 0 end), sum(case when status = 204 and method = 'GET' then bytes else 0 end), sum(case when status = 204 and method = 'POST' then bytes else 0 end), sum(case when status = 204 and method = 'PUT' then bytes else 0 end), sum(case when status = 204 and method = 'HEAD' then bytes else 0 end), sum(case when status = 301 and method = 'GET' then bytes else 0 end), sum(case when status = 301 and method = 'POST' then bytes else 0 end), sum(case when status = 301 and method = 'PUT' then bytes else 0 end), sum(case when status = 301 and method = 'HEAD' then bytes else 0 end), sum(case when status = 302 and method = 'GET' then bytes else 0 end), sum(case when status = 302 and method = 'POST' then bytes else 0 end), sum(case when status = 302 and method = 'PUT' then bytes else 0 end), sum(case when status = 302 and method = 'HEAD' then bytes else 0 end), sum(case when status = 304 and method = 'GET' then bytes else 0 end), sum(case when status = 304 and method = 'POST' then bytes else 0 end), sum(case when status = 304 and method = 'PUT' then bytes else 0 end), sum(case when status = 304 and method = 'HEAD' then bytes else 0 end), sum(case when status = 400 and method = 'GET' then bytes else 0 end), sum(case when status = 400 and method = 'POST' then bytes else 0 end), sum(case when status = 400 and method = 'PUT' then bytes else 0 end), sum(case when status = 400 and method = 'HEAD' then bytes else 0 end), sum(case when status = 403 and method = 'GET' then bytes else 0 end), sum(case when status = 403 and method = 'POST' then bytes else 0 end), sum(case when status = 403 and method = 'PUT' then bytes else 0 end), sum(case when status = 403 and method = 'HEAD' then bytes else 0 end), sum(case when status = 404 and method = 'GET' then bytes else 0 end), sum(case when status = 404 and method = 'POST' then bytes else 0 end), sum(case when status = 404 and method = 'PUT' then bytes else 0 end), sum(case when status = 404 and method = 'HEAD' then bytes else 0 end), sum(case when status = 500 and method = 'GET' then bytes else 0 end), sum(case when status = 500 and method = 'POST' then bytes else 0 end), sum(case when status = 500 and method = 'PUT' then bytes else 0 end), sum(case when status = 500 and method = 'HEAD' then bytes else 0 end), sum(case when status = 503 and method = 'GET' then bytes else 0 end), sum(case when status = 503 and method = 'POST' then bytes else 0 end), sum(case when status = 503 and method = 'PUT' then bytes else 0 end), sum(case when status = 503 and method = 'HEAD' then bytes else 0 end) from weblogs group by day order by day
-- query output_csv output=csv
select ts, request_id, ip, user_id, method, url, status, bytes, latency_ms, referrer, user_agent from weblogs
-- duckdb
copy (select ts, request_id, ip, user_id, method, url, status, bytes, latency_ms, referrer, user_agent from weblogs) to '{OUT}/rows' (format csv, header false, nullstr '\N')
-- check
select count(*), sum(hash(column01, column05, column10)) from read_csv('{OUT}/rows', header=false, all_varchar=true)
-- query output_json output=jsonl
select ts, request_id, ip, user_id, method, url, status, bytes, latency_ms, referrer, user_agent from weblogs
-- duckdb
copy (select ts, request_id, ip, user_id, method, url, status, bytes, latency_ms, referrer, user_agent from weblogs) to '{OUT}/rows' (format json)
-- check
select count(*), sum(hash(request_id, url, bytes)) from read_json('{OUT}/rows', format='newline_delimited', columns={request_id: varchar, url: varchar, bytes: bigint})
-- query write_gzip
set hive.exec.compress.output=true; set mapreduce.output.fileoutputformat.compress.codec=org.apache.hadoop.io.compress.GzipCodec; drop table if exists packed; create external table packed row format delimited fields terminated by '\t' location '{OUT}/t' as select ts, request_id, ip, user_id, method, url, status, bytes, latency_ms, referrer, user_agent from weblogs where day = '02'
-- duckdb
copy (select ts, request_id, ip, user_id, method, url, status, bytes, latency_ms, referrer, user_agent from weblogs where day = '02') to '{OUT}/t' (format csv, header false, delimiter '\t', quote '', nullstr '\N', compression gzip, per_thread_output true)
-- check
select count(*), sum(hash(column01, column05, column10)) from read_csv('{OUT}/t/[0-9a-z]*', header=false, delim='\t', quote='', all_varchar=true, compression='gzip')
-- query write_parquet
drop table if exists columnar; create external table columnar stored as parquet location '{OUT}/t' as select ts, request_id, ip, user_id, method, url, status, bytes, latency_ms, referrer, user_agent from weblogs
-- duckdb
copy (select ts, request_id, ip, user_id, method, url, status, bytes, latency_ms, referrer, user_agent from weblogs) to '{OUT}/t' (format parquet, per_thread_output true)
-- check
select count(*), sum(hash(request_id, url, user_agent)), sum(bytes) from read_parquet('{OUT}/t/[0-9a-z]*')
-- query input_quoted_csv
select method, count(*), sum(bytes), max(user_agent), avg(latency_ms) from weblogs_csv group by method order by method
-- polars
select method, count(*), sum(bytes), max(user_agent), avg(latency_ms) from weblogs_csv group by method order by method
-- query input_bzip2
select status, count(*), sum(bytes) from weblogs_bz2 group by status order by status
-- duckdb
none
-- polars
select status, count(*), sum(bytes) from weblogs_bz2 group by status order by status
-- query parquet_all_columns
select sum(WatchID % 7), sum(JavaEnable), sum(length(Title)), sum(GoodEvent), sum(hour(EventTime)), count(distinct EventDate), sum(CounterID), sum(ClientIP), sum(RegionID), sum(UserID % 7), sum(CounterClass), sum(OS), sum(UserAgent), sum(length(URL)), sum(length(Referer)), sum(IsRefresh), sum(RefererCategoryID), sum(RefererRegionID), sum(URLCategoryID), sum(URLRegionID), sum(ResolutionWidth), sum(ResolutionHeight), sum(ResolutionDepth), sum(FlashMajor), sum(FlashMinor), sum(length(FlashMinor2)), sum(NetMajor), sum(NetMinor), sum(UserAgentMajor), sum(length(UserAgentMinor)), sum(CookieEnable), sum(JavascriptEnable), sum(IsMobile), sum(MobilePhone), sum(length(MobilePhoneModel)), sum(length(Params)), sum(IPNetworkID), sum(TraficSourceID), sum(SearchEngineID), sum(length(SearchPhrase)), sum(AdvEngineID), sum(IsArtifical), sum(WindowClientWidth), sum(WindowClientHeight), sum(ClientTimeZone), sum(hour(ClientEventTime)), sum(SilverlightVersion1), sum(SilverlightVersion2), sum(SilverlightVersion3), sum(SilverlightVersion4), sum(length(PageCharset)), sum(CodeVersion), sum(IsLink), sum(IsDownload), sum(IsNotBounce), sum(FUniqID % 7), sum(length(OriginalURL)), sum(HID), sum(IsOldCounter), sum(IsEvent), sum(IsParameter), sum(DontCountHits), sum(WithHash), sum(length(HitColor)), sum(hour(LocalEventTime)), sum(Age), sum(Sex), sum(Income), sum(Interests), sum(Robotness), sum(RemoteIP), sum(WindowName), sum(OpenerName), sum(HistoryLength), sum(length(BrowserLanguage)), sum(length(BrowserCountry)), sum(length(SocialNetwork)), sum(length(SocialAction)), sum(HTTPError), sum(SendTiming), sum(DNSTiming), sum(ConnectTiming), sum(ResponseStartTiming), sum(ResponseEndTiming), sum(FetchTiming), sum(SocialSourceNetworkID), sum(length(SocialSourcePage)), sum(ParamPrice % 7), sum(length(ParamOrderID)), sum(length(ParamCurrency)), sum(ParamCurrencyID), sum(length(OpenstatServiceName)), sum(length(OpenstatCampaignID)), sum(length(OpenstatAdID)), sum(length(OpenstatSourceID)), sum(length(UTMSource)), sum(length(UTMMedium)), sum(length(UTMCampaign)), sum(length(UTMContent)), sum(length(UTMTerm)), sum(length(FromTag)), sum(HasGCLID), sum(RefererHash % 7), sum(URLHash % 7), sum(CLID) from hits_parquet
-- query parquet_group_texts
select method, user_agent, count(*) as c, sum(bytes), avg(latency_ms), max(ts) from weblogs_parquet group by method, user_agent order by c desc, method, user_agent limit 20
-- query parquet_needle
select * from hits_parquet where UserID = 1491942139862214484
-- query parquet_like_top
select ts, request_id, ip, url, referrer, user_agent from weblogs_parquet where user_agent like '%Firefox%' and status = 500 order by latency_ms desc, request_id limit 20

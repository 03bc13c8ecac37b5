package demo

// tables holds the DDL statements for the demo's tables. %s is the placeholder for the folder of the generated log files.
var tables = []string{
	`create external table if not exists events (ts string, ip string, user_id bigint, url string, status int, bytes bigint, d map<string,string>)
  partitioned by (year string, month string, day string, hour string)
  row format delimited fields terminated by '\004' collection items terminated by '\001' map keys terminated by '\002'
  stored as textfile location '%s/events/'`,
	`alter table events recover partitions`,
	`alter table events set tblproperties ('winnow.time.column' = 'ts', 'winnow.time.example' = '2011-12-01 00:00:00.000')`,
	`create external table if not exists users (user_id bigint, country string, plan string)
  row format delimited fields terminated by '\t' stored as textfile location '%s/users'`,
	`create external table if not exists signups (id bigint, at string, who struct<name:string,tags:array<string>>, plan string)
  row format serde 'org.apache.hive.hcatalog.data.JsonSerDe' stored as textfile location '%s/signups'`,
	`create external table if not exists access (ip string, time string, request string, status int, size bigint, agent string)
  row format serde 'org.apache.hadoop.hive.serde2.RegexSerDe'
  with serdeproperties ('input.regex' = '^(\\S+) \\S+ \\S+ \\[([^\\]]+)\\] "([^"]*)" (\\d{3}) (\\d+) "[^"]*" "([^"]*)"$')
  stored as textfile location '%s/access'`,
}

// query is one query of the demo, with a description of the feature that it shows.
type query struct{ what, sql string }

var queries = []query{
	{"partitions: one morning of one day", `select hour, count(*) as hits, sum(bytes) as bytes from events
where year = '2011' and month = '12' and day = '06' and cast(hour as int) between 6 and 9
group by hour order by hour`},
	{"a map column: campaigns", `select d['campaign'] as campaign, count(*) as hits from events
where day between '01' and '07' and d['campaign'] is not null
group by d['campaign'] order by hits desc, campaign limit 5`},
	{"a join: who is served what", `select u.country, count(*) as hits, sum(e.bytes) as bytes
from events e join users u on e.user_id = u.user_id
where e.day = '13' group by u.country order by hits desc limit 5`},
	{"a window: the best page of each of five days", `select day, url, hits from (
  select day, url, hits, row_number() over (partition by day order by hits desc, url) as place from (
    select day, url, count(*) as hits from events where day <= '05' group by day, url) a) b
where place = 1 order by day`},
	{"JSON lines: tags of sign-ups", `select tag, count(*) as signups from signups lateral view explode(who.tags) t as tag
group by tag order by signups desc, tag limit 5`},
	{"a log by regular expression: errors by hour", `select substr(time, 13, 2) as hour, count(*) as errors, max(size) as largest from access
where status >= 500 group by substr(time, 13, 2) order by errors desc, hour limit 5`},
	{"a time filter: the table has 'winnow.time.column' = 'ts', so folders of other hours are not read", `select status, count(*) as hits from events where ts >= '2011-12-30 23:00:00'
group by status order by status`},
	{"one user in the whole archive: every file is read", `select count(*) as hits, min(ts) as first_hit, max(ts) as last_hit from events where user_id = 19998`},
	{"another user: the previous query cached statistics, so only files that may contain this user are read",
		`select count(*) as hits, min(ts) as first_hit, max(ts) as last_hit from events where user_id = 18765`},
	{"a bucket as CloudTrail writes it, without a table: the dates in the paths select the files of one hour",
		"select eventname, count(*) as calls from '%s/trail'\n" +
			"where `$time` >= '2011-12-06 09:00:00' and `$time` < '2011-12-06 10:00:00'\n" +
			"group by eventname order by calls desc, eventname"},
}

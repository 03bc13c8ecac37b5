package funcs

import (
	"strings"

	"github.com/winnowdb/winnow/proto/diag"
)

// NoFunction returns the error, without a span, for an unknown function name. The first parameter describes the kind of function that was expected, and
// the last lists the valid names. If name is another engine's name for a winnow function, the hint gives winnow's name; otherwise it gives the most
// similar name in known.
func NoFunction(what, name string, known []string) *diag.Error {
	err := diag.Errorf(diag.Unknown, "no %s %q", what, name).WithReason(diag.NoFunction)
	name = strings.ToLower(name)
	if reason, ok := internalNames[name]; ok {
		err.Hint = reason
		return err
	}
	for _, s := range foreignNames {
		if s.has(name) {
			err.Hint = "in winnow, use " + s.here
			return err
		}
	}
	if len(name) == 1 { // a single letter is one edit away from every operator
		return err.WithHint("SHOW FUNCTIONS lists the available functions")
	}
	err.Hint = diag.DidYouMean(name, known)
	return err
}

// internalNames lists the Hive functions that queries do not need. It maps each name to advice on what to use instead.
var internalNames = map[string]string{
	"tomap": "write map(k, v, …)", "toarray": "write array(a, …)", "tostruct": "write struct(a, …)",
	"internal_interval":      "write INTERVAL '1' DAY",
	"surrogate_key":          "write uuid(), or row_number() over (order by …)",
	"$sum0":                  "write coalesce(sum(x), 0)",
	"compute_stats":          "write approx_distinct(x), min(x), max(x) and count(x)",
	"compute_bit_vector_hll": sketchReason, "compute_bit_vector_fm": sketchReason, "ndv_compute_bit_vector": sketchReason,
	"get_splits": "winnow splits files automatically: EXPLAIN ANALYZE shows the splits", "get_llap_splits": "winnow splits files automatically: EXPLAIN ANALYZE shows the splits",
	"assert_true_oom": "write assert_true(condition)", "bucket_number": "write pmod(murmur_hash(…), n)",
	"enforce_constraint": hiveOnly, "split_map_privs": hiveOnly, "validate_acid_sort_order": hiveOnly, "restrict_information_schema": hiveOnly,
	"current_authorizer": hiveOnly, "cardinality_violation": hiveOnly, "exception_in_vertex_udf": hiveOnly, "exception_in_vertex_udaf": hiveOnly,
	"noop": hiveOnly, "noopwithmap": hiveOnly, "noopstreaming": hiveOnly, "noopwithmapstreaming": hiveOnly, "windowingtablefunction": hiveOnly,
}

const (
	sketchReason = "write approx_distinct(x)"
	hiveOnly     = "Hive uses it internally, and it has no meaning here"
)

// foreignName maps the names that other engines use for a function to the equivalent in winnow.
type foreignName struct {
	there string // names, separated by spaces
	here  string
}

func (s foreignName) has(name string) bool {
	return strings.Contains(" "+s.there+" ", " "+name+" ")
}

// foreignNames lists function names from Trino, Athena, DuckDB, Spark and ClickHouse that winnow does not have, with their equivalents.
var foreignNames = []foreignName{
	{"parsedatetimebesteffort parsedatetime", "try_strptime(s, format, …), from_iso8601_timestamp(s) or cast(s as timestamp)"},
	{"formatdatetime to_char", "date_format(x, pattern)"},
	{"epoch tounixtimestamp unix_seconds", "unix_timestamp(x)"},
	{"epoch_ms unix_millis tounixtimestamp64milli", "to_epoch_milli(x)"},
	{"make_timestamp timestamp_seconds", "from_unixtime(n)"},
	{"timestamp_millis fromunixtimestamp64milli", "from_unixtime_ms(n)"},
	{"totimezone convert_timezone", "from_utc_timestamp(x, zone) or to_utc_timestamp(x, zone)"},
	{"getdate sysdate", "current_timestamp"},
	{"today curdate", "current_date"},
	{"timestampdiff datesub date_part datepart", "datediff(a, b), or extract(unit from x)"},
	{"dateadd timestampadd", "date_add(d, n), or x + interval 'n' day"},
	{"todayofweek isodow", "dayofweek(d), with 1 for Sunday"},
	{"todayofmonth", "day(d)"},
	{"toisoweek toweek", "weekofyear(d)"},
	{"toyear", "year(d)"}, {"tomonth", "month(d)"}, {"tohour", "hour(x)"}, {"tominute", "minute(x)"}, {"tosecond", "second(x)"},
	{"datetrunc tostartofhour tostartofday tostartofmonth tostartofminute tostartofweek tostartofyear tostartofsecond", "date_trunc('hour', x)"},
	{"tostartofinterval tostartoffiveminutes tostartoffifteenminutes date_bin", "time_bucket(interval '5' minute, x)"},
	{"todate", "to_date(x)"}, {"todatetime", "cast(x as timestamp)"},
	{"tostring to_varchar", "cast(x as string)"},
	{"toint8 toint16 toint32 toint64 touint8 touint16 touint32 touint64 to_number", "cast(x as bigint)"},
	{"tofloat32 tofloat64 to_double", "cast(x as double)"},
	{"strlen lengthutf8", "length(s)"},
	{"string_split str_split splitbychar splitbystring splitbyregexp regexp_split_to_array string_to_array", "split(s, regex)"},
	{"regexp_matches match regexp_full_match", "s RLIKE regex"},
	{"regexp_substr extractgroups", "regexp_extract(s, regex, group)"},
	{"replaceregexpall replaceregexpone", "regexp_replace(s, regex, text)"},
	{"prefix", "starts_with(s, prefix)"}, {"suffix", "ends_with(s, suffix)"},
	{"charindex positioncaseinsensitive", "locate(sub, s)"},
	{"lowerutf8", "lower(s)"}, {"upperutf8", "upper(s)"},
	{"ord unicode", "ascii(s)"},
	{"editdistance", "levenshtein(a, b)"},

	{"ifnull", "nvl(a, b)"}, {"nvl2 iff iif", "if(a, b, c)"}, {"multiif decode_oracle", "CASE WHEN … THEN … END"},
	{"bitand", "a & b"}, {"bitor", "a | b"}, {"xor bitxor", "a ^ b"}, {"bitnot", "~a"},
	{"truncate", "trunc(x, n)"}, {"rint", "bround(x)"}, {"isnan", "x = cast('NaN' as double)"},
	{"list_value make_array", "array(a, …)"}, {"struct_pack", "named_struct('name', value, …)"},
	{"list_contains array_has has", "array_contains(a, x)"}, {"array_length array_size list_length", "size(a)"},
	{"list_sort arraysort", "sort_array(a)"}, {"list_distinct arraydistinct", "array_distinct(a)"},
	{"list_aggregate array_reduce list_reduce arrayreduce arrayfold", "reduce(a, start, (s, x) -> …)"},
	{"array_transform list_apply arraymap apply", "transform(a, x -> …)"}, {"array_filter arrayfilter", "filter(a, x -> …)"},
	{"arrayexists list_any_value", "any_match(a, x -> …)"}, {"forall arrayall", "all_match(a, x -> …)"},
	{"arraystringconcat array_to_string list_to_string", "array_join(a, sep)"},
	{"arrayzip list_zip", "zip(a, b)"}, {"range", "generate_series(a, b - 1)"},
	{"arrayjoin flatten_table explode_outer posexplode_outer", "LATERAL VIEW [OUTER] explode(a) t AS x"},
	{"map_extract get try_element_at", "m[key], or element_at(x, key)"},
	{"json_value json_query jsonextractstring jsonextractraw jsonextractint jsonextractfloat visitparamextractstring simplejsonextractstring json_array_get", "get_json_object(s, '$.key')"},
	{"json_size jsonlength", "json_array_length(s)"}, {"from_json json_transform", "json_read(s, 'type')"}, {"json_valid isvalidjson", "json_parse(s) IS NOT NULL"},
	{"domain", "url_extract_host(url)"}, {"path", "url_extract_path(url)"}, {"extracturlparameter", "url_extract_parameter(url, key)"}, {"decodeurlcomponent", "url_decode(s)"},
	{"ipv4stringtonum ipv4_string_to_num inet_aton", "ip_to_int(ip)"}, {"ipv4numtostring inet_ntoa", "int_to_ip(n)"}, {"isipaddressinrange", "ip_in_cidr(ip, network)"},
	{"formatreadablesize format_readable_size pg_size_pretty", "format_bytes(n)"}, {"formatreadabletimedelta", "human_readable_seconds(x)"},
	{"uniq uniqcombined uniqhll12 approx_distinct_count", "approx_distinct(x)"}, {"uniqexact", "count(DISTINCT x)"},
	{"countif", "count_if(c)"}, {"sumif avgif minif maxif", "sum(x) FILTER (WHERE c)"},
	{"grouparray list list_agg", "collect_list(x)"}, {"groupuniqarray", "collect_set(x)"},
	{"quantile quantiles quantileexact quantile_cont approx_quantile quantiletdigest", "percentile_approx(x, p)"}, {"quantile_disc", "percentile_disc(x, p)"},
	{"topk", "approx_top_k(x, k)"}, {"argmax", "max_by(x, y)"}, {"argmin", "min_by(x, y)"}, {"any first", "any_value(x), or first_value(x) over (order by …)"},
	{"logical_and booland_agg", "bool_and(c)"}, {"logical_or boolor_agg", "bool_or(c)"},
	{"input_file_name", "the column INPUT__FILE__NAME"},
	{"make_set_digest merge_set_digest intersection_cardinality jaccard_index hash_counts", "approx_distinct(x), straight from the rows"},
	{"spooky_hash_v2_32 spooky_hash_v2_64", "murmur_hash(x), which returns different values"},
	{"char2hexint", "hex(encode(s, 'UTF-16BE'))"}, {"word_stem", "soundex(s), which is the same for words that sound alike"},
	{"color render rgb", "bar(x, min, max, width)"},
	{"tuplelement", "s.field"}, {"cityhash64 xxhash64 farm_fingerprint siphash64", "murmur_hash(x)"},
}

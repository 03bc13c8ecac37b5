package hive

import (
	"context"
	"strconv"
	"strings"

	"github.com/winnowdb/winnow/proto/diag"
	"github.com/winnowdb/winnow/proto/hiveserver2pb"
)

// Product is the engine behind a server, by its name in settings and messages.
type Product string

// The supported products. Kyuubi counts as Spark.
const (
	Spark Product = "spark"
	Hive  Product = "hive"
)

// settings are the session settings that give each product the behaviour that the dialects of package deparse rely on.
var settings = map[Product]map[string]string{
	Spark: {
		"spark.sql.session.timeZone":                     "UTC",
		"spark.sql.ansi.enabled":                         "false",
		"spark.sql.jsonGenerator.ignoreNullFields":       "false",
		"spark.sql.legacy.timeParserPolicy":              "CORRECTED",
		"spark.sql.parser.escapedStringLiterals":         "false",
		"spark.sql.parser.quotedRegexColumnNames":        "false",
		"spark.sql.variable.substitute":                  "false", // otherwise a string with ${env:NAME} reveals the server's environment
		"spark.sql.timestampType":                        "TIMESTAMP_LTZ",
		"spark.sql.mapKeyDedupPolicy":                    "LAST_WIN",
		"spark.sql.legacy.sizeOfNull":                    "true",
		"spark.sql.decimalOperations.allowPrecisionLoss": "true",
	},
	Hive: {
		"hive.local.time.zone":              "UTC",
		"hive.variable.substitute":          "false",
		"hive.compute.query.using.stats":    "false", // otherwise count(*) is stale after other programs have added files
		"hive.vectorized.execution.enabled": "false", // the vectorized functions return different values in edge cases
	},
}

// The information types of ODBC's SQLGetInfo.
const (
	infoProduct = 17
	infoVersion = 18
)

// oldestHive is the first major version of Hive whose functions, especially the date functions, return the same values as winnow's.
const oldestHive = 4

// noSession returns the error for a session that could not be opened. Spark and Hive 2 reject one of the session settings before identify can check the
// product.
func (e *Engine) noSession(err error) error {
	if !strings.Contains(err.Error(), "hive.local.time.zone does not exist") {
		return err
	}
	return diag.Errorf(diag.Config, "the server at %s is Spark or an old Hive, but --hive requires Hive %d or later", e.at.host, oldestHive).
		WithHint("for Spark, start winnow with --spark ADDRESS, and set winnow.engine=spark")
}

// identify returns an error if the server is known to be a different product from the one that queries are generated for.
func (a *answer) identify(ctx context.Context) error {
	name, err := a.info(ctx, infoProduct)
	is := map[string]Product{"Apache Hive": Hive, "Spark SQL": Spark}[name]
	switch {
	case err != nil || is == "":
		return err
	case is != a.e.cfg.Product:
		return diag.Errorf(diag.Config, "the server at %s is %s, whose SQL dialect differs from that of %s", a.e.at.host, name, a.e.Name()).
			WithHint("start winnow with --%s ADDRESS, and set winnow.engine=%[1]s", is)
	case is != Hive:
		return nil
	}
	version, err := a.info(ctx, infoVersion)
	major, _, _ := strings.Cut(version, ".")
	if n, unread := strconv.Atoi(major); unread == nil && n < oldestHive {
		return diag.Errorf(diag.Unsupported, "the server at %s is Hive %s, but offloading requires Hive %d or later", a.e.at.host, version, oldestHive)
	}
	return err
}

// info returns an item of information about the server, or "" if the server rejects the request.
func (a *answer) info(ctx context.Context, number int32) (string, error) {
	var said hiveserver2pb.TGetInfoResp
	err := a.call(ctx, "GetInfo", &hiveserver2pb.TGetInfoReq{SessionHandle: a.session, InfoType: number}, &said)
	if a.conn == nil {
		return "", err
	}
	if err != nil || said.InfoValue == nil {
		return "", nil
	}
	return said.InfoValue.GetStringValue(), nil
}

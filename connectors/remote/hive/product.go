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

// The products. Kyuubi is a Spark.
const (
	Spark Product = "spark"
	Hive  Product = "hive"
)

// settings hold a session to the rules that the dialects of package deparse count on.
var settings = map[Product]map[string]string{
	Spark: {
		"spark.sql.session.timeZone":                     "UTC",
		"spark.sql.ansi.enabled":                         "false",
		"spark.sql.jsonGenerator.ignoreNullFields":       "false",
		"spark.sql.legacy.timeParserPolicy":              "CORRECTED",
		"spark.sql.parser.escapedStringLiterals":         "false",
		"spark.sql.parser.quotedRegexColumnNames":        "false",
		"spark.sql.variable.substitute":                  "false", // else a text with ${env:NAME} shows the server's environment
		"spark.sql.timestampType":                        "TIMESTAMP_LTZ",
		"spark.sql.mapKeyDedupPolicy":                    "LAST_WIN",
		"spark.sql.legacy.sizeOfNull":                    "true",
		"spark.sql.decimalOperations.allowPrecisionLoss": "true",
	},
	Hive: {
		"hive.local.time.zone":              "UTC",
		"hive.variable.substitute":          "false",
		"hive.compute.query.using.stats":    "false", // else count(*) is an old number, when others have added files
		"hive.vectorized.execution.enabled": "false", // its functions for vectors give other values at the edges
	},
}

// Numbers of ODBC's SQLGetInfo.
const (
	infoProduct = 17
	infoVersion = 18
)

// oldestHive is the first major version of Hive whose functions, above all those of dates, give winnow's values.
const oldestHive = 4

// noSession returns the error for a session that was not opened. Spark and Hive 2 refuse a setting before they can be asked who they are.
func (e *Engine) noSession(err error) error {
	if !strings.Contains(err.Error(), "hive.local.time.zone does not exist") {
		return err
	}
	return diag.Errorf(diag.Config, "the server at %s is Spark or an old Hive, but --hive requires Hive %d or later", e.at.host, oldestHive).
		WithHint("for Spark, start winnow with --spark ADDRESS, and set winnow.engine=spark")
}

// identify returns an error if the server is known to be another product than the one for which queries are written.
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

// info returns a text that the server tells of itself, or "" if it refuses.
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

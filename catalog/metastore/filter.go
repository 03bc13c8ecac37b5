package metastore

import (
	"context"
	"slices"
	"strconv"
	"strings"

	"github.com/winnowdb/winnow/catalog"
	"github.com/winnowdb/winnow/proto/hmspb"
)

// mostChoices is the maximum length of an IN list in a partition filter. The list is sent as a chain of ORs, which the metastore parses recursively.
const mostChoices = 100

// Select implements Selector with the metastore's partition filter. It gives up if more than one page of partitions matches, because the call is not
// paginated.
func (h hive) Select(ctx context.Context, t *hmspb.Table, conditions []catalog.KeyCondition) (found []*hmspb.Partition, ok bool, err error) {
	text := filter(t, conditions)
	if text == "" {
		return nil, false, nil
	}
	err = h.read(ctx, func(ctx context.Context, m *hmspb.ThriftHiveMetastoreClient) error {
		found, err = m.GetPartitionsByFilter(ctx, t.DbName, t.TableName, text, partitionsPage+1)
		if ok = err == nil && len(found) <= partitionsPage; answered(err) {
			return nil // the supported filters depend on its version, settings and database; the full list of partitions always works
		}
		return err
	})
	return found, ok, err
}

// filter translates conditions to the metastore's filter syntax. It includes only conditions that the metastore evaluates the same way as winnow, and
// returns "" if there are none.
func filter(t *hmspb.Table, conditions []catalog.KeyCondition) string {
	var all []string
	for _, c := range conditions {
		var choices []string
		for _, v := range c.Values {
			choices = append(choices, comparison(t.PartitionKeys[c.Column], c.Op, v))
		}
		if len(choices) > 0 && len(choices) <= mostChoices && !slices.Contains(choices, "") {
			all = append(all, "("+strings.Join(choices, " or ")+")")
		}
	}
	return strings.Join(all, " and ")
}

// comparison returns the filter text that compares a partition column with a value. It returns "" if the metastore might wrongly omit a partition that
// satisfies the comparison.
func comparison(key *hmspb.FieldSchema, op, value string) string {
	const digits, letters = "0123456789", "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ"
	madeOf := func(text, characters string) bool { return text != "" && strings.Trim(text, characters) == "" }
	if !madeOf(key.Name, letters+digits+"_") {
		return ""
	}
	equal := op == "=" || op == "in"
	switch strings.ToLower(key.Type) {
	case "string":
		if equal && madeOf(value, letters+digits+"-_.") {
			return key.Name + ` = "` + value + `"`
		}
		if !equal && madeOf(value, digits+"-") { // the order of other strings depends on the collation of its database
			return key.Name + " " + op + ` "` + value + `"`
		}
	case "tinyint", "smallint", "int", "bigint":
		if _, err := strconv.ParseInt(value, 10, 64); err != nil {
			return ""
		}
		if equal { // a metastore may evaluate = on the string, where 07 is not 7; it evaluates a range on the number, or rejects it
			return "(" + key.Name + " >= " + value + " and " + key.Name + " <= " + value + ")"
		}
		return key.Name + " " + op + " " + value
	}
	return ""
}

package glue

import (
	"context"
	"slices"
	"strings"

	"github.com/winnowdb/winnow/catalog"
	"github.com/winnowdb/winnow/proto/diag"
	"github.com/winnowdb/winnow/proto/hmspb"
)

// longestExpression is the maximum length, in characters, of a partition filter expression in Glue.
const longestExpression = 2048

// Select implements metastore.Selector.
func (s *Service) Select(ctx context.Context, t *hmspb.Table, conditions []catalog.KeyCondition) ([]*hmspb.Partition, bool, error) {
	in := of(t)
	if in.Expression = expression(t, conditions); in.Expression == "" {
		return nil, false, nil
	}
	in.MaxResults = listPage
	var out []*hmspb.Partition
	err := s.list(ctx, "GetPartitions", "the partitions of "+t.DbName+"."+t.TableName, in, func(page response) {
		for _, p := range page.Partitions {
			out = append(out, fromPartition(t, &p))
		}
	})
	if diag.KindOf(err) == diag.Unsupported { // some column names are keywords of Glue's parser
		return nil, false, nil
	}
	return out, err == nil, err
}

// expression builds a Glue partition filter by joining conditions with AND. It includes only conditions that Glue evaluates the same way as winnow, and
// returns "" if there are none.
func expression(t *hmspb.Table, conditions []catalog.KeyCondition) string {
	types := make([]string, len(t.PartitionKeys))
	for i, c := range t.PartitionKeys {
		types[i] = strings.ToLower(c.Type)
		if !slices.Contains([]string{"string", "int", "bigint", "smallint", "tinyint", "date", "timestamp"}, types[i]) {
			return "" // Glue refuses any expression for such a table
		}
	}
	text := ""
	for _, c := range conditions {
		// Only strings are compared: the same number may be 07 in one partition and 7 in another.
		if types[c.Column] != "string" || len(c.Values) == 0 {
			continue
		}
		values := make([]string, len(c.Values))
		for i, v := range c.Values {
			values[i] = "'" + strings.ReplaceAll(v, "'", "''") + "'"
		}
		one := t.PartitionKeys[c.Column].Name + " " + c.Op + " " + values[0]
		switch {
		case c.Op == "in":
			one = t.PartitionKeys[c.Column].Name + " IN (" + strings.Join(values, ", ") + ")"
		case c.Op != "=" && strings.ContainsFunc(c.Values[0], func(r rune) bool { return r > '~' }): // Glue may order them differently
			continue
		}
		if text != "" {
			one = " AND " + one
		}
		if len(text)+len(one) <= longestExpression {
			text += one
		}
	}
	return text
}

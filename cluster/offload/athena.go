package offload

import (
	"github.com/winnowdb/winnow/catalog"
	"github.com/winnowdb/winnow/connectors/remote"
	"github.com/winnowdb/winnow/planner/ast"
	"github.com/winnowdb/winnow/planner/deparse"
	"github.com/winnowdb/winnow/proto/settings/property"
)

// Athena wraps e, an AWS Athena workgroup, as an Engine to which queries can be offloaded. Athena uses Hive's dialect for DDL and Trino's for queries.
func Athena(e remote.Engine) *Engine {
	hive := func(t *catalog.Table) string { return "`" + t.DatabaseThere() + "`.`" + t.Name + "`" }
	return &Engine{Engine: e, Target: deparse.Athena, Tables: Tables{
		Name: func(t *catalog.Table) string {
			return ast.StandardName(t.DatabaseThere()) + "." + ast.StandardName(t.Name)
		},
		Define:   func(t *catalog.Table) string { return "SHOW CREATE TABLE " + hive(t) },
		Describe: hiveTables().Describe,
		From:     withoutZones,
		Read:     readCreateTable,
		Partitions: func(t *catalog.Table) string {
			if property.Projection.Get(t.Props) {
				return "" // Athena computes them from the properties, which readCreateTable compares
			}
			return "SHOW PARTITIONS " + hive(t)
		},
		Recursive: true,
		Values:    partitionValues,
		Sync:      func(t *catalog.Table) string { return "run this in the remote engine: MSCK REPAIR TABLE " + hive(t) },
	}}
}

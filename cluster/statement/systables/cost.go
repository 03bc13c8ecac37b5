package systables

import (
	"encoding/json"
	"strings"

	"github.com/winnowdb/winnow/proto/settings"
)

// estimate is a cost as Trino reports it. Values that are not known before the query has run are left out.
type estimate struct {
	Bytes int64 `json:"outputSizeInBytes"`
	CPU   int64 `json:"cpuCost"` // bytes to go through
}

type inputTable struct {
	Table struct {
		Catalog string `json:"catalog"`
		Name    struct {
			Schema string `json:"schema"`
			Table  string `json:"table"`
		} `json:"schemaTable"`
	} `json:"table"`
	Constraints []any    `json:"columnConstraints"`
	Estimate    estimate `json:"estimate"`
}

// Cost is the result of EXPLAIN (TYPE IO, FORMAT JSON). Superset uses that statement to find out how many bytes of each table a query would read.
type Cost struct {
	Tables   []inputTable `json:"inputTableColumnInfos"`
	Estimate estimate     `json:"estimate"`
}

// Add adds the bytes that are read from a table, whose name is qualified with its database.
func (c *Cost) Add(session map[string]string, table string, bytes int64) {
	t := inputTable{Constraints: []any{}, Estimate: estimate{bytes, bytes}}
	t.Table.Catalog = settings.CatalogName.Get(session)
	t.Table.Name.Schema, t.Table.Name.Table, _ = strings.Cut(table, ".")
	c.Tables = append(c.Tables, t)
	c.Estimate.Bytes += bytes
	c.Estimate.CPU += bytes
}

// JSON returns c as Trino writes it.
func (c *Cost) JSON() (string, error) {
	if c.Tables == nil {
		c.Tables = []inputTable{}
	}
	b, err := json.Marshal(c)
	return string(b), err
}

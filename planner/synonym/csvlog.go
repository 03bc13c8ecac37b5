package synonym

import (
	"slices"
	"strconv"
	"strings"

	"github.com/winnowdb/winnow/catalog"
	"github.com/winnowdb/winnow/exec/values/datatype"
)

// csvlogFields are the fields of PostgreSQL's csvlog. Version 13 added backend_type, and version 14 the last two.
var csvlogFields = strings.Fields(`log_time user_name database_name process_id connection_from session_id
	session_line_num command_tag session_start_time virtual_transaction_id transaction_id error_severity sql_state_code
	message detail hint internal_query internal_query_pos context query query_pos location application_name
	backend_type leader_pid query_id`)

// isCSVLog reports whether columns are those of a csvlog. It has no header, so only their number and types can tell.
func isCSVLog(columns []catalog.Column) bool {
	if !slices.Contains([]int{23, 24, 26}, len(columns)) || columns[0].Name != "column1" {
		return false
	}
	for i, c := range columns {
		fits := true
		switch csvlogFields[i] {
		case "log_time", "session_start_time": // strings if the zone has a name such as CET
			fits = datatype.IsTimestamp(c.Type) || datatype.IsText(c.Type)
		case "process_id", "session_line_num", "transaction_id":
			fits = datatype.IsInteger(c.Type)
		case "command_tag", "error_severity", "message":
			fits = datatype.IsText(c.Type)
		}
		if !fits {
			return false
		}
	}
	return true
}

func csvlog() (v vendor) {
	for i, name := range csvlogFields {
		v.entries = append(v.entries, entry{name, column("column" + strconv.Itoa(i+1))})
	}
	return v
}

package logsearch

import "strings"

// quoteLong is Quote for a text that may be too long for a statement; see WithParameters.
func (t *Table) quoteLong(text string) string {
	quoted := t.Quote(text)
	if len(text) > 2*mostJoined {
		if t.long == nil {
			t.long = map[string]string{}
		}
		t.long[quoted] = text
	}
	return quoted
}

// WithParameters replaces the long patterns in a query of the tables by parameters, which do not count towards the
// length of a statement.
func WithParameters(sql string, tables []*Table) (_ string, args []any) {
	var short strings.Builder
	for {
		start, end, value := len(sql), 0, ""
		for _, t := range tables {
			for quoted, text := range t.long {
				if at := strings.Index(sql, quoted); 0 <= at && at < start {
					start, end, value = at, at+len(quoted), text
				}
			}
		}
		short.WriteString(sql[:start])
		if start == len(sql) {
			return short.String(), args
		}
		short.WriteByte('?')
		sql, args = sql[end:], append(args, value)
	}
}

// Command trino-drivers runs statements with Trino's Go driver. It takes HOST:PORT, reads a JSON array of statements,
// and prints a line of JSON for each: its rows, or its error.
package main

import (
	"database/sql"
	"encoding/json"
	"log"
	"os"

	"github.com/trinodb/trino-go-client/trino"
)

type statement struct {
	SQL        string
	Parameters []any
}

func main() {
	db, err := sql.Open("trino", "http://ann@"+os.Args[1]+"?catalog=winnow&schema=default")
	if err != nil {
		log.Fatal(err)
	}
	var statements []statement
	if err := json.NewDecoder(os.Stdin).Decode(&statements); err != nil {
		log.Fatal(err)
	}
	for _, s := range statements {
		rows, err := query(db, s)
		outcome := map[string]any{"rows": rows}
		if err != nil {
			outcome = map[string]any{"error": err.Error()}
		}
		if err := json.NewEncoder(os.Stdout).Encode(outcome); err != nil {
			log.Fatal(err)
		}
	}
}

func query(db *sql.DB, s statement) ([][]any, error) {
	rows, err := db.Query(s.SQL, s.Parameters...)
	if err != nil {
		return nil, err
	}
	defer rows.Close()
	columns, err := rows.ColumnTypes()
	if err != nil {
		return nil, err
	}
	all := [][]any{}
	for rows.Next() {
		row := make([]any, len(columns))
		for i := range row {
			row[i] = new(any)
		}
		if err := rows.Scan(row...); err != nil {
			return nil, err
		}
		for i := range row {
			row[i] = plain(*row[i].(*any))
		}
		all = append(all, row)
	}
	return all, rows.Err()
}

// plain turns a ROW into a list, because JSON does not show its unexported fields.
func plain(value any) any {
	row, isRow := value.(trino.Row)
	if !isRow {
		return value
	}
	fields := make([]any, row.Len())
	for i := range fields {
		fields[i] = plain(row.Value(i))
	}
	return fields
}

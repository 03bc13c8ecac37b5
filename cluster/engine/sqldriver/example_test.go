package sqldriver_test

import (
	"database/sql"
	"fmt"
	"log"

	_ "github.com/winnowdb/winnow/cluster/engine/sqldriver"
)

func Example() {
	db, err := sql.Open("winnow", "")
	if err != nil {
		log.Fatal(err)
	}
	defer db.Close()

	var failed int
	if err := db.QueryRow("select count(*) from '../testdata/logs' where status >= ?", 500).Scan(&failed); err != nil {
		log.Fatal(err)
	}
	fmt.Println(failed)
	// Output: 3
}

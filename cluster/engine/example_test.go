package engine_test

import (
	"context"
	"fmt"
	"log"

	"github.com/apache/arrow/go/v15/arrow/array"

	"github.com/winnowdb/winnow/cluster/engine"
)

// Query a folder of compressed logs and read the result as Arrow batches.
func Example() {
	db, err := engine.Open(engine.Config{})
	if err != nil {
		log.Fatal(err)
	}
	defer db.Close()

	rows, err := db.Query(context.Background(), "select url, count(*) from 'testdata/logs' where status >= ? group by url order by url", 500)
	if err != nil {
		log.Fatal(err)
	}
	defer rows.Close()
	for rows.Next() {
		batch := rows.Record()
		urls, counts := batch.Column(0).(*array.String), batch.Column(1).(*array.Int64)
		for i := range int(batch.NumRows()) {
			fmt.Println(urls.Value(i), counts.Value(i))
		}
	}
	if err := rows.Err(); err != nil {
		log.Fatal(err)
	}
	// Output:
	// /cart 2
	// /pay 1
}

// A session keeps settings and temporary tables.
func ExampleDB_Conn() {
	ctx := context.Background()
	db, err := engine.Open(engine.Config{Memory: "256MiB"})
	if err != nil {
		log.Fatal(err)
	}
	defer db.Close()
	conn, err := db.Conn(ctx)
	if err != nil {
		log.Fatal(err)
	}
	defer conn.Close()

	summary, err := conn.Exec(ctx, "create temporary table failed as select * from 'testdata/logs' where status >= 500")
	if err != nil {
		log.Fatal(err)
	}
	fmt.Println(summary.RowsWritten, "rows")
	_, err = conn.Exec(ctx, "select stauts from failed")
	fmt.Println(engine.ErrorKind(err))
	// Output:
	// 3 rows
	// UNKNOWN
}

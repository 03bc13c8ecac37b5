// Package warehousetest tests whole engines on files that change: commits, warehouses that share a folder, take-overs,
// backups, the trash, and the deliveries of other programs. The package has only tests; start with process in
// commits_test.go. They are apart from those of package enginetest so that both stay far below go test's time limit.
package warehousetest

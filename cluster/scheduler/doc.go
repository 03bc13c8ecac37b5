// Package scheduler runs scheduled queries. It finds those that are due, runs them through the coordinator, checks their results and sends notices. It
// does not handle spreadsheets; a report writes to them with INSERT INTO. Several processes can share the work of one warehouse.
//
// Read Runner first.
package scheduler

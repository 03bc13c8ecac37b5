// Package scheduler runs scheduled queries. It finds those that are due, runs them through the coordinator, checks their results and sends
// notifications. It does not handle spreadsheets, because a scheduled query writes to them with INSERT INTO. Several processes can share the work of
// one warehouse.
//
// Read Runner first.
package scheduler

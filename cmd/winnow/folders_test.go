package main

import "testing"

func TestLogsOfOpenedFolders(t *testing.T) {
	testCommands(t, "folders.txtar",
		`ask() { echo "{\"sql\": \"$1\"}" | winnow sql --stdio-json -q --set winnow.strict=true --files log; }`)
}

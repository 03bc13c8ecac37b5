package visibility

import (
	"path"
	"strconv"
	"strings"

	"github.com/winnowdb/winnow/catalog"
)

// EarlierAttempts returns the tombstones that hide what earlier attempts of the task that wrote the file at p put in
// its folder. They are never removed, because a frozen worker can finish its upload at any time, so they are
// created with PutEntry.
func EarlierAttempts(p string) (tombstones []string) {
	folder, _ := path.Split(p)
	task, attempt := attemptOf(p)
	for earlier := range attempt {
		tombstones = append(tombstones, folder+tombstonePrefix+catalog.WriteOf(p)+"-"+attemptKey(task, earlier))
	}
	return tombstones
}

// IsTombstoneEntry reports whether a listed path is one of EarlierAttempts.
func IsTombstoneEntry(p string) bool {
	return strings.HasSuffix(p, "/") && strings.HasPrefix(path.Base(p), tombstonePrefix)
}

// asAttempt is like targetsOf, for the tombstones of EarlierAttempts.
func asAttempt(p string) target { return target{path.Dir(p), attemptKey(attemptOf(p))} }

func attemptKey(task string, attempt int) string { return task + "-" + strconv.Itoa(attempt) }

// attemptOf reads a file name that continues with TARGET-STAGE-TASK-ATTEMPT-NUMBER after its write. For other names,
// task is "".
func attemptOf(p string) (task string, attempt int) {
	write, parts := catalog.WriteOf(p), strings.Split(catalog.Bare(p), "-")
	if write == "" || len(parts) < 5 {
		return "", 0
	}
	attempt, err := strconv.Atoi(parts[3])
	if err != nil {
		return "", 0
	}
	return write + "-" + strings.Join(parts[:3], "-"), attempt
}

package main

import (
	_ "embed"
	"fmt"
	"regexp"
	"strconv"
	"strings"
)

var (
	//go:embed templates/parts.txt
	partsFile string
	//go:embed templates/shapes.txt
	shapesFile string
	//go:embed templates/services.txt
	servicesFile string

	continuation = regexp.MustCompile(`\n +`)
	escapes      = strings.NewReplacer(`\\`, `\`, `\n`, "\n", `\t`, "\t", `\s`, " ", `\1`, "\x01", `\2`, "\x02")
)

// library is the content of the template files. templates/parts.txt describes their format.
type library struct {
	parts  map[string]string
	shapes []shape
}

func parseLibrary(text string) (library, error) {
	lib := library{parts: map[string]string{}}
	for line := range strings.SplitSeq(continuation.ReplaceAllString(text, ""), "\n") {
		if line == "" || line[0] == '#' {
			continue
		}
		key, value, _ := strings.Cut(line, " ")
		if err := lib.add(key, value); err != nil {
			return library{}, fmt.Errorf("%.60s: %w", line, err)
		}
	}
	return lib, nil
}

func (l *library) add(key, value string) error {
	value, err := expandMany(escapes.Replace(value))
	if err != nil {
		return err
	}
	switch {
	case strings.HasPrefix(key, "$"):
		l.parts[key[1:]] = value
	case key == "shape":
		l.shapes = append(l.shapes, shape{name: value, between: "\n", tail: "\n"})
	case len(l.shapes) == 0:
		return fmt.Errorf("%s comes before the first shape", key)
	default:
		return l.shapes[len(l.shapes)-1].set(key, value)
	}
	return nil
}

func (s *shape) set(key, value string) (err error) {
	switch key {
	case "file":
		s.file = value
	case "files":
		s.files, err = strconv.Atoi(value)
	case "rows":
		s.rows, err = strconv.Atoi(value)
	case "record":
		s.record = value
	case "separator":
		s.separator = value
	case "head":
		s.head = value
	case "between":
		s.between = value
	case "tail":
		s.tail = value
	default:
		err = fmt.Errorf("unknown key %s", key)
	}
	return err
}

// expandMany replaces $many(N|ARGUMENTS) by N copies of the arguments, with the number of the copy in place of #.
func expandMany(text string) (string, error) {
	before, after, found := strings.Cut(text, "$many(")
	if !found {
		return text, nil
	}
	args, rest := arguments(after)
	count, err := strconv.Atoi(args[0])
	if err != nil {
		return "", err
	}
	copies := make([]string, count)
	for i := range copies {
		copies[i] = strings.ReplaceAll(strings.Join(args[1:], "|"), "#", strconv.Itoa(i))
	}
	return expandMany(before + strings.Join(copies, "|") + rest)
}

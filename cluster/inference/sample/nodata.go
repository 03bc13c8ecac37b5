package sample

import (
	"path"
	"slices"
	"strings"

	"github.com/winnowdb/winnow/connectors"
	"github.com/winnowdb/winnow/exec/format/textfile"
	"github.com/winnowdb/winnow/proto/lazyregexp"
)

// This file recognizes files that are not data by their names.

// Names and extensions in any case. For thousands of files, regular expressions would be slow.
var (
	documentNames    = []string{"readme", "license", "licence", "copying", "changelog", "makefile"}
	noDataExtensions = []string{
		".md", ".png", ".jpg", ".jpeg", ".gif", ".svg", ".ico", ".webp", ".bmp", ".tif", ".tiff", ".pdf", ".doc", ".docx",
		".ppt", ".pptx", ".htm", ".html", ".css", ".js", ".py", ".ipynb", ".sh", ".sql", ".mp3", ".mp4",
	}
)

func isAnyOf(name string, names ...string) bool {
	return slices.ContainsFunc(names, func(other string) bool { return strings.EqualFold(name, other) })
}

func isNoDataExtension(ext string) bool { return isAnyOf(ext, noDataExtensions...) }

// probeName matches the files with which services test that they may write to a bucket.
var probeName = lazyregexp.New(`^(ELB\w+LogTestFile|ConfigWritabilityCheckFile|aws-logs-write-test|` +
	`aws-programmatic-access-test-object|ownership-challenge(-\w+)?\.txt)$`)

func namedAsProbe(o connectors.Object) bool { return probeName().MatchString(path.Base(o.Path)) }

func namedAsNoData(o connectors.Object) bool {
	name := path.Base(o.Path)
	ext := path.Ext(name)
	isDocument := isAnyOf(ext, "", ".txt", ".rst") && isAnyOf(strings.TrimSuffix(name, ext), documentNames...)
	isOfDesktop := strings.HasPrefix(name, "~$") || isAnyOf(name, "thumbs.db", "desktop.ini")
	isNoData := isDocument || isOfDesktop || isNoDataExtension(ext) || namedAsProbe(o)
	return isNoData && !textfile.HasCompressedName(name)
}

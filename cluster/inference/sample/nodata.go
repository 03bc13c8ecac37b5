package sample

import (
	"path"

	"github.com/winnowdb/winnow/connectors"
	"github.com/winnowdb/winnow/exec/format/textfile"
	"github.com/winnowdb/winnow/proto/lazyregexp"
)

// This file recognizes files that are not data by their names.

var noDataName = lazyregexp.New(`(?i)^((readme|license|licence|copying|changelog|makefile)(\.(txt|rst))?$|` +
	`~\$|(thumbs\.db|desktop\.ini)$)`)

// noDataExtension is apart from noDataName, since a search at each position of each name is slow.
var noDataExtension = lazyregexp.New(`(?i)^\.(md|png|jpe?g|gif|svg|ico|webp|bmp|tiff?|pdf|docx?|pptx?|html?|css|js|py|ipynb|sh|sql|mp[34])$`)

// probeName matches the files with which services test that they may write to a bucket.
var probeName = lazyregexp.New(`^(ELB\w+LogTestFile|ConfigWritabilityCheckFile|aws-logs-write-test|` +
	`aws-programmatic-access-test-object|ownership-challenge(-\w+)?\.txt)$`)

func namedAsProbe(o connectors.Object) bool { return probeName().MatchString(path.Base(o.Path)) }

func namedAsNoData(o connectors.Object) bool {
	name := path.Base(o.Path)
	return !textfile.HasCompressedName(name) &&
		(noDataName().MatchString(name) || noDataExtension().MatchString(path.Ext(name)) || namedAsProbe(o))
}

package athena

import (
	"strings"

	"github.com/winnowdb/winnow/planner/ast"
	"github.com/winnowdb/winnow/planner/parse"
)

// kind is how Athena classifies a statement.
type kind struct {
	Type     string // DML, DDL or UTILITY
	Subtype  string
	File     fileKind
	ReadOnly bool `json:",omitempty"`
}

// fileKind is the kind of file that a statement leaves at the output location. It is also the end of the file's name.
type fileKind string

const (
	csvFile      fileKind = ".csv"          // rows, after a header
	textFile     fileKind = ".txt"          // the lines that Hive prints
	manifestFile fileKind = "-manifest.csv" // the paths of the files that were written
)

// kindOf classifies st, which was parsed from sql.
func kindOf(sql string, st ast.Statement) kind {
	ddl := func(subtype string) kind { return kind{"DDL", subtype, textFile, false} }
	write := func(subtype string) kind { return kind{"DML", subtype, manifestFile, false} }
	switch st := st.(type) {
	case *ast.Query, *ast.Tail:
		return kind{"DML", "SELECT", csvFile, true}
	case *ast.Explain:
		if st.Mode == ast.ExplainValidate {
			return kind{"DML", "EXPLAIN", csvFile, true}
		}
		return kind{"DML", "EXPLAIN", textFile, kindOf("", st.Statement).ReadOnly}
	case *ast.Insert, *ast.MultiInsert, *ast.Load:
		return write("INSERT")
	case *ast.Unload:
		return write("UNLOAD")
	case *ast.Delete:
		return write("DELETE")
	case *ast.CreateTable:
		if st.As != nil {
			return kind{"DDL", "CREATE_TABLE_AS_SELECT", manifestFile, false}
		}
		return ddl("CREATE_TABLE")
	case *ast.CreateView:
		return ddl("CREATE_VIEW")
	case *ast.CreateDatabase:
		return ddl("CREATE_DATABASE")
	case *ast.DropDatabase:
		return ddl("DROP_DATABASE")
	case *ast.Msck:
		return ddl("MSCK_REPAIR")
	case *ast.AlterTable:
		switch st.Action.(type) {
		case *ast.AddPartitions:
			return ddl("ALTER_TABLE_ADD_PARTITION")
		case *ast.DropPartitions:
			return ddl("ALTER_TABLE_DROP_PARTITION")
		}
	case *ast.Show:
		return kind{"UTILITY", constant("show " + string(st.Kind)), fileOfShow(st), true}
	case *ast.Describe:
		return kind{"UTILITY", constant("describe " + string(st.Kind)), fileOfDescribe(st), true}
	case *ast.ShowRights:
		return kind{"UTILITY", "SHOW_GRANTS", csvFile, true}
	}
	return ddl(constant(strings.Join(parse.FirstWords(sql, 2), " ")))
}

func constant(words string) string {
	return strings.ToUpper(strings.Join(strings.Fields(words), "_"))
}

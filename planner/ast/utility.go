package ast

// ShowKind is the kind of list that SHOW returns.
type ShowKind string

// The forms of Show.
const (
	ShowDatabases         ShowKind = "databases"
	ShowTables            ShowKind = "tables"
	ShowViews             ShowKind = "views"
	ShowTableExtended     ShowKind = "table extended"
	ShowColumns           ShowKind = "columns"
	ShowFunctions         ShowKind = "functions"
	ShowProps             ShowKind = "tblproperties"
	ShowCreateTable       ShowKind = "create table"
	ShowCreateDB          ShowKind = "create database"
	ShowPartitions        ShowKind = "partitions"
	ShowTrash             ShowKind = "trash"
	ShowConf              ShowKind = "conf"
	ShowLocks             ShowKind = "locks"
	ShowTransactions      ShowKind = "transactions"
	ShowCompactions       ShowKind = "compactions"
	ShowQueries           ShowKind = "queries"
	ShowSchedules         ShowKind = "scheduled queries"
	ShowMacros            ShowKind = "macros"
	ShowMaterializedViews ShowKind = "materialized views"
	ShowCatalogs          ShowKind = "catalogs"
	ShowSession           ShowKind = "session"
	ShowStats             ShowKind = "stats for"
)

// Show is SHOW in all its forms.
type Show struct {
	Pos
	Kind      ShowKind
	Extended  bool      // SHOW EXTENDED TABLES
	Sorted    bool      // SHOW SORTED COLUMNS
	Database  Ident     // IN|FROM db
	Table     *QName    // columns, tblproperties, create table, partitions, trash, locks
	Pattern   *string   // LIKE 'a*|b*', with or without the word LIKE
	Escape    *string   // with it, and for catalogs and session, the pattern is that of the operator LIKE
	Query     *Query    // stats, in place of Table
	Key       string    // tblproperties ('key'), conf 'key'
	Partition *PartSpec // partitions, table extended
	Where     Expr      // partitions, tables (table_type = …)
	OrderBy   []OrderItem
	Limit     Expr
}

// DescribeKind is the kind of a DESCRIBE statement.
type DescribeKind string

// The forms of Describe.
const (
	DescribeTable    DescribeKind = "table"
	DescribeDatabase DescribeKind = "database"
	DescribeFunction DescribeKind = "function"
	DescribeQuery    DescribeKind = "query"
	DescribeInput    DescribeKind = "input"  // the parameters of a prepared statement
	DescribeOutput   DescribeKind = "output" // its columns
)

// Describe is DESCRIBE in all its forms.
type Describe struct {
	Pos
	Kind      DescribeKind
	Mode      string // "", extended, formatted
	Name      QName  // the table, database or function; an operator such as + is a quoted name
	Column    []Ident
	Partition *PartSpec
	Query     *Query // of DESCRIBE query and DESCRIBE 'path'
}

// Tail is TAIL {rows | ALL} [FOLLOW] query.
type Tail struct {
	Pos
	Rows   int64 // -1: ALL
	Follow bool
	Query  *Query
}

// ExplainMode is the kind of plan that EXPLAIN returns.
type ExplainMode string

// The modes of Explain. Hive modes that have no equivalent in winnow are mapped to ExplainPlan.
const (
	ExplainPlan       ExplainMode = ""
	ExplainExtended   ExplainMode = "extended"
	ExplainFormatted  ExplainMode = "formatted"
	ExplainAnalyze    ExplainMode = "analyze"
	ExplainAST        ExplainMode = "ast"
	ExplainCBO        ExplainMode = "cbo"
	ExplainDependency ExplainMode = "dependency"
	ExplainLogical    ExplainMode = "logical"
	ExplainRules      ExplainMode = "rules"
	ExplainFragments  ExplainMode = "fragments"
	ExplainHTML       ExplainMode = "html"
	ExplainIO         ExplainMode = "(type io, format json)"
	ExplainValidate   ExplainMode = "(type validate)"
)

// Explain is EXPLAIN [mode] statement.
type Explain struct {
	Pos
	Mode      ExplainMode
	Statement Statement
}

// Set is SET, SET key, SET key=value and SET -v. Key and value are the text as written.
type Set struct {
	Pos
	Space string // hivevar, hiveconf, system, env, or "" if not written
	Key   string // "" lists all
	Value *string
	All   bool // SET -v: with the defaults
}

// SetTimeZone is SET TIME ZONE 'zone'|LOCAL.
type SetTimeZone struct {
	Pos
	Zone string // "local" for LOCAL
}

// SetSession is Trino's SET SESSION name = value, or its RESET SESSION name.
type SetSession struct {
	Pos
	Name  string  // in lower case
	Value *string // nil for RESET
}

// SetRole is SET ROLE ALL.
type SetRole struct{ Pos }

// TransactionVerb says what happens to the transaction of a session.
type TransactionVerb string

// The forms of Transaction.
const (
	Start    TransactionVerb = "start transaction"
	Commit   TransactionVerb = "commit"
	Rollback TransactionVerb = "rollback"
)

// Transaction is START TRANSACTION, BEGIN, COMMIT or ROLLBACK.
type Transaction struct {
	Pos
	Verb      TransactionVerb
	Isolation string // a level above READ COMMITTED, or ""
	IfOpen    bool   // SET AUTOCOMMIT TRUE, which commits and does not expect a transaction
}

// Reset is RESET [key].
type Reset struct {
	Pos
	Key string // "" for all
}

// Resource is ADD|DELETE|LIST JAR|FILE|ARCHIVE path ….
type Resource struct {
	Pos
	Verb  string // add, delete, list
	Kind  string // jar, file, archive
	Paths []string
}

// Dfs is dfs -ls path or a similar command.
type Dfs struct {
	Pos
	Args []string
}

// Source is SOURCE file.
type Source struct {
	Pos
	Path string
}

// Prepare is PREPARE name FROM statement.
type Prepare struct {
	Pos
	Name      Ident
	Statement Statement
	Text      SourceText // the text of Statement as written
}

// Execute is EXECUTE name USING value, …, or EXECUTE IMMEDIATE 'statement' USING value, ….
type Execute struct {
	Pos
	Name      Ident // with Immediate it only has the place of that text
	Immediate *string
	Args      []Expr
}

// Deallocate is DEALLOCATE [PREPARE] name.
type Deallocate struct {
	Pos
	Name Ident
}

// KillQuery is KILL QUERY 'id', …, or CALL system.runtime.kill_query('id', 'message').
type KillQuery struct {
	Pos
	IDs     []string
	Message string // for the client of the query
}

// Refresh is REFRESH [TABLE] name: list the files again.
type Refresh struct {
	Pos
	Name QName
}

package athena

import (
	"cmp"
	"context"
	"strings"

	"github.com/winnowdb/winnow/catalog"
	"github.com/winnowdb/winnow/cluster/statement/coord"
	"github.com/winnowdb/winnow/cluster/statement/sessions"
	"github.com/winnowdb/winnow/exec/dialect"
	"github.com/winnowdb/winnow/planner/ast"
	"github.com/winnowdb/winnow/planner/parse"
	"github.com/winnowdb/winnow/proto/diag"
	"github.com/winnowdb/winnow/proto/settings"
	"github.com/winnowdb/winnow/proto/warning"
)

// job is the work of one execution.
type job struct {
	*Server
	submission
	conn      *coord.Conn
	text      string           // to which the positions of errors refer
	statement ast.Statement    // that is run
	create    *ast.CreateTable // nil unless it is CREATE TABLE AS
}

// prepare does what Athena does before it accepts a request: it parses the statement and decides where its files go.
func (j *job) prepare(ctx context.Context, in *startRequest) error {
	folder, own, err := j.outputFolder(in)
	if err != nil {
		return err
	}
	if err := j.setUp(in); err != nil {
		return err
	}
	st, err := j.parse(ctx, in)
	if err != nil {
		return err
	}
	j.Query = j.conn.Session.Secrets(in.QueryString).SQL(in.QueryString)
	j.Kind = kindOf(j.text, st)
	compressText(st)
	cleanLocations(st)
	create, isCreate := st.(*ast.CreateTable)
	switch {
	case isCreate && create.As != nil:
		j.Results.OutputLocation, j.create = folder+"/tables/"+j.ID, create
		if err := j.placeTable(ctx); err != nil {
			return err
		}
	case j.Kind.File == manifestFile:
		j.Results.OutputLocation = folder + "/" + j.ID
	default:
		j.Results.OutputLocation = folder + "/" + j.ID + string(j.Kind.File)
	}
	if own { // the administrator has chosen it
		return nil
	}
	if err := j.conn.CheckExport(ctx, j.file()); err != nil {
		return j.conn.Refuse(ctx, j.text, diag.Errorf(diag.KindOf(err), "the output location %s cannot be used: %s", folder, located("", err)))
	}
	return nil
}

// setUp gives the session the settings of Athena and of the request.
func (j *job) setUp(in *startRequest) error {
	session := j.conn.Session
	session.SetScope(sessions.OwnVariables)
	session.Option(settings.Dialect.Key, "athena")
	session.Option(settings.TimeZone.Key, "UTC")
	session.Option(settings.CatalogName.Key, settings.AthenaCatalog)
	if e := in.ResultConfiguration.EncryptionConfiguration; e != nil {
		method, ok := map[string]string{"SSE_S3": settings.EncryptS3, "SSE_KMS": settings.EncryptKMS}[e.EncryptionOption]
		if !ok {
			return invalid("NOT_SUPPORTED", "winnow does not implement the encryption option %s: use SSE_S3 or SSE_KMS", e.EncryptionOption)
		}
		session.Option(settings.Encryption.Key, method)
		if method == settings.EncryptKMS && e.KmsKey != "" {
			session.Option(settings.EncryptionKey.Key, e.KmsKey)
		}
	}
	if in.ResultConfiguration.ACL != nil {
		session.Warn(warning.NoEffect.New("AclConfiguration has no effect, because winnow sets no ACLs: " +
			"set the object ownership of the bucket to \"bucket owner enforced\""))
	}
	prefix, err := j.prefixOf(cmp.Or(in.QueryExecutionContext.Catalog, defaultCatalog))
	if err != nil {
		return err
	}
	database := strings.Trim(in.QueryExecutionContext.Database, "`") // awswrangler quotes it for DESCRIBE and SHOW
	state := session.State()                                         // the database need not exist, because programs name one in order to create it
	state.Database = prefix + strings.ToLower(cmp.Or(database, catalog.DefaultDatabase))
	session.Resume(state)
	return nil
}

// parse sets the text and the statement of j. It returns the statement that takes the parameters.
func (j *job) parse(ctx context.Context, in *startRequest) (ast.Statement, error) {
	text, st, err := j.conn.Parse(ctx, in.QueryString)
	if err != nil {
		return nil, invalid("MALFORMED_QUERY", "%s", located(text, err))
	}
	if st == nil {
		return nil, invalid("MALFORMED_QUERY", "QueryString contains no statement")
	}
	var args []ast.Expr
	if e, ok := st.(*ast.Execute); ok && len(in.ExecutionParameters) == 0 {
		outer := text
		if text, st, err = j.conn.Session.Executed(e); err != nil {
			return nil, invalid("MALFORMED_QUERY", "%s", located("", j.conn.Refuse(ctx, outer, err)))
		}
		args = e.Args
	}
	if err := checkAlone(st); err != nil {
		return nil, invalid("NOT_SUPPORTED", "%s", located("", j.conn.Refuse(ctx, text, err)))
	}
	values := in.ExecutionParameters
	if len(values) > 0 && ast.CountParams(st) == 0 { // Athena accepts this, and no other wrong number
		j.conn.Session.Warn(warning.NoEffect.New("ExecutionParameters has no effect, because the statement has no parameters"))
		values = nil
	}
	for _, value := range values {
		args = append(args, parameter(j.conn.Session.Dialect(), value))
	}
	j.text, j.statement = text, st
	if len(args) > 0 || ast.CountParams(st) > 0 {
		const name = "the statement" // errors show it
		j.conn.Session.SetParsed(name, text, st)
		j.statement = &ast.Execute{Name: ast.Ident{Name: name}, Args: args}
	}
	return st, nil
}

// checkAlone returns an error if st makes no sense as the only statement of a session, or has no end.
func checkAlone(st ast.Statement) error {
	refuse := func(what, hint string) error {
		return diag.Errorf(diag.Unsupported, "%s is not supported in Athena's API, which keeps no session", what).WithHint("%s", hint)
	}
	if what, hint := sessions.CreatedState(st); what != "" {
		return refuse(what, hint)
	}
	switch st := st.(type) {
	case *ast.Prepare, *ast.Deallocate, *ast.Execute:
		return refuse("a prepared statement", "send the statement itself, with ExecutionParameters")
	case *ast.Use:
		return refuse("USE", "set QueryExecutionContext.Database")
	case *ast.Tail:
		if st.Follow {
			return refuse("TAIL FOLLOW", "run winnow tail -f")
		}
	}
	if sessions.Handles(st) {
		return refuse("a statement that changes settings or transactions", "leave it out, or use another client")
	}
	return nil
}

// parameter returns the value of an execution parameter. As in Athena, it is a constant in SQL, or else a string.
func parameter(d dialect.Dialect, value string) ast.Expr {
	e, err := parse.ParseExprIn(d, value)
	constant := err == nil
	if constant {
		ast.Walk(e, func(n ast.Node) bool {
			switch n.(type) {
			case *ast.Name, *ast.Star, *ast.Param, *ast.Query:
				constant = false
			}
			return constant
		})
	}
	if !constant {
		return &ast.Literal{Kind: ast.LitString, Text: value}
	}
	return e
}

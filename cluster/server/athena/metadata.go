package athena

import (
	"cmp"
	"maps"
	"net/http"
	"regexp"
	"slices"
	"strings"

	"github.com/winnowdb/winnow/catalog"
	"github.com/winnowdb/winnow/connectors"
	"github.com/winnowdb/winnow/exec/values/datatype"
	"github.com/winnowdb/winnow/planner/ast"
	"github.com/winnowdb/winnow/proto/diag/redact"
)

// defaultCatalog has the databases whose names have no prefix in winnow. With --metastore-only they are those of Glue.
const defaultCatalog = "AwsDataCatalog"

// prefixOf returns what precedes the names of a catalog's databases in winnow.
func (s *Server) prefixOf(name string) (string, error) {
	switch attached := s.Coordinator.Config().Catalog; {
	case attached != "" && strings.ToLower(name) == attached:
		return attached + ".", nil
	case ast.OwnCatalog(strings.ToLower(name)):
		return "", nil
	}
	return "", invalid("NOT_SUPPORTED", "DataCatalog %s was not found: winnow has no federated catalogs", name)
}

func catalogType(prefix string) string {
	if prefix != "" {
		return "HIVE"
	}
	return "GLUE"
}

func (s *Server) listDataCatalogs(*call) (any, error) {
	all := []object{{"CatalogName": defaultCatalog, "Type": catalogType("")}}
	if attached := s.Coordinator.Config().Catalog; attached != "" {
		all = append(all, object{"CatalogName": attached, "Type": catalogType(attached)})
	}
	return object{"DataCatalogsSummary": all}, nil
}

func (s *Server) getDataCatalog(c *call) (any, error) {
	prefix, err := s.prefixOf(c.Name)
	return object{"DataCatalog": object{"Name": c.Name, "Type": catalogType(prefix), "Parameters": object{}}}, err
}

// databases returns the databases of the requested catalog that the user may see, by their names in that catalog.
func (s *Server) databases(c *call) (map[string]*catalog.Database, error) {
	prefix, err := s.prefixOf(c.CatalogName)
	if err != nil {
		return nil, err
	}
	cfg := s.Coordinator.Config()
	snap, err := cfg.VisibleCatalog(cfg.Source, c.login.User).Load(catalog.WithHorizon(c.ctx(), s.now()))
	if err != nil {
		return nil, err
	}
	from := cmp.Or(strings.TrimSuffix(prefix, "."), snap.Only)
	found := map[string]*catalog.Database{}
	for name, db := range snap.Databases {
		if db.Catalog == from {
			found[strings.TrimPrefix(name, prefix)] = db
		}
	}
	return found, snap.Away[from]
}

func (s *Server) database(c *call) (*catalog.Database, error) {
	all, err := s.databases(c)
	if db := all[strings.ToLower(c.DatabaseName)]; db != nil || err != nil {
		return db, err
	}
	return nil, notFound("Database " + c.DatabaseName)
}

// notFound has Glue's name for the error, by which clients tell a missing table from other failures.
func notFound(what string) error {
	return &apiError{status: http.StatusBadRequest, Type: "MetadataException", Message: what + " not found. (Error Code: EntityNotFoundException)"}
}

// page returns the names of a sorted list that the client wants. A token is the last name of a page.
func (c *call) page(sorted []string) (names []string, token string, err error) {
	limit, err := c.limit(maxListed)
	if err != nil {
		return nil, "", err
	}
	start, found := slices.BinarySearch(sorted, c.NextToken)
	if found {
		start++
	}
	if names = sorted[start:]; len(names) > limit {
		return names[:limit], names[limit-1], nil
	}
	return names, "", nil
}

func (s *Server) listDatabases(c *call) (any, error) {
	all, err := s.databases(c)
	if err != nil {
		return nil, err
	}
	names, token, err := c.page(slices.Sorted(maps.Keys(all)))
	list := make([]object, len(names))
	for i, name := range names {
		list[i] = object{"Name": name, "Parameters": withoutSecrets(all[name].Props)}
		if comment := all[name].Comment; comment != "" {
			list[i]["Description"] = redact.Text(comment)
		}
	}
	return withToken(object{"DatabaseList": list}, token), err
}

func (s *Server) listTableMetadata(c *call) (any, error) {
	wanted, err := namePattern(c.Expression)
	if err != nil {
		return nil, err
	}
	db, err := s.database(c)
	if err != nil {
		return nil, err
	}
	if err := db.Tables.List(); err != nil {
		return nil, err
	}
	limit, err := c.limit(maxListed)
	if err != nil {
		return nil, err
	}
	list, last := []object{}, ""
	for _, name := range db.Tables.Candidates() {
		if name <= c.NextToken || !wanted(name) {
			continue
		}
		switch t := db.Tables.Table(name); {
		case t == nil: // hidden, or dropped since it was listed
		case connectors.IsOutage(t.Damaged):
			return nil, t.Damaged
		case len(list) == limit:
			return withToken(object{"TableMetadataList": list}, last), nil
		default:
			list, last = append(list, tableMetadata(t)), name
		}
	}
	return object{"TableMetadataList": list}, nil
}

// namePattern compiles a pattern of Glue: a regular expression in which a star without a dot also matches any text.
func namePattern(expression string) (matches func(name string) bool, err error) {
	if isName := expression != "" && regexp.QuoteMeta(expression) == expression; isName {
		lower := strings.ToLower(expression)
		return func(name string) bool { return name == lower }, nil
	}
	text := strings.NewReplacer(".*", ".*", "*", ".*").Replace(cmp.Or(expression, "*"))
	pattern, err := regexp.Compile("^(?i:" + text + ")$")
	if err != nil {
		return nil, invalidInput("Expression is not a valid pattern: %v", err)
	}
	return pattern.MatchString, nil
}

func (s *Server) getTableMetadata(c *call) (any, error) {
	db, err := s.database(c)
	if err != nil {
		return nil, err
	}
	t := db.Tables.Table(strings.ToLower(c.TableName))
	if t == nil {
		return nil, notFound("Table " + c.TableName)
	}
	return object{"TableMetadata": tableMetadata(t)}, t.Damaged
}

func tableMetadata(t *catalog.Table) object {
	parameters := withoutSecrets(t.Props)
	for key, value := range withoutSecrets(t.Format.Props) {
		parameters["serde.param."+key] = value
	}
	for key, value := range map[string]string{
		"location": redact.Text(t.Location), "inputformat": t.Format.InputFormat, "outputformat": t.Format.OutputFormat,
		"serde.serialization.lib": t.Format.SerDe, "comment": redact.Text(t.Comment),
	} {
		if value != "" {
			parameters[key] = value
		}
	}
	if t.Kind == catalog.External {
		parameters["EXTERNAL"] = "TRUE"
	}
	out := object{
		"Name": t.Name, "TableType": t.Kind, "Columns": columnsOf(t.Columns), "PartitionKeys": columnsOf(t.Partition),
		"Parameters": parameters,
	}
	if !t.Created.IsZero() {
		out["CreateTime"] = epoch(t.Created)
	}
	return out
}

func columnsOf(columns []catalog.Column) []object {
	out := make([]object, len(columns))
	for i, c := range columns {
		out[i] = object{"Name": c.Name, "Type": datatype.Name(c.Type)}
		if c.Comment != "" {
			out[i]["Comment"] = redact.Text(c.Comment)
		}
	}
	return out
}

func withoutSecrets(properties map[string]string) map[string]string {
	out := make(map[string]string, len(properties))
	for key, value := range properties {
		out[key] = redact.Property(key, value)
	}
	return out
}

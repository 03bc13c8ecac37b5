package tableformat

import (
	"github.com/winnowdb/winnow/catalog"
	"github.com/winnowdb/winnow/proto/diag"
)

// Unread returns the error for a query of the table called name, which a shared catalog defines with the format f.
func (f Format) Unread(name string) *diag.Error {
	return diag.Errorf(diag.Unsupported, "%s is %s, which winnow does not read", name, f.ATable()).
		WithHint("offload the query to %s (set winnow.engine)", f.engines())
}

// Undeclarable is like Unread for a definition in a statement.
func (f Format) Undeclarable(name string) *diag.Error {
	return f.Unread(name).WithHint("%s", f.offloadHint())
}

// offloadHint is for a table that is not known by its name in the other engine yet.
func (f Format) offloadHint() string {
	return "attach the catalog that defines it (--metastore), and offload queries to " + f.engines() + " (set winnow.engine)"
}

func (f Format) changeHint() string {
	return "run the statement in " + f.engines() + "; winnow can offload only queries (set winnow.engine)"
}

// ReadOnly returns the error for a statement that changes t, if its definition has a table format.
func ReadOnly(t *catalog.Table) error {
	if f := Of(t); f != Plain {
		return f.Unchanged(t.FullName())
	}
	return nil
}

// Unchanged returns the error for a statement that creates or changes the table called name, which has the format f.
func (f Format) Unchanged(name string) *diag.Error {
	return diag.Errorf(diag.Unsupported, "%s is %s, which winnow does not create, change or drop", name, f.ATable()).
		WithHint("%s", f.changeHint())
}

// Found is a table that was recognized by its markers. The errors about it wrap it.
type Found struct {
	Format Format
	Root   string // its folder, without a slash at the end
}

func (t *Found) Error() string { return t.Root + " is the folder of " + t.Format.ATable() }

// Unread returns the error for reading files of t as a plain table.
func (t *Found) Unread() error {
	if t.Format.Readable() {
		return diag.Errorf(diag.Unsupported, "%w, whose files cannot be read as a plain table", t).
			WithHint("select from '%s' itself, or %s", t.Root, t.Format.offloadHint())
	}
	return diag.Errorf(diag.Unsupported, "%w, which winnow does not read", t).WithHint("%s", t.Format.offloadHint())
}

// Unchanged returns the error for adding, moving or deleting files of t.
func (t *Found) Unchanged() error {
	return diag.Errorf(diag.Unsupported, "%w, in which winnow does not add, move or delete files", t).
		WithHint("%s", t.Format.changeHint())
}

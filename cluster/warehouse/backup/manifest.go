package backup

import (
	"bytes"
	"context"
	"crypto/sha256"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"net/url"
	"path/filepath"
	"time"

	"github.com/winnowdb/winnow/cluster/files/visibility"
	"github.com/winnowdb/winnow/connectors"
	"github.com/winnowdb/winnow/proto/diag"
)

// The names of the files and folders in a backup. None of them is the name of a warehouse's catalog file, so a backup cannot be used as a warehouse by
// mistake.
const (
	manifestFile = visibility.BackupManifest
	dataFolder   = visibility.BackupData
	catalogFile  = visibility.BackupCatalog // in dataFolder
	filesFolder  = visibility.BackupFiles   // in dataFolder: the folder of the restored warehouse
)

// format is the version of the layout and of the manifest.
const format = 1

// Summary describes a backup.
type Summary struct {
	Warehouse string    // the folder of the original
	Taken     time.Time // the time of the snapshot
	Tables    int       // including views
	Files     int       // without the catalog
	Bytes     int64     // of those files
	Moved     []Moved   `json:",omitempty"`
	// Elsewhere are the tables with external data that is not in the backup. A restored warehouse reads it where it is.
	Elsewhere []Elsewhere `json:",omitempty"`
}

// Moved describes a database, managed table or partition of a managed table whose location changes in a restore. It is stored outside the original
// warehouse, but will be inside the restored warehouse.
type Moved struct {
	Name string // such as "table shop.orders"
	From string // its location in the original
	To   string // relative to the warehouse
}

// The beginnings of Moved.Name for the objects that have no files of their own.
const (
	movedDatabase = "database "
	movedExternal = "external table "
)

// Elsewhere describes a table whose data is partly or entirely outside the backup.
type Elsewhere struct {
	Table string
	Where string // the first such location, or the name of its storage handler
}

// manifest lists everything in a backup. It is written last, so a backup without one was cut short.
type manifest struct {
	Summary
	Catalog entry
	Folders []entry // parents first; "." is the warehouse
	Entries []entry // the files
}

// entry is a file or folder.
type entry struct {
	Path     relative
	Mode     fs.FileMode `json:",omitempty"` // permissions of the original; 0: its store has none
	Size     int64       `json:",omitempty"`
	Modified time.Time   `json:",omitzero"`
	SHA256   string      `json:",omitempty"`
}

// relative is a path relative to the warehouse folder. It is stored URL-escaped, because JSON cannot represent every file name.
type relative string

// MarshalText implements encoding.TextMarshaler.
func (r relative) MarshalText() ([]byte, error) {
	return []byte((&url.URL{Path: string(r)}).EscapedPath()), nil
}

// UnmarshalText implements encoding.TextUnmarshaler.
func (r *relative) UnmarshalText(text []byte) error {
	p, err := url.PathUnescape(string(text))
	if err == nil && !filepath.IsLocal(p) {
		err = fmt.Errorf("%q is not a path in a warehouse", p)
	}
	*r = relative(p)
	return err
}

// envelope is the stored form of a manifest.
type envelope struct {
	Format int
	SHA256 string // of Backup without white space
	Backup json.RawMessage
}

func (m *manifest) write(ctx context.Context, set *connectors.Set, backup string) error {
	body, err := json.Marshal(m)
	if err != nil {
		return err
	}
	text, err := json.MarshalIndent(envelope{format, fmt.Sprintf("%x", sha256.Sum256(body)), body}, "", " ")
	if err != nil {
		return err
	}
	return put(ctx, set, backup+"/"+manifestFile, bytes.NewReader(text))
}

func readManifest(ctx context.Context, set *connectors.Set, backup string) (*manifest, error) {
	r, _, err := set.Open(ctx, backup+"/"+manifestFile)
	if diag.KindOf(err) == diag.NotFound {
		return nil, noManifest(ctx, set, backup)
	}
	if err != nil {
		return nil, err
	}
	text, err := io.ReadAll(r)
	if err := errors.Join(err, r.Close()); err != nil {
		return nil, err
	}
	var stored envelope
	if err := json.Unmarshal(text, &stored); err != nil {
		return nil, damaged(backup, "%s cannot be read: %v", manifestFile, err)
	}
	if stored.Format > format {
		return nil, diag.Errorf(diag.Config, "the backup %s was written by a newer winnow (format %d; this version supports up to %d)", backup, stored.Format, format).
			WithHint("restore it with that version")
	}
	var body bytes.Buffer
	if json.Compact(&body, stored.Backup) != nil || fmt.Sprintf("%x", sha256.Sum256(body.Bytes())) != stored.SHA256 {
		return nil, damaged(backup, "%s does not match its checksum", manifestFile)
	}
	m := &manifest{}
	if err := json.Unmarshal(body.Bytes(), m); err != nil {
		return nil, damaged(backup, "%s cannot be read: %v", manifestFile, err)
	}
	return m, nil
}

// noManifest returns the error for a location without a manifest.
func noManifest(ctx context.Context, set *connectors.Set, backup string) error {
	begun, err := hasFiles(ctx, set, backup+"/"+dataFolder)
	if err != nil {
		return err
	}
	if begun {
		return diag.Errorf(diag.BadFile, "the backup %s is incomplete or still being written: it has no %s", backup, manifestFile).WithHint(otherBackup)
	}
	return diag.Errorf(diag.NotFound, "no backup found at %s", backup).WithHint("specify the location that was passed to winnow backup; it contains a file %s", manifestFile)
}

const otherBackup = "nothing was restored: restore another backup, or take a new one"

func damaged(backup, what string, args ...any) error {
	return diag.Errorf(diag.BadFile, "the backup %s is damaged: %s", backup, fmt.Sprintf(what, args...)).WithHint(otherBackup)
}

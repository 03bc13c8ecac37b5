// Package protection carries what restricts the access to files over to a new file that has their rows.
//
// Read Store first.
package protection

import (
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"

	"github.com/winnowdb/winnow/connectors"
)

// Store is a connectors.Store whose files can differ in who may read them.
type Store interface {
	// ProtectionOf returns the Protection of a listed file. The error is fs.ErrNotExist if the file is gone.
	ProtectionOf(ctx context.Context, o connectors.Object) (Protection, error)
	// CreateProtected is like Create for a file that has p before its first byte.
	CreateProtected(ctx context.Context, path string, p Protection) (io.WriteCloser, error)
}

// Folders is a connectors.Store whose folders can differ in who may use them.
type Folders interface {
	// FolderProtection returns the Protection of a folder. It always has the owner and the group, who may add files.
	FolderProtection(ctx context.Context, path string) (Protection, error)
	// MakeProtectedDir creates a folder that has p. The error is fs.ErrExist if the folder exists.
	MakeProtectedDir(ctx context.Context, path string, p Protection) error
}

// Observer is a Store that sees the Protection of a file when it reads it.
type Observer interface {
	// ObserveProtection returns a context in which ProtectionOf needs no request for a file that was read in it.
	ObserveProtection(ctx context.Context) context.Context
}

// Copy copies a file within a store. The copy has the Protection of the original, if the store is a Store.
func Copy(ctx context.Context, store connectors.Store, from connectors.Object, to string) error {
	create := store.Create
	if protecting, ok := store.(Store); ok {
		p, err := protecting.ProtectionOf(ctx, from)
		if err != nil {
			return err
		}
		create = func(ctx context.Context, path string) (io.WriteCloser, error) {
			return protecting.CreateProtected(ctx, path, p)
		}
	}
	r, err := store.OpenRange(ctx, from, 0, from.Size)
	if err != nil {
		return err
	}
	defer r.Close()
	w, err := create(ctx, to)
	if err != nil {
		return err
	}
	return connectors.Fill(w, r, to)
}

// Protection is equal for files that the same people may read.
type Protection struct {
	Encryption, KMSKey string // as S3 names them; empty unless the object is encrypted by KMS

	Mode         fs.FileMode
	Owner, Group string // each is empty if the mode makes it irrelevant
	ACL          string // the access control list, as the file system encodes it
}

// PrivateMode is the mode with which a file is created, until Apply has given it the right group.
const PrivateMode fs.FileMode = 0o600

const groupBits, otherBits, readableByAll fs.FileMode = 0o070, 0o007, 0o444

// ErrGroup means that the user may not give a file to the group that protects it.
var ErrGroup = errors.New("you may not give a file to the group")

// OfFile returns the Protection of a file in a file system.
func OfFile(mode fs.FileMode, owner, group, acl string) Protection {
	p := Protection{Mode: mode.Perm(), ACL: acl}
	if !p.isPublic() {
		p.Owner = owner
	}
	if p.Mode != p.modeForAnyGroup() || acl != "" {
		p.Group = group
	}
	return p
}

func (p Protection) isPublic() bool { return p.Mode&readableByAll == readableByAll && p.ACL == "" }

// modeForAnyGroup returns the mode in which the group has the permissions of everybody else.
func (p Protection) modeForAnyGroup() fs.FileMode {
	return (p.Mode &^ groupBits) | (p.Mode&otherBits)<<3
}

// Apply gives p to a new file, through functions that change it. chown leaves an empty owner or group as it is.
func (p Protection) Apply(chown func(owner, group string) error, chmod func(fs.FileMode) error) error {
	if p.Group != "" {
		switch err := chown("", p.Group); {
		case errors.Is(err, fs.ErrPermission) && p.isPublic():
			p.Mode = p.modeForAnyGroup()
		case errors.Is(err, fs.ErrPermission):
			return fmt.Errorf("%w %s", ErrGroup, p.Group)
		case err != nil:
			return err
		}
	}
	if err := chmod(p.Mode); err != nil || p.Owner == "" {
		return err
	}
	// Only a superuser can give a file away. Any other user has just read its rows, so nobody gains access.
	if err := chown(p.Owner, ""); !errors.Is(err, fs.ErrPermission) {
		return err
	}
	return nil
}

package local

import (
	"errors"
	"os"

	"golang.org/x/sys/unix"
)

// aclAttribute holds the POSIX access control list of a file. With one, the group's bits of the mode are only a mask.
const aclAttribute = "system.posix_acl_access"

// aclOf returns the access control list of a file, or "" if it has none.
func aclOf(file string) (string, error) {
	size, err := unix.Getxattr(file, aclAttribute, nil)
	if err != nil {
		return "", unlessNoACL(err)
	}
	acl := make([]byte, size)
	if size, err = unix.Getxattr(file, aclAttribute, acl); err != nil {
		return "", err
	}
	return string(acl[:size]), nil
}

// setACL replaces the list that f may have inherited from its folder.
func setACL(f *os.File, acl string) error {
	if acl == "" {
		return unlessNoACL(unix.Fremovexattr(int(f.Fd()), aclAttribute))
	}
	return unix.Fsetxattr(int(f.Fd()), aclAttribute, []byte(acl), 0)
}

func unlessNoACL(err error) error {
	if errors.Is(err, unix.ENODATA) || errors.Is(err, errors.ErrUnsupported) {
		return nil
	}
	return err
}

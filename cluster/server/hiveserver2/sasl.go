package hiveserver2

import (
	"bufio"
	"cmp"
	"errors"
	"io"
	"strings"

	"github.com/winnowdb/winnow/cluster/server/auth"
	"github.com/winnowdb/winnow/proto/thriftsasl"
)

// anonymous is the name of users who do not send one.
const anonymous = "anonymous"

// negotiate authenticates a client by the SASL mechanism PLAIN, and returns its user. A client that is refused gets the reason.
func (s *Server) negotiate(in *bufio.Reader, out io.Writer) (as auth.Login, err error) {
	refused := func(step thriftsasl.Step, why string) error {
		thriftsasl.Write(out, step, why) // the connection ends anyway
		return errors.New(why)
	}
	step, mechanism, err := thriftsasl.Read(in)
	if err != nil {
		return as, err
	}
	if step != thriftsasl.Start || string(mechanism) != "PLAIN" {
		return as, refused(thriftsasl.Bad, "only the SASL mechanism PLAIN (user and password) is supported, not Kerberos")
	}
	step, text, err := thriftsasl.Read(in)
	if err != nil {
		return as, err
	}
	parts := strings.Split(string(text), "\x00") // another name to act for, the user, the password
	if step != thriftsasl.OK && step != thriftsasl.Complete || len(parts) != 3 {
		return as, refused(thriftsasl.Bad, "a user name and a password are required")
	}
	if as, err = s.check(parts[1], parts[2]); err != nil {
		return as, refused(thriftsasl.Error, err.Error())
	}
	return as, thriftsasl.Write(out, thriftsasl.Complete, "")
}

// check authenticates a name and password. If authentication is off, every name is accepted.
func (s *Server) check(name, password string) (auth.Login, error) {
	if s.cfg.Users == nil {
		return auth.Login{User: cmp.Or(name, anonymous)}, nil
	}
	return s.cfg.Users.Check(name, password)
}

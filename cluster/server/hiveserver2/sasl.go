package hiveserver2

import (
	"bufio"
	"cmp"
	"errors"
	"io"
	"strings"

	"github.com/winnowdb/winnow/proto/thriftsasl"
)

// anonymous is the name of users who do not send one.
const anonymous = "anonymous"

// negotiate authenticates a client by the SASL mechanism PLAIN, and returns its user. A client that is refused gets the reason.
func (s *Server) negotiate(in *bufio.Reader, out io.Writer) (user string, err error) {
	refused := func(step thriftsasl.Step, why string) error {
		thriftsasl.Write(out, step, why) // the connection ends anyway
		return errors.New(why)
	}
	step, mechanism, err := thriftsasl.Read(in)
	if err != nil {
		return "", err
	}
	if step != thriftsasl.Start || string(mechanism) != "PLAIN" {
		return "", refused(thriftsasl.Bad, "only the SASL mechanism PLAIN (user and password) is supported, not Kerberos")
	}
	step, text, err := thriftsasl.Read(in)
	if err != nil {
		return "", err
	}
	parts := strings.Split(string(text), "\x00") // another name to act for, the user, the password
	if step != thriftsasl.OK && step != thriftsasl.Complete || len(parts) != 3 {
		return "", refused(thriftsasl.Bad, "a user name and a password are required")
	}
	if user, err = s.check(parts[1], parts[2]); err != nil {
		return "", refused(thriftsasl.Error, err.Error())
	}
	return user, thriftsasl.Write(out, thriftsasl.Complete, "")
}

// check authenticates a name and password and returns the user name. If authentication is off, every name is accepted.
func (s *Server) check(name, password string) (string, error) {
	if s.cfg.Users == nil {
		return cmp.Or(name, anonymous), nil
	}
	as, err := s.cfg.Users.Check(name, password)
	return as.User, err
}

package scheduler

import (
	"cmp"
	"context"
	"crypto/tls"
	"crypto/x509"
	"errors"
	"fmt"
	"net"
	"net/url"
	"os"
	"strconv"

	mail "github.com/wneessen/go-mail"

	"github.com/winnowdb/winnow/proto/diag"
)

// mailServer is the parsed value of WINNOW_SMTP.
type mailServer struct {
	from     string
	port     int
	implicit bool           // TLS from the start
	policy   mail.TLSPolicy // of STARTTLS
	tls      *tls.Config
}

// mailServerAt parses and validates the URL of a mail server, including its options, and reads the CA file that the URL names.
func mailServerAt(u *url.URL) (*mailServer, error) {
	s := &mailServer{port: 587, policy: mail.TLSOpportunistic, tls: &tls.Config{ServerName: u.Hostname(), MinVersion: tls.VersionTLS12}}
	if u.Scheme == "smtps" {
		s.port, s.implicit = 465, true
	}
	if port, err := strconv.Atoi(u.Port()); err == nil {
		s.port = port
	}
	options := u.Query()
	for name := range options {
		if name != "from" && name != "tls" && name != "ca" {
			return nil, diag.Errorf(diag.Config, "WINNOW_SMTP has no option %q", name).WithHint("the options are from, tls and ca")
		}
	}
	s.from = cmp.Or(options.Get("from"), "winnow@"+u.Hostname())
	switch mode := options.Get("tls"); {
	case mode == "":
	case mode == "required":
		s.policy = mail.TLSMandatory
	case mode != "optional" && mode != "none":
		return nil, diag.Errorf(diag.Config, "WINNOW_SMTP: tls must be required, optional or none, not %q", mode)
	case s.implicit:
		return nil, diag.Errorf(diag.Config, "WINNOW_SMTP: smtps:// always uses TLS").WithHint("write smtp:// for tls=%s", mode)
	case mode == "none":
		s.policy = mail.NoTLS
	}
	if file := options.Get("ca"); file != "" {
		if s.policy == mail.NoTLS {
			return nil, diag.Errorf(diag.Config, "WINNOW_SMTP: ca has no effect with tls=none, because no certificate is checked").WithHint("remove ca or tls")
		}
		text, err := os.ReadFile(file)
		if err != nil {
			return nil, diag.Errorf(diag.Config, "WINNOW_SMTP: ca: %w", err)
		}
		if s.tls.RootCAs = x509.NewCertPool(); !s.tls.RootCAs.AppendCertsFromPEM(text) {
			return nil, diag.Errorf(diag.Config, "WINNOW_SMTP: ca: %s contains no PEM certificate", file)
		}
	}
	return s, nil
}

// submit sends m to the mail server.
func (s *Senders) submit(ctx context.Context, server *mailServer, m *mail.Msg) error {
	ctx, closeConn := context.WithCancel(ctx)
	defer closeConn()
	dial := func(dialing context.Context, network, addr string) (net.Conn, error) {
		conn, err := s.Dial(dialing, network, addr)
		if err != nil {
			return nil, err
		}
		context.AfterFunc(ctx, func() { conn.Close() }) // the library leaves it open if TLS or authentication fails
		if !server.implicit {
			return conn, nil
		}
		secure := tls.Client(conn, server.tls) // the library does this only in its own dialer
		return secure, secure.HandshakeContext(dialing)
	}
	options := []mail.Option{
		mail.WithTimeout(sendLimit), mail.WithDialContextFunc(dial), mail.WithTLSPolicy(server.policy), mail.WithTLSConfig(server.tls), mail.WithPort(server.port),
	}
	auth := mail.WithSMTPAuth(mail.SMTPAuthAutoDiscover)
	if server.implicit {
		options = append(options, mail.WithSSL())
		// The library treats the connection as unencrypted, and would leave out PLAIN and LOGIN.
		auth = mail.WithOpportunisticSMTPAuth(mail.SMTPAuthSCRAMSHA256PLUS, mail.SMTPAuthSCRAMSHA256, mail.SMTPAuthSCRAMSHA1PLUS, mail.SMTPAuthSCRAMSHA1,
			mail.SMTPAuthPlain, mail.SMTPAuthLogin)
	}
	if user := s.SMTP.User.Username(); user != "" {
		inAddress, _ := s.SMTP.User.Password()
		options = append(options, auth, mail.WithUsername(user), mail.WithPassword(cmp.Or(s.Password, inAddress)))
	}
	client, err := mail.NewClient(s.SMTP.Hostname(), options...)
	if err != nil {
		return diag.Errorf(diag.Config, "WINNOW_SMTP: %w", err)
	}
	var untrusted *tls.CertificateVerificationError
	var plain tls.RecordHeaderError
	switch err := client.DialAndSendWithContext(ctx, m); {
	case err == nil:
		return nil
	case errors.As(err, &untrusted):
		return diag.Errorf(diag.Config, "mail server %s: %w", s.SMTP.Host, err).
			WithHint("add ca=FILE to WINNOW_SMTP, with the certificate of the server or of its authority; smtp:// with tls=none sends without encryption")
	case errors.As(err, &plain) && server.implicit:
		return diag.Errorf(diag.Config, "mail server %s does not use implicit TLS (smtps://)", s.SMTP.Host).WithHint("write smtp:// with tls=required in WINNOW_SMTP")
	default:
		return fmt.Errorf("mail server %s: %w", s.SMTP.Host, err)
	}
}

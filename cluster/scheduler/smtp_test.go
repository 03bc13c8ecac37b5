package scheduler

import (
	"bufio"
	"crypto/tls"
	"encoding/pem"
	"fmt"
	"net"
	"net/http/httptest"
	"os"
	"strings"
	"testing"
	"time"
)

// receiver returns a mail server that takes one mail. With a configuration it knows TLS, from the start if implicit is set, and logins over that.
func receiver(t *testing.T, config *tls.Config, implicit bool) (address string, got <-chan string) {
	l, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { l.Close() })
	mails := make(chan string, 1)
	go func() {
		c, err := l.Accept()
		if err != nil {
			return
		}
		defer c.Close()
		offer := "here"
		if implicit {
			c, offer = tls.Server(c, config), "AUTH PLAIN"
		} else if config != nil {
			offer = "STARTTLS"
		}
		in := bufio.NewReader(c)
		fmt.Fprint(c, "220 ready\r\n")
		for {
			line, err := in.ReadString('\n')
			switch {
			case err != nil:
				return
			case strings.HasPrefix(line, "EHLO"):
				fmt.Fprintf(c, "250-here\r\n250 %s\r\n", offer)
			case strings.HasPrefix(line, "STARTTLS"):
				fmt.Fprint(c, "220 go on\r\n")
				c, offer = tls.Server(c, config), "AUTH PLAIN"
				in = bufio.NewReader(c)
			case strings.HasPrefix(line, "AUTH"):
				fmt.Fprint(c, "235 welcome\r\n")
			case strings.HasPrefix(line, "DATA"):
				fmt.Fprint(c, "354 go on\r\n")
				var text strings.Builder
				for line, err = in.ReadString('\n'); err == nil && line != ".\r\n"; line, err = in.ReadString('\n') {
					text.WriteString(strings.TrimPrefix(line, "."))
				}
				mails <- text.String()
				fmt.Fprint(c, "250 taken\r\n")
			case strings.HasPrefix(line, "QUIT"):
				fmt.Fprint(c, "221 bye\r\n")
				return
			default:
				fmt.Fprint(c, "250 ok\r\n")
			}
		}
	}()
	return l.Addr().String(), mails
}

// TestTLS sends a mail by each form of WINNOW_SMTP to servers with a certificate that they have signed themselves.
func TestTLS(t *testing.T) {
	web := httptest.NewTLSServer(nil) // for its certificate
	web.Close()
	config, ca := &tls.Config{Certificates: web.TLS.Certificates}, t.TempDir()+"/ca.pem"
	if err := os.WriteFile(ca, pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: web.Certificate().Raw}), 0o600); err != nil {
		t.Fatal(err)
	}
	t.Setenv("WINNOW_SMTP_PASSWORD", "hush")
	for _, c := range []struct {
		config   *tls.Config
		implicit bool
		address  string
		want     string // in the error; "": the mail arrives
	}{
		{config, true, "smtps://ann@HOST?ca=FILE", ""},
		{config, true, "smtps://ann@HOST", "ca=FILE"},
		{config, false, "smtp://ann@HOST?ca=FILE&tls=required", ""},
		{config, false, "smtp://HOST", "ca=FILE"},
		{config, false, "smtp://HOST?tls=none", ""},
		{config, false, "smtps://HOST", "does not use implicit TLS"},
		{nil, false, "smtp://HOST?tls=required", "does not support STARTTLS"},
		{nil, false, "smtps://HOST?tls=none", "always uses TLS"},
		{nil, false, "smtp://HOST?tls=yes", "required, optional or none"},
		{nil, false, "smtp://HOST?ssl=true", `no option "ssl"`},
		{nil, false, "smtp://HOST?ca=/dev/null", "contains no PEM certificate"},
	} {
		host, mails := receiver(t, c.config, c.implicit)
		t.Setenv("WINNOW_SMTP", strings.NewReplacer("HOST", host, "FILE", ca).Replace(c.address))
		s, err := SendersFromEnv(dialer.DialContext)
		if err == nil {
			err = s.Send(t.Context(), "bob@example.org", &Notice{ID: "k7-58", Report: "load"}, time.Now())
		}
		if (err == nil) != (c.want == "") || (len(mails) == 1) != (c.want == "") || !strings.Contains(fmt.Sprint(err), c.want) {
			t.Errorf("%s: %d mails, %v; want %q", c.address, len(mails), err, c.want)
		}
	}
}

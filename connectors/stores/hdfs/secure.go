package hdfs

import (
	"context"
	"net"
	"strings"
	"sync/atomic"
	"time"

	"github.com/colinmarc/hdfs/v2"
	"github.com/colinmarc/hdfs/v2/hadoopconf"

	"github.com/winnowdb/winnow/connectors/client/kerberos"
	"github.com/winnowdb/winnow/proto/diag"
)

// sessionLife is how long a session with a Kerberos-secured cluster is used for new operations. Sessions must be replaced because the client library
// requests the encryption key for the data nodes only once, and that key expires after 10 hours.
const sessionLife = time.Hour

// security holds the settings for a cluster that requires Kerberos.
type security struct {
	login      *kerberos.Login
	principal  string                 // of the name nodes, such as nn/_HOST@EXAMPLE.COM
	protection string                 // dfs.data.transfer.protection
	user       atomic.Pointer[string] // the principal of the last login; "" before the first
}

func newSecurity(login *kerberos.Login, conf hadoopconf.HadoopConf) *security {
	s := &security{login: login, principal: conf["dfs.namenode.kerberos.principal"], protection: conf["dfs.data.transfer.protection"]}
	s.user.Store(new(string))
	return s
}

// logIn authenticates with Kerberos, and returns a copy of options that includes the tickets for the name nodes.
func (s *security) logIn(options hdfs.ClientOptions) (hdfs.ClientOptions, error) {
	if s.principal == "" {
		return options, diag.Errorf(diag.Config, "the Hadoop configuration requires Kerberos, but does not name the principal of the name node").
			WithHint("copy dfs.namenode.kerberos.principal from the hdfs-site.xml of the cluster")
	}
	var err error
	if options.DataTransferProtection, err = weakest(s.protection); err != nil {
		return options, err
	}
	session, err := s.login.Session()
	if err != nil {
		return options, err
	}
	s.user.Store(&session.User)
	// The library puts the host of an address into the principal, so it is given addresses with the host names that the KDC knows.
	dialled := map[string]string{}
	var known []string
	var refused error
	for _, address := range options.Addresses {
		host, port, err := net.SplitHostPort(address)
		if err != nil {
			return options, diag.Errorf(diag.Config, "invalid name node address: %w", err)
		}
		service, err := session.Ticket(s.principal, host)
		if err != nil {
			refused = err
			continue
		}
		kind, name, _ := strings.Cut(service, "/")
		options.KerberosServicePrincipleName = service
		if strings.Contains(s.principal, "/_HOST") {
			options.KerberosServicePrincipleName = kind + "/_HOST"
			host = name
		}
		named := net.JoinHostPort(host, port)
		dialled[named] = address
		known = append(known, named)
	}
	if len(known) == 0 {
		return options, refused
	}
	dial := options.NamenodeDialFunc
	options.NamenodeDialFunc = func(ctx context.Context, network, named string) (net.Conn, error) {
		return dial(ctx, network, dialled[named])
	}
	options.Addresses, options.KerberosClient = known, session.Client
	return options, nil
}

// weakest returns the weakest protection level in value, which is the value of the setting dfs.data.transfer.protection. The client library treats that
// level as the minimum, and each data node chooses the actual level. A data node that does not listen on a privileged port requires some protection even
// if the setting is absent.
func weakest(value string) (string, error) {
	known := []string{hdfs.DataTransferProtectionAuthentication, hdfs.DataTransferProtectionIntegrity, hdfs.DataTransferProtectionPrivacy}
	least := len(known)
	for v := range strings.SplitSeq(value, ",") {
		v = strings.ToLower(strings.TrimSpace(v))
		if v == "" {
			continue
		}
		i := 0
		for i < len(known) && known[i] != v {
			i++
		}
		if i == len(known) {
			return "", diag.Errorf(diag.Config, "invalid dfs.data.transfer.protection %q in the Hadoop configuration", v).
				WithHint("it must be one or more of %s", strings.Join(known, ", "))
		}
		least = min(least, i)
	}
	if least == len(known) {
		least = 0
	}
	return known[least], nil
}

// explain converts a connection error to a user-facing error if a retry would not help.
func (s *security) explain(err error) error {
	text := err.Error()
	switch {
	case strings.Contains(text, "kerberos authentication not supported"):
		return diag.Errorf(diag.Config, "the name node does not support Kerberos, but the Hadoop configuration requires it").
			WithHint("for such a cluster, set hadoop.security.authentication to simple in core-site.xml")
	case strings.Contains(text, "GSS initiate failed"):
		return diag.Errorf(diag.Auth, "the name node refuses the Kerberos ticket of %s", *s.user.Load()).
			WithHint("see the name node's log: the clocks may differ, or its keytab may be out of date")
	}
	return err
}

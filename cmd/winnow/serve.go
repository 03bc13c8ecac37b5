package main

import (
	"context"
	"errors"
	"net"
	"os"
	"time"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/winnowdb/winnow/cluster/instance"
	"github.com/winnowdb/winnow/cluster/member"
	"github.com/winnowdb/winnow/cluster/requests"
	"github.com/winnowdb/winnow/cluster/server"
	"github.com/winnowdb/winnow/cluster/server/auth"
	"github.com/winnowdb/winnow/cmd/internal/configfile"
	"github.com/winnowdb/winnow/cmd/internal/engineflags"
)

// serveFlags are the flags of winnow serve. Most of them set a field of cfg directly, and check adds the rest.
type serveFlags struct {
	cfg              server.Config
	engine           engineflags.Flags
	host             string // for the ports that have no address of their own
	ldapPasswordFile string
	printConfig      bool
}

func serveCommand() *cobra.Command { return serveCommandOf(&serveFlags{}) }

func serveCommandOf(f *serveFlags) *cobra.Command {
	cmd := &cobra.Command{
		Use:   "serve",
		Short: "run a node of a cluster: coordinator, worker or both",
		Example: "  winnow serve\n" +
			"  winnow serve --role worker --join db1 --listen 0.0.0.0\n" +
			"  winnow serve --config /etc/winnow/winnow.yaml\n" +
			"  winnow serve --flight 127.0.0.1:0 --ready-file node.json",
		Args: noArgs,
		RunE: func(cmd *cobra.Command, _ []string) error {
			s := configfile.Load(cmd.Flags())
			if err := f.check(s); err != nil {
				return err
			}
			if f.printConfig {
				return s.Print(cmd.OutOrStdout())
			}
			return f.run(cmd.Context())
		},
	}
	fs, c := cmd.Flags(), &f.cfg
	f.engine.Register(fs)
	fs.StringVar(&c.Role, "role", member.RoleBoth, "coordinator, worker or both")
	fs.StringVar(&c.Name, "name", "", "name of this node, unique in the cluster (default: host and RPC port)")
	fs.StringVar(&f.host, "listen", "", "address for the four ports below that are not given; 0.0.0.0 is all addresses")
	fs.StringVar(&c.Listen.Flight, "flight", engineflags.Env("WINNOW_FLIGHT", server.DefaultFlight), "Arrow Flight SQL address; 0.0.0.0 listens on all, here and below")
	fs.StringVar(&c.Listen.HTTP, "http", engineflags.Env("WINNOW_HTTP", server.DefaultHTTP), "HTTP address: the page, health, figures, running queries, profiles")
	fs.StringVar(&c.Listen.Hive, "hive-port", "", "port for clients of HiveServer2, such as 10000, where --flight listens; HOST:PORT elsewhere (default: none)")
	fs.StringSliceVar(&c.HTTPNames, "http-name", nil, "host name by which browsers reach the page, such as a proxy's; may be repeated")
	fs.StringVar(&c.Listen.Gossip, "gossip", engineflags.Env("WINNOW_GOSSIP", server.DefaultGossip), "gossip address, TCP and UDP")
	fs.StringVar(&c.Listen.RPC, "rpc", engineflags.Env("WINNOW_RPC", server.DefaultRPC), "worker RPC address")
	fs.StringSliceVar(&c.Join, "join", nil, "gossip addresses of other nodes; names are looked up anew when nodes are missing")
	fs.StringVar(&c.Advertise.Host, "advertise", "", "name or address at which others reach this machine (default: detected)")
	fs.StringVar(&c.Advertise.Flight, "advertise-flight", "", "HOST:PORT at which others reach --flight, if a proxy or container changes it")
	fs.StringVar(&c.Advertise.HTTP, "advertise-http", "", "the same for --http")
	fs.StringVar(&c.Advertise.Gossip, "advertise-gossip", "", "the same for --gossip")
	fs.StringVar(&c.Advertise.RPC, "advertise-rpc", "", "the same for --rpc")
	f.registerSecurity(fs)
	fs.String("config", "", "YAML file with these flags' names as keys")
	fs.BoolVar(&f.printConfig, "print-config", false, "show each value and where it comes from, and end")
	fs.StringVar(&c.ReadyFile, "ready-file", "", "write the addresses as JSON here once the node serves")
	fs.IntVar(&c.MaxRunning, "max-running", 64, "statements that read or write rows at once")
	fs.IntVar(&c.MaxQueued, "max-queued", 1000, "statements that may wait for their turn; more are refused")
	fs.DurationVar(&c.MaxRunTime, "max-run-time", 0, "how long a statement may take unless its session sets winnow.max.run.time; 0: no limit")
	fs.IntVar(&c.HistoryDays, "history-days", 7, "how long sys.queries keeps statements; 0 keeps the latest in memory")
	fs.DurationVar(&c.DrainTimeout, "drain-timeout", 30*time.Second, "how long SIGTERM waits for statements and tasks under way")
	fs.DurationVar(&c.ClientTimeout, "client-timeout", requests.DefaultClientTimeout, "how long a statement waits for a client that is silent or takes no rows")
	return cmd
}

func (f *serveFlags) registerSecurity(fs *pflag.FlagSet) {
	s := &f.cfg.Security
	fs.StringVar(&s.UsersFile, "users-file", "", "file of users who may log in, made by winnow user add; without it nobody logs in and everybody may do everything")
	fs.StringVar(&s.RulesFile, "rules-file", "", "rules in the form of Trino's file-based access control: rights, row filters and masks")
	fs.StringSliceVar(&s.AllowPaths, "allow-path", nil, "folder or URL below which statements may read and write files by their path; may be repeated")
	fs.StringSliceVar(&s.AllowEndpoints, "allow-endpoint", nil, "host, address or range, with or without :PORT, that locations and webhooks of users may lead to though it is not public; may be repeated")
	fs.StringVar(&s.AuditLog, "audit-log", "", "file that gets a line of JSON for each login and statement, before it runs")
	fs.StringVar(&s.TLSCert, "tls-cert", "", "PEM file with the certificate for Flight SQL, HTTP and --hive-port; read again when it changes")
	fs.StringVar(&s.TLSKey, "tls-key", "", "PEM file with its key (default: beside the certificate, with the ending .key)")
	fs.StringVar(&s.TLSClientCA, "tls-client-ca", "", "PEM file with authorities: clients whose certificate one of them has signed log in by its common name")
	fs.StringVar(&s.JWT.Keys, "jwt-keys", "", "file or https:// address of the issuer's keys, JWKS or PEM (default: where its discovery document says)")
	fs.StringVar(&s.JWT.Name, "jwt-issuer", "", "identity provider whose tokens log in too, such as https://id.example/realms/corp")
	fs.StringVar(&s.JWT.Audience, "jwt-audience", "", "the client that these tokens are for (aud) or were given to (azp); without it also those for other programs get in")
	fs.StringVar(&s.JWT.Claim, "jwt-user", "preferred_username", "the claim of these tokens that has the user's name, such as email or sub")
	fs.IntVar(&s.UserMaxRunning, "user-max-running", 0, "queries that each user may run at once; 0: any number; administrators are free")
	fs.StringVar(&s.UserMaxBytes, "user-max-bytes", "", "bytes that the queries of each user may read a day, such as 1TiB (default: any number)")
	fs.DurationVar(&s.UserMaxRunTime, "user-max-run-time", 0, "how long each statement of a user may take, whatever the session sets; 0: no limit; administrators are free")
	fs.StringVar(&s.JWT.Groups, "jwt-groups", "", "the claim of these tokens that has the user's groups, such as groups or realm_access.roles; they are roles, but for admin")
	fs.StringSliceVar(&s.LDAP.Servers, "ldap-url", nil, "directory whose users log in too: ldaps://HOST, or ldap://HOST for StartTLS; others are asked if the first does not answer")
	fs.StringVar(&s.LDAP.UserDN, "ldap-user-dn", "", "distinguished name of a user there, such as uid={user},ou=people,dc=corp,dc=example (default: searched)")
	fs.StringVar(&s.LDAP.Base, "ldap-base", "", "where users and groups are searched there, such as dc=corp,dc=example")
	fs.StringVar(&s.LDAP.UserFilter, "ldap-user-filter", auth.DefaultUserFilter, "filter of the search for a user; (sAMAccountName={user}) for Active Directory")
	fs.StringVar(&s.LDAP.GroupFilter, "ldap-group-filter", auth.DefaultGroupFilter, "filter of the search for a user's groups, which are roles by their cn, but for admin; empty: none")
	fs.StringVar(&s.LDAP.Account, "ldap-account", "", "distinguished name of an account that searches there")
	fs.StringVar(&f.ldapPasswordFile, "ldap-password-file", "", "file with its password in the first line (default: WINNOW_LDAP_PASSWORD)")
	fs.StringVar(&s.LDAP.CA, "ldap-ca", "", "PEM file with the authorities of the directory's certificate (default: the system's)")
	fs.StringSliceVar(&s.LDAP.Clear, "ldap-clear", nil, "host of a directory that gets passwords in clear if it knows no StartTLS; may be repeated")
	fs.StringVar(&s.ClusterKeyFile, "cluster-key-file", "", "file with the secret of the cluster, made by winnow key new; a node without it can neither join nor read messages")
}

// check completes f.cfg, and returns an error with all values that a node does not start with.
func (f *serveFlags) check(s *configfile.Settings) error {
	if f.host != "" {
		if _, _, err := net.SplitHostPort(f.host); err == nil {
			s.Refuse("listen", errors.New("want an address without a port, since it is for four ports"))
		}
		for _, flag := range []string{"flight", "http", "gossip", "rpc"} {
			s.Default(flag, "listen")
		}
	}
	f.cfg.Engine = f.engine.WithDefaults()
	f.cfg.Engine.Slots = f.engine.Slots // as given, so that a negative number is refused
	if ldap := &f.cfg.Security.LDAP; len(ldap.Servers) > 0 && ldap.Account != "" {
		var err error
		if ldap.Password, err = engineflags.Password("--ldap-password-file", f.ldapPasswordFile, "WINNOW_LDAP_PASSWORD"); err != nil {
			s.Refuse("ldap-url", err)
			ldap.Account = "" // so that Check does not report the missing password again
		}
	}
	f.cfg.Check(s.Refuse)
	if err := s.Err(); err != nil {
		return &usageError{err}
	}
	return nil
}

// run runs the node until ctx ends.
func (f *serveFlags) run(ctx context.Context) (err error) {
	cfg := f.cfg
	cfg.Version, cfg.Log = version, instance.NewLog(os.Stderr)
	if cfg.Engine, err = f.engine.Resolve(); err != nil {
		return err
	}
	if err := f.engine.BoundHeap(false); err != nil {
		return err
	}
	node, err := server.Start(cfg)
	if err != nil {
		return err
	}
	defer node.Close()
	addSpareThreads()
	return node.Run(ctx)
}

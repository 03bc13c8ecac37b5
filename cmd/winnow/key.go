package main

import (
	"errors"
	"fmt"
	"io/fs"
	"net"
	"os"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/winnowdb/winnow/cluster/secret"
	"github.com/winnowdb/winnow/cluster/server/auth"
	"github.com/winnowdb/winnow/proto/diag"
)

func keyCommand() *cobra.Command {
	cmd := &cobra.Command{
		Use:     "key",
		Short:   "make the secret of a cluster, or a server's certificate",
		Example: "  winnow key new /etc/winnow/cluster.key\n  winnow key cert db1",
		Args:    noArgs,
		RunE:    func(cmd *cobra.Command, _ []string) error { return cmd.Help() },
	}
	cmd.AddCommand(&cobra.Command{
		Use:   "new FILE",
		Short: "write a new key to a file that only its owner reads",
		Long: "winnow key new writes a new key to a file. Every node gets a copy and --cluster-key-file. A file may have several keys, a line each: the\n" +
			"first one is used, all are taken from others. To change a key without a stop, add the new one as the last line on every node, then make\n" +
			"it the first everywhere, then remove the old one.",
		Example: "  winnow key new /etc/winnow/cluster.key",
		Args: func(_ *cobra.Command, args []string) error {
			if len(args) != 1 {
				return &usageError{errors.New("want one file, as in winnow key new cluster.key")}
			}
			return nil
		},
		RunE: func(cmd *cobra.Command, args []string) error {
			f, err := os.OpenFile(args[0], os.O_WRONLY|os.O_CREATE|os.O_EXCL, 0o600)
			if errors.Is(err, fs.ErrExist) {
				return diag.Errorf(diag.Exists, "%s exists", args[0]).WithHint("nodes use it perhaps: write the new key to another file")
			}
			if err != nil {
				return diag.Errorf(diag.Config, "%w", err)
			}
			_, err = f.WriteString(secret.New())
			if err = errors.Join(err, f.Close()); err != nil {
				return diag.Errorf(diag.Config, "write %s: %w", args[0], err)
			}
			_, err = fmt.Fprintf(cmd.OutOrStdout(), "%s has a new key: give every node a copy\n", args[0])
			return err
		},
	})
	cmd.AddCommand(&cobra.Command{
		Use:   "cert NAME…",
		Short: "write a certificate for TLS, and its key",
		Long: "winnow key cert writes NAME.crt and NAME.key for --tls-cert and --tls-key of a server that clients reach by these host names or addresses.\n" +
			"The certificate lasts a year and signs itself: clients get NAME.crt for --tls-ca. Browsers ask before they trust it.",
		Example: "  winnow key cert db1\n  winnow key cert db1.example.com 10.0.0.1",
		Args: func(_ *cobra.Command, args []string) error {
			if len(args) == 0 {
				return &usageError{errors.New("want the name by which clients reach the server, as in winnow key cert db1")}
			}
			for _, name := range args {
				if strings.ContainsAny(name, "/:\\ ") && net.ParseIP(name) == nil {
					return &usageError{fmt.Errorf("%q is neither a host name nor an address", name)}
				}
			}
			return nil
		},
		RunE: func(cmd *cobra.Command, args []string) error {
			cert, key := args[0]+".crt", args[0]+".key"
			if err := auth.NewCertificate(cert, key, args, 365*24*time.Hour); err != nil {
				return err
			}
			_, err := fmt.Fprintf(cmd.OutOrStdout(), "%s is for --tls-cert and for clients, %s for --tls-key\n", cert, key)
			return err
		},
	})
	return cmd
}

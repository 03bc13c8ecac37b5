package main

import (
	"encoding/json"
	"fmt"
	"net/http"
	"strings"
	"text/tabwriter"
	"time"

	"github.com/spf13/cobra"

	"github.com/winnowdb/winnow/cluster/member"
	"github.com/winnowdb/winnow/cluster/server/auth"
	"github.com/winnowdb/winnow/cmd/internal/engineflags"
	"github.com/winnowdb/winnow/proto/diag"
)

func nodesCommand() *cobra.Command {
	var server, user, password, ca string
	cmd := &cobra.Command{
		Use:     "nodes",
		Short:   "list the nodes of a cluster",
		Example: "  winnow nodes --http 127.0.0.1:8080",
		Args:    noArgs,
		RunE: func(cmd *cobra.Command, _ []string) error {
			nodes, err := fetchNodes(server, user, password, ca)
			if err != nil {
				return err
			}
			w := tabwriter.NewWriter(cmd.OutOrStdout(), 0, 0, 2, ' ', 0)
			fmt.Fprintln(w, "NAME\tROLE\tSLOTS\tRPC\tFLIGHT\tVERSION\tSTATE")
			for _, n := range nodes {
				state := "alive"
				if n.Draining {
					state = "draining"
				}
				if n.Trouble != "" {
					state = n.Trouble
				}
				fmt.Fprintf(w, "%s\t%s\t%d\t%s\t%s\t%s\t%s\n", n.Name, n.Role, n.Slots, n.RPC, n.Flight, n.Version, state)
			}
			return w.Flush()
		},
	}
	cmd.Flags().StringVar(&server, "http", engineflags.Env("WINNOW_HTTP", "127.0.0.1:8080"), "HTTP address of any node; https://HOST:PORT of one with a certificate")
	cmd.Flags().StringVarP(&user, "user", "u", "", "user name at the node")
	cmd.Flags().StringVar(&password, "password-file", "", "file with the user's password or token in its first line (default: WINNOW_PASSWORD)")
	cmd.Flags().StringVar(&ca, "tls-ca", "", "PEM file with the certificates to trust (default: the system's)")
	return cmd
}

func fetchNodes(server, user, passwordFile, ca string) ([]member.Node, error) {
	trust, err := auth.ClientTLS(ca, "", "")
	if err != nil {
		return nil, err
	}
	if !strings.Contains(server, "://") {
		server = "http://" + server
	}
	ask, err := http.NewRequest(http.MethodGet, server+"/v1/nodes", nil)
	if err != nil {
		return nil, diag.Errorf(diag.Config, "--http: %w", err)
	}
	if user != "" {
		password, err := givenPassword(passwordFile)
		if err != nil {
			return nil, err
		}
		ask.SetBasicAuth(user, password)
	}
	client := &http.Client{Timeout: 10 * time.Second, Transport: &http.Transport{Proxy: http.ProxyFromEnvironment, TLSClientConfig: trust}}
	resp, err := client.Do(ask)
	if err != nil {
		return nil, diag.Errorf(diag.Unavailable, "no node answers at %s: %w", server, err).WithHint("--http takes the HTTP address of a running node")
	}
	defer resp.Body.Close()
	if resp.StatusCode == http.StatusUnauthorized {
		return nil, diag.Errorf(diag.Auth, "%s wants a user and password", server).WithHint("--user names the user; the password is taken from --password-file or WINNOW_PASSWORD")
	}
	var nodes []member.Node
	if err := json.NewDecoder(resp.Body).Decode(&nodes); err != nil {
		return nil, diag.Errorf(diag.Protocol, "%s is not a winnow node: %w", server, err)
	}
	return nodes, nil
}

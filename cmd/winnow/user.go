package main

import (
	"errors"
	"fmt"
	"os"
	"strings"
	"time"

	"github.com/spf13/cobra"
	"golang.org/x/term"

	"github.com/winnowdb/winnow/cluster/server/auth"
	"github.com/winnowdb/winnow/cmd/internal/engineflags"
	"github.com/winnowdb/winnow/proto/diag"
)

func userCommand() *cobra.Command {
	cmd := &cobra.Command{
		Use:   "user",
		Short: "add and remove users who may log in to winnow serve",
		Example: "  winnow user add ann --users-file /etc/winnow/users\n" +
			"  winnow user remove bob --users-file /etc/winnow/users",
		Args: noArgs,
		RunE: func(cmd *cobra.Command, _ []string) error { return cmd.Help() },
	}
	var file, passwordFile string
	one := func(_ *cobra.Command, args []string) error {
		if len(args) != 1 {
			return &usageError{errors.New("want the name of one user")}
		}
		if file == "" {
			return &usageError{errors.New("--users-file is missing: it is the file that winnow serve gets too")}
		}
		return nil
	}
	add := &cobra.Command{
		Use:   "add NAME…",
		Short: "add users, or give those who are there another password",
		Long: "winnow user add takes each password from the terminal, from --password-file or from WINNOW_PASSWORD. The first user of a file is an\n" +
			"administrator. Servers read the file again by themselves.",
		Example: "  winnow user add ann --users-file /etc/winnow/users",
		Args: func(cmd *cobra.Command, args []string) error {
			if len(args) > 1 {
				args = args[:1]
			}
			return one(cmd, args)
		},
		RunE: func(cmd *cobra.Command, args []string) error {
			for _, name := range args {
				if err := addUser(cmd, file, name, passwordFile); err != nil {
					return err
				}
			}
			return nil
		},
	}
	add.Flags().StringVar(&passwordFile, "password-file", "", "file with the password in its first line")
	remove := &cobra.Command{
		Use:     "remove NAME",
		Short:   "remove a user, whose sessions end with the next call",
		Example: "  winnow user remove bob --users-file /etc/winnow/users",
		Args:    one,
		RunE:    func(_ *cobra.Command, args []string) error { return auth.Remove(file, args[0]) },
	}
	life := 30 * 24 * time.Hour
	token := &cobra.Command{
		Use:   "token NAME",
		Short: "make a token that stands for a user's password for some time",
		Long: "winnow user token writes a token to standard output. Programs send it as a bearer token, or in the place of the password. It ends after\n" +
			"--expires-in, and when the user gets another password or is removed.",
		Example: "  winnow user token ann --users-file /etc/winnow/users --expires-in 24h",
		Args:    one,
		RunE: func(cmd *cobra.Command, args []string) error {
			if life <= 0 {
				return &usageError{errors.New("--expires-in: want a time from now on, such as 24h")}
			}
			text, err := auth.NewToken(file, args[0], time.Now().Add(life))
			if err != nil {
				return err
			}
			_, err = fmt.Fprintln(cmd.OutOrStdout(), text)
			return err
		},
	}
	token.Flags().DurationVar(&life, "expires-in", life, "how long the token is good for")
	for _, c := range []*cobra.Command{add, remove, token} {
		c.Flags().StringVar(&file, "users-file", os.Getenv("WINNOW_USERS_FILE"), "file of users")
		cmd.AddCommand(c)
	}
	return cmd
}

func addUser(cmd *cobra.Command, file, name, passwordFile string) error {
	password, err := givenPassword(passwordFile)
	if err == nil && password == "" {
		password, err = newPassword(name)
	}
	if err != nil {
		return err
	}
	first, err := auth.Add(file, name, password)
	if err != nil {
		return err
	}
	what := "user"
	if first {
		what = "administrator"
	}
	_, err = fmt.Fprintf(cmd.OutOrStdout(), "%s %s may log in\n", what, strings.ToLower(name))
	return err
}

// givenPassword returns the password from a file, else from WINNOW_PASSWORD, else "".
func givenPassword(file string) (string, error) {
	return engineflags.Password("--password-file", file, "WINNOW_PASSWORD")
}

// askPassword reads a password from the terminal, which does not show it.
func askPassword(prompt string) (string, error) {
	in := int(os.Stdin.Fd())
	if !term.IsTerminal(in) {
		return "", diag.Errorf(diag.Auth, "there is no password").WithHint("give it in WINNOW_PASSWORD or --password-file, or at a terminal")
	}
	fmt.Fprint(os.Stderr, prompt)
	b, err := term.ReadPassword(in)
	fmt.Fprintln(os.Stderr)
	if err != nil {
		return "", fmt.Errorf("read the password: %w", err)
	}
	return string(b), nil
}

func newPassword(user string) (string, error) {
	first, err := askPassword("new password of " + user + ": ")
	if err != nil {
		return "", err
	}
	again, err := askPassword("the same again: ")
	if err == nil && again != first {
		err = diag.Errorf(diag.Config, "the passwords are not the same")
	}
	return first, err
}

package main

import (
	"fmt"
	"io"
	"strings"

	"github.com/spf13/cobra"

	"github.com/winnowdb/winnow/docs"
	"github.com/winnowdb/winnow/proto/diag"
)

// helpCommand prints the help of a command, or a page of the manual.
func helpCommand(root *cobra.Command) *cobra.Command {
	return &cobra.Command{
		Use:     "help [COMMAND | PAGE]",
		Short:   "explain a command, or print a page of the manual",
		Long:    "Explains a command, or prints a page of the manual. winnow help manual prints the table of contents.\nThe pages are: " + strings.Join(docs.Names(), ", ") + ".",
		Example: "  winnow help serve\n  winnow help tutorial\n  winnow help functions | less",
		RunE: func(cmd *cobra.Command, args []string) error {
			page, isPage := docs.Page(strings.ToLower(strings.Join(args, "-")))
			if found, rest, err := root.Find(args); err == nil && len(rest) == 0 {
				if err := found.Help(); err != nil || !isPage {
					return err
				}
				page = "\n" + page // a page with the name of the command follows its help
			}
			if !isPage {
				topic := strings.ToLower(strings.Join(args, " "))
				return &usageError{fmt.Errorf("there is no command or manual page %q: %s", topic, pagesHint(topic))}
			}
			_, err := io.WriteString(cmd.OutOrStdout(), page)
			return err
		},
	}
}

// pagesHint suggests pages for a topic that is not the name of a page.
func pagesHint(topic string) string {
	if pages := docs.Search(topic); len(pages) > 0 {
		return "for this topic, see winnow help " + strings.Join(pages, ", winnow help ")
	}
	if hint := diag.DidYouMean(topic, docs.Names()); hint != "" {
		return hint
	}
	return "winnow help manual lists the pages"
}

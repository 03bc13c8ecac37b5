package main

import (
	"fmt"
	"io/fs"
	"strings"

	"github.com/spf13/cobra"

	"github.com/winnowdb/winnow/docs"
	"github.com/winnowdb/winnow/proto/diag"
)

// helpCommand prints the help of a command, or a page of the manual.
func helpCommand(root *cobra.Command) *cobra.Command {
	pages := manualPages()
	return &cobra.Command{
		Use:     "help [COMMAND | PAGE]",
		Short:   "explain a command, or print a page of the manual",
		Long:    "Explains a command, or prints a page of the manual: " + strings.Join(pages, ", ") + ".",
		Example: "  winnow help serve\n  winnow help functions | less",
		RunE: func(cmd *cobra.Command, args []string) error {
			name := strings.ToLower(strings.Join(args, " "))
			page, noPage := docs.Pages.ReadFile(name + ".md")
			if found, rest, err := root.Find(args); err == nil && len(rest) == 0 {
				if err := found.Help(); err != nil || noPage != nil {
					return err
				}
				page = append([]byte("\n"), page...) // a page with the name of the command follows its help
			}
			if noPage != nil {
				hint := diag.DidYouMean(name, pages)
				if hint == "" {
					hint = "there are " + strings.Join(pages, ", ")
				}
				return &usageError{fmt.Errorf("no command and no page %q: %s", name, hint)}
			}
			_, err := cmd.OutOrStdout().Write(page)
			return err
		},
	}
}

// manualPages returns the names of the manual's pages.
func manualPages() []string {
	files, err := fs.Glob(docs.Pages, "*.md")
	if err != nil {
		return nil // the pattern is right
	}
	for i, f := range files {
		files[i] = strings.TrimSuffix(f, ".md")
	}
	return files
}

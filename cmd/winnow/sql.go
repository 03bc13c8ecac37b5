package main

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"strings"
	"time"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/winnowdb/winnow/cluster/client"
	"github.com/winnowdb/winnow/cluster/engine"
	"github.com/winnowdb/winnow/cluster/files/visibility"
	"github.com/winnowdb/winnow/cluster/inference/sample"
	"github.com/winnowdb/winnow/cluster/logsearch"
	"github.com/winnowdb/winnow/cluster/server/auth"
	"github.com/winnowdb/winnow/cmd/internal/configfile"
	"github.com/winnowdb/winnow/cmd/internal/engineflags"
	"github.com/winnowdb/winnow/cmd/internal/shell"
	"github.com/winnowdb/winnow/connectors"
	"github.com/winnowdb/winnow/connectors/stores/s3route"
	"github.com/winnowdb/winnow/connectors/sys"
	"github.com/winnowdb/winnow/planner/ast"
	"github.com/winnowdb/winnow/proto/diag"
	sessionsettings "github.com/winnowdb/winnow/proto/settings"
)

// sqlFlags are the flags of winnow sql besides the engine's.
type sqlFlags struct {
	stdin io.Reader // takes the place of os.Stdin as data, if it is not nil

	engine    engineflags.Flags
	execute   []string
	file      string
	init      string
	files     []string
	set       *connectors.Set // of the engine, if it runs here
	machine   *sys.Machine    // the shell shares it with such an engine, so that one spill limit covers both
	database  string
	server    string
	user      string
	password  string // file
	ca        string
	cert, key string // files for client certificate authentication
	output    string
	format    string
	noHeader  bool
	null      string
	guard     bool
	vars      []string
	quiet     bool
	verbose   bool
	keepGoing bool
	timeout   time.Duration
	ask       time.Duration
	progress  string
	color     string
	stdioJSON bool
	profile   string
	pageFile  string // of the last statement's profile

	replacedFiles []string // the values of --file before the last one

	hive       *shell.Hive // nil unless the command is winnow hive
	statements bool        // the command runs the user's statements, which may come from standard input
}

func sqlCommand() *cobra.Command {
	f := &sqlFlags{statements: true}
	cmd := &cobra.Command{
		Use:   "sql [PATH…]",
		Short: "open an SQL shell, or run statements from -e, -f or a pipe",
		Example: "  winnow sql /var/log/nginx orders.csv\n" +
			"  winnow sql -e \"select * from 'access.log' where status >= 500\" -o errors.xlsx\n" +
			"  winnow sql --dialect athena -f report.sql --format csv",
		Long: "Each kind of file at the given paths becomes a temporary table. The word sql may be left out. " +
			"In the shell, help lists its commands, and \\h NAME explains a statement or function.",
		Args:    onlyPaths,
		PreRunE: f.configure,
		RunE: func(cmd *cobra.Command, paths []string) error {
			f.files = append(f.files, paths...)
			f.warnIgnored(cmd.Flags())
			return f.withShell(cmd.Context(), f.run)
		},
	}
	fs := cmd.Flags()
	f.registerSession(fs)
	fs.StringArrayVarP(&f.execute, "execute", "e", nil, "run this `SQL` and exit; may be repeated")
	fs.StringVarP(&f.file, "file", "f", "", "run the statements in one `file` and exit; - means standard input")
	file := fs.Lookup("file")
	file.Value = lastValue{file.Value, &f.replacedFiles}
	fs.StringVarP(&f.init, "init", "i", "", "run the statements in this `file` at startup")
	fs.StringArrayVar(&f.files, "files", nil, "create a temporary table for each kind of file at this `path`, as winnow PATH does; may be repeated")
	fs.StringVarP(&f.output, "output", "o", "", "write the results to this `file`; without --format, FILE.xlsx is a workbook")
	fs.StringVar(&f.format, "format", "", "output format: table, vertical, csv, tsv, csv2, tsv2, json, jsonl, markdown, html or null (default: table on a terminal, otherwise tsv2)")
	fs.BoolVar(&f.noHeader, "no-header", false, "omit the header line with the column names")
	fs.StringVar(&f.null, "null", "NULL", "string to print for NULL values")
	fs.BoolVar(&f.guard, "for-spreadsheets", false, "in csv and tsv output, put an apostrophe before strings that a spreadsheet would treat as formulas, such as =1+1")
	fs.StringArrayVar(&f.vars, "hivevar", nil, "define a variable as k=v, for use as ${k} in statements; may be repeated")
	fs.BoolVarP(&f.quiet, "quiet", "q", false,
		"print only rows, errors and the warnings about files that are closed or that a guess has skipped")
	fs.BoolVarP(&f.verbose, "verbose", "v", false, "print each statement before it runs")
	fs.BoolVarP(&f.keepGoing, "keep-going", "k", false, "continue with the next statement after an error")
	fs.DurationVar(&f.ask, "ask", time.Minute, "in the interactive shell, ask for confirmation if a query is estimated to take longer than this; 0 means never")
	fs.BoolVar(&f.stdioJSON, "stdio-json", false, "machine mode: read one {\"sql\": …} request per line and write one JSON response per line")
	fs.StringVar(&f.pageFile, "profile-html", "", "write the plan of the last query, with the metrics of each operator, to this HTML file")
	return cmd
}

// lastValue is a flag of which only the last value counts. It records the earlier ones, for a warning.
type lastValue struct {
	pflag.Value
	replaced *[]string
}

func (v lastValue) Set(text string) error {
	if earlier := v.String(); earlier != "" {
		*v.replaced = append(*v.replaced, earlier)
	}
	return v.Value.Set(text)
}

// warnIgnored names the flags that have no effect because of another one.
func (f *sqlFlags) warnIgnored(fs *pflag.FlagSet) {
	warn := func(cause, ignored string) {
		for name := range strings.FieldsSeq(ignored) {
			if fs.Changed(name) {
				fmt.Fprintf(os.Stderr, "warning: --%s has no effect with %s\n", name, cause)
			}
		}
	}
	if f.stdioJSON {
		warn("--stdio-json", "execute file output format no-header null for-spreadsheets progress color ask")
		return
	}
	if len(f.execute) > 0 {
		warn("--execute", "file")
	}
	for _, file := range f.replacedFiles {
		fmt.Fprintf(os.Stderr, "warning: --file %s has no effect with a later --file; use --init for a first script\n", file)
	}
	if f.writesWorkbook() {
		warn("a workbook", "no-header null")
	}
}

// registerSession adds the flags that winnow sql shares with grep and tail. grep and tail get no short forms of these flags, because those letters have
// other meanings in the Unix tools.
func (f *sqlFlags) registerSession(fs *pflag.FlagSet) {
	short := func(letter string) string {
		if !f.statements {
			return ""
		}
		return letter
	}
	f.engine.Register(fs)
	fs.StringVarP(&f.database, "database", short("d"), "", "initial database of the session")
	fs.StringVarP(&f.server, "server", short("s"), os.Getenv("WINNOW_SERVER"), "winnow server to connect to: HOST:PORT, or grpc+tls://HOST:PORT for TLS; without it, queries run in this process")
	fs.StringVarP(&f.user, "user", short("u"), "", "user name to authenticate as")
	fs.StringVar(&f.password, "password-file", "", "file whose first line is the user's password or token (default: WINNOW_PASSWORD, otherwise a prompt)")
	fs.StringVar(&f.ca, "tls-ca", "", "PEM file with the CA certificates for verifying a server at grpc+tls://HOST:PORT (default: the system's)")
	fs.StringVar(&f.cert, "tls-cert", "", "PEM file with a client certificate to authenticate with, instead of --user")
	fs.StringVar(&f.key, "tls-key", "", "PEM file with the private key of --tls-cert")
	fs.DurationVar(&f.timeout, "timeout", 0, "cancel a statement that runs longer than this")
	fs.StringVar(&f.progress, "progress", "auto", "when to show the progress line: auto, always or never")
	fs.StringVar(&f.color, "color", "auto", "when to use colour: auto, always or never")
	fs.StringVar(&f.profile, "cpuprofile", "", "write a CPU profile of this process to a file, for go tool pprof")
}

// withShell opens a session, configures it from the flags, and calls use with its shell.
func (f *sqlFlags) withShell(ctx context.Context, use func(context.Context, *shell.Shell) error) (err error) {
	if f.profile != "" {
		stop, err := startProfile(f.profile)
		if err != nil {
			return err
		}
		defer func() { err = errors.Join(err, stop()) }()
	}
	db, conn, err := f.connect(ctx)
	if err != nil {
		return err
	}
	sh, err := f.shell(conn.Client())
	if err == nil {
		if err = f.prepare(ctx, conn.Client(), sh); err == nil {
			err = use(ctx, sh)
		}
		err = cmp.Or(err, sh.Close())
	}
	if f.pageFile != "" {
		err = errors.Join(err, writeProfile(ctx, conn.Client(), f.pageFile))
	}
	return cmp.Or(err, db.Close())
}

// connect opens a session on the server, or in an engine in this process.
func (f *sqlFlags) connect(ctx context.Context) (*engine.DB, *engine.Conn, error) {
	if f.server != "" {
		if f.engine.Changed(s3route.Flag) {
			return nil, nil, &usageError{errors.New("--s3-route cannot be set for a server: start winnow serve with it")}
		}
		limit, err := f.engine.SpillLimit()
		if err != nil {
			return nil, nil, err
		}
		f.machine = sys.LimitedHost(f.engine.SpillDir, limit)
		return f.dial(ctx)
	}
	cfg, err := f.engine.Resolve()
	if err != nil {
		return nil, nil, err
	}
	db, err := engine.Open(cfg)
	if err != nil {
		return nil, nil, err
	}
	if err := f.engine.BoundHeap(true); err != nil {
		return nil, nil, err
	}
	if text := f.engine.TooMuch(); text != "" {
		fmt.Fprintln(os.Stderr, "warning:", text)
	}
	db.Instance().ReadPipes(stdinData(cmp.Or(f.stdin, io.Reader(os.Stdin)),
		f.statements && (f.stdioJSON || len(f.execute) == 0 && (f.file == "" || f.file == "-"))))
	f.set = visibility.Unguarded(db.Instance().Set)
	f.machine = db.Instance().Machine
	conn, err := db.Conn(ctx)
	return db, conn, err
}

// stdinData returns a function that provides standard input to statements that read the table stdin. The function fails if standard input is a terminal.
// It also fails if hasStatements is true, which means that the SQL statements themselves come from standard input.
func stdinData(stdin io.Reader, hasStatements bool) func() (io.Reader, error) {
	return func() (io.Reader, error) {
		const hint = "pipe the data in, as in: cat a.csv | winnow sql -e 'select * from stdin'"
		switch {
		case shell.IsTerminal(os.Stdin):
			return nil, diag.Errorf(diag.NotFound, "cannot read the table stdin: standard input is a terminal").WithHint(hint)
		case hasStatements:
			return nil, diag.Errorf(diag.Conflict, "cannot read the table stdin: standard input already supplies the statements").WithHint(hint)
		}
		return stdin, nil
	}
}

// credential returns the password or token to send. The environment does not override a certificate, to which the server
// would prefer a password.
func (f *sqlFlags) credential() (string, error) {
	if f.cert != "" && f.user == "" && f.password == "" {
		return "", nil
	}
	return givenPassword(f.password)
}

// dial opens a session on the server. It only asks for a password if the server needs one.
func (f *sqlFlags) dial(ctx context.Context) (_ *engine.DB, _ *engine.Conn, err error) {
	address, secure := strings.CutPrefix(f.server, "grpc+tls://")
	server := engine.Server{Address: strings.TrimPrefix(address, "grpc://"), User: f.user}
	if server.Password, err = f.credential(); err != nil {
		return nil, nil, err
	}
	if secure {
		if server.TLS, err = auth.ClientTLS(f.ca, f.cert, f.key); err != nil {
			return nil, nil, err
		}
	}
	if server.User != "" && server.Password == "" && shell.IsTerminal(os.Stdin) {
		// The probe has no user name, because the server delays its response to a wrong password.
		probe := engine.OpenServer(engine.Server{Address: server.Address, TLS: server.TLS})
		if _, err = probe.Conn(ctx); diag.KindOf(err) == diag.Auth {
			server.Password, err = askPassword("password for " + server.User + ": ")
		}
		if err = cmp.Or(err, probe.Close()); err != nil {
			return nil, nil, err
		}
	}
	db := engine.OpenServer(server)
	conn, err := db.Conn(ctx)
	if refused, ok := errors.AsType[*diag.Error](err); ok && refused.Kind == diag.Auth {
		refused.Hint = "pass the user with --user; the password is prompted for at a terminal, or read from --password-file or WINNOW_PASSWORD; a token needs no user"
	}
	if err != nil {
		return nil, nil, err
	}
	conn.Client().(*client.Remote).AllowReconnect() // a shell outlives a restart of the server
	return db, conn, nil
}

// run runs the statements of winnow sql.
func (f *sqlFlags) run(ctx context.Context, sh *shell.Shell) error {
	switch {
	case f.stdioJSON:
		return sh.StdioJSON(ctx, os.Stdin, os.Stdout)
	case len(f.execute) > 0:
		return told(sh.Run(ctx, strings.Join(f.execute, ";\n")))
	case f.file != "" && f.file != "-":
		return f.runFile(ctx, sh, f.file)
	case f.file == "-" || !shell.IsTerminal(os.Stdin):
		b, err := io.ReadAll(os.Stdin)
		if err != nil {
			return fmt.Errorf("read standard input: %w", err)
		}
		return told(sh.RunFile(ctx, "<stdin>", string(b)))
	}
	return told(sh.Interactive(ctx))
}

// told marks err as already shown: the shell has printed it with its position in the statement.
func told(err error) error {
	if err == nil {
		return nil
	}
	return &toldError{err}
}

func (f *sqlFlags) runFile(ctx context.Context, sh *shell.Shell, name string) error {
	b, err := os.ReadFile(name)
	if err != nil {
		return diag.Errorf(diag.NotFound, "%w", err)
	}
	return told(sh.RunFile(ctx, name, string(b)))
}

func (f *sqlFlags) shell(cl client.Client) (*shell.Shell, error) {
	if f.engine.NoWrites != nil {
		cl = client.ReadOnly{Client: cl, Refusal: f.engine.NoWrites}
	}
	opts := shell.Options{
		Client: cl, Stores: f.set, Out: os.Stdout, Err: os.Stderr, Format: f.format, Header: !f.noHeader, Null: f.null, Guard: f.guard,
		Quiet: f.quiet, Verbose: f.verbose, KeepGoing: f.keepGoing, Timeout: f.timeout,
		Progress: f.progress, Color: f.color, History: stateFile("history"), Speed: stateFile("speed"), Ask: f.ask,
		NoSummary: !f.statements, Hive: f.hive, Machine: f.machine,
	}
	if f.server != "" {
		opts.Speed = "" // another machine's
	}
	if f.output != "" && !f.stdioJSON {
		if err := f.openOutput(&opts); err != nil {
			return nil, diag.Errorf(diag.Config, "--output: %w", err)
		}
	}
	if f.stdioJSON {
		opts.Out = os.Stderr // standard output is for the responses, not for the output of --init
	}
	sh, err := shell.New(opts)
	if err != nil {
		return nil, &usageError{err}
	}
	return sh, nil
}

// prepare applies --database, --set, --hivevar and --init.
func (f *sqlFlags) prepare(ctx context.Context, cl client.Client, sh *shell.Shell) error {
	for _, kv := range f.vars {
		k, v, ok := strings.Cut(kv, "=")
		if !ok {
			return &usageError{fmt.Errorf("--hivevar expects k=v, not %q", kv)}
		}
		cl.SetVar(k, v)
	}
	if err := sh.StartHive(ctx); err != nil {
		return told(err)
	}
	var first []string
	if f.server != "" && f.engine.Dialect != "" {
		first = append(first, "set "+sessionsettings.Dialect.Key+"="+f.engine.Dialect)
	}
	if f.server != "" && f.engine.Compatibility != "" && !cl.State().IsRelease(f.engine.Level()) {
		first = append(first, "set "+sessionsettings.Compatibility.Key+"="+f.engine.Compatibility)
	}
	if f.server != "" && f.engine.Engine != "" {
		first = append(first, "set "+sessionsettings.Engine.Key+"="+f.engine.Engine)
	}
	if f.server != "" && f.engine.TimeZone != "" {
		first = append(first, "set time zone "+ast.StandardText(f.engine.TimeZone))
	}
	if f.server != "" {
		for _, pair := range configfile.Pairs(f.engine.Settings) {
			first = append(first, "set "+strings.ReplaceAll(pair, ";", `\;`))
		}
	}
	for _, kv := range f.engine.Pairs {
		first = append(first, "set "+kv)
	}
	if f.database != "" {
		first = append(first, "use `"+f.database+"`")
	}
	for _, sql := range first {
		if err := sh.Run(ctx, sql); err != nil {
			return told(err)
		}
	}
	tell := io.Writer(os.Stderr)
	if f.quiet {
		tell = io.Discard
	}
	create := func(t sample.Named) error { return told(sh.Run(ctx, t.Statement())) }
	existing := func() ([]string, error) { return logsearch.Tables(ctx, cl) }
	if err := makeTables(client.WithSettings(ctx, cl), f.set, sh, f.files, tell, existing, create); err != nil {
		return err
	}
	if f.init == "" {
		return nil
	}
	b, err := os.ReadFile(f.init)
	if err != nil {
		return diag.Errorf(diag.NotFound, "--init: %w", err)
	}
	return told(sh.RunFile(ctx, f.init, string(b)))
}

// stateFile returns the path of the shell's state file with the given name, following the XDG specification. It returns "" if there is no home folder.
func stateFile(name string) string {
	if dir := os.Getenv("XDG_STATE_HOME"); dir != "" {
		return filepath.Join(dir, "winnow", name)
	}
	home, err := os.UserHomeDir()
	if err != nil {
		return ""
	}
	return filepath.Join(home, ".local", "state", "winnow", name)
}

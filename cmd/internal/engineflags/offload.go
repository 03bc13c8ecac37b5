package engineflags

import (
	"os"
	"strings"

	"github.com/spf13/pflag"

	"github.com/winnowdb/winnow/cluster/instance"
	"github.com/winnowdb/winnow/proto/diag"
)

// remoteFlags are the flags of one engine to which queries can be offloaded.
type remoteFlags struct {
	name         string
	passwordFile string
}

// variable returns the name of one of the remote engine's environment variables. For example, the suffix _PASSWORD gives WINNOW_SPARK_PASSWORD for
// Spark.
func (f *remoteFlags) variable(suffix string) string {
	return "WINNOW_" + strings.ToUpper(f.name) + suffix
}

// register adds the flags --NAME, which sets *url, and --NAME-password-file to fs. The argument tokens is extra text for the help of the second flag.
func (f *remoteFlags) register(fs *pflag.FlagSet, name string, url *string, usage, tokens string) {
	f.name = name
	fs.StringVar(url, name, os.Getenv(f.variable("")), usage)
	fs.StringVar(&f.passwordFile, name+"-password-file", os.Getenv(f.variable("_PASSWORD_FILE")),
		"file containing the password for --"+name+tokens+" (default: "+f.variable("_PASSWORD")+")")
}

// readPassword reads the remote engine's password from its password file or environment variable into r.Password. It does nothing if r has no URL.
func (f *remoteFlags) readPassword(r *instance.Remote) (err error) {
	if r.URL != "" {
		r.Password, err = Password("--"+f.name+"-password-file", f.passwordFile, f.variable("_PASSWORD"))
	}
	return err
}

func (f *Flags) registerRemotes(fs *pflag.FlagSet) {
	const hiveServer = " server to offload queries to: hive2://USER@HOST:PORT/DATABASE;ssl=true, as in JDBC"
	f.trino.register(fs, "trino", &f.Trino.URL, "Trino or PrestoSQL server to offload queries to: https://USER@HOST:PORT/CATALOG", ", or the word Bearer and a token")
	f.spark.register(fs, "spark", &f.Spark.URL, "Spark or Kyuubi"+hiveServer, "")
	f.hive.register(fs, "hive", &f.Hive.URL, "Hive 4 (HiveServer2)"+hiveServer, "")
	fs.StringVar(&f.Athena, "athena", os.Getenv("WINNOW_ATHENA"), "AWS Athena workgroup to offload queries to: athena://REGION/WORKGROUP?output=s3://BUCKET/FOLDER")
}

// Password returns the first line of file or, if file is "", the value of the given environment variable. flag is the name of the flag that supplied
// file, for error messages.
func Password(flag, file, variable string) (string, error) {
	if file == "" {
		return os.Getenv(variable), nil
	}
	text, err := os.ReadFile(file)
	if err != nil {
		return "", diag.Errorf(diag.Config, "%s: %w", flag, err)
	}
	line, _, _ := strings.Cut(string(text), "\n")
	if line = strings.TrimSuffix(line, "\r"); line == "" {
		return "", diag.Errorf(diag.Config, "%s: the first line of %s is empty", flag, file)
	}
	return line, nil
}

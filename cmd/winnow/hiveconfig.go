package main

import (
	"cmp"
	"errors"
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/winnowdb/winnow/cmd/internal/configfile"
	"github.com/winnowdb/winnow/cmd/internal/shell"
	"github.com/winnowdb/winnow/connectors/stores/hdfs"
	"github.com/winnowdb/winnow/proto/settings"
)

// configure completes the flags from the environment and the configuration files of winnow and Hive.
func (f *hiveFlags) configure() (shell.Hive, error) {
	job := shell.Hive{Silent: f.silent, Echo: f.verbose, Settings: map[string]string{}}
	job.Vars = pairs(slices.Concat(f.defines, f.vars))
	folder, named := f.hiveFolder()
	config := configfile.Load(f.own)
	if err := config.Err(); err != nil {
		return job, err
	}
	job.OnServer = f.sql.server != ""
	if f.own.Changed("dialect") { // the environment's dialect is meant for other jobs
		job.Settings[settings.Dialect.Key] = f.sql.engine.Dialect
	}
	f.sql.engine.Dialect = ""
	if level := f.sql.engine.Compatibility; level != "" && job.OnServer { // -hiveconf overrides it, and RESET restores it
		job.Settings[settings.Compatibility.Key] = level
		f.sql.engine.Compatibility = ""
	}
	if len(f.inits) == 0 {
		f.inits = rcFiles(folder)
	}

	site, siteFile, err := readHiveSite(folder)
	if err != nil {
		return job, err
	}
	hadoop, err := hdfs.ReadConf("")
	if err != nil {
		return job, fmt.Errorf("read Hadoop's configuration: %w", err)
	}
	job.Settings[shell.FileSystemKey] = cmp.Or(hdfs.DefaultFS(site), hdfs.DefaultFS(hadoop), "file:///")
	for key, value := range site {
		if settings.Find(key) != nil || settings.CommandLine.Find(key) != nil {
			job.Settings[strings.ToLower(key)] = value
		}
	}
	maps.Copy(job.Settings, config.Merged(settingsOf))
	maps.Copy(job.Settings, settingsOf(f.settings))
	f.sql.engine.Pairs = nil
	if !job.OnServer { // the shell gives the settings to the session, but the stores also work outside it
		f.sql.engine.Settings = withShellSettings(nil, configfile.Pairs(settings.OfS3(job.Settings)))
	}
	f.chooseZone(job.Settings)
	return job, f.chooseMetastore(&job, site, siteFile, named)
}

// chooseZone starts the session in the job's time zone, as Hive does, and not in UTC or that of a server.
func (f *hiveFlags) chooseZone(values map[string]string) {
	zone := cmp.Or(f.sql.engine.TimeZone, os.Getenv("TZ"), hostZone("/etc/localtime"))
	if f.sql.server == "" {
		f.sql.engine.TimeZone = zone
		return
	}
	f.sql.engine.TimeZone = ""
	if settings.TimeZone.Get(values) == nil && zone != "" {
		values[settings.TimeZone.Key] = zone // unlike SET TIME ZONE, it lasts beyond RESET
	}
}

// chooseMetastore takes the metastore from the command line, else from winnow's configuration, else from Hive's.
func (f *hiveFlags) chooseMetastore(job *shell.Hive, site map[string]string, siteFile string, namesSite bool) error {
	engine := &f.sql.engine
	given := cmp.Or(job.Settings[shell.MetastoreKey], job.Settings[shell.NewMetastoreKey])
	ofSite := cmp.Or(site[shell.MetastoreKey], site[shell.NewMetastoreKey], site["metastore.uris"])
	namesWarehouse := engine.Warehouse != f.own.Lookup("warehouse").DefValue || os.Getenv("WINNOW_WAREHOUSE") != ""
	hasOwnTables := f.sql.server != "" || engine.Metastore != "" || namesWarehouse
	switch {
	case given != "" && f.sql.server != "":
		return errors.New(shell.MetastoreKey + " cannot be set for a server: start winnow serve with --metastore")
	case given != "" && given != ofSite:
		engine.Metastore = given
	case given != "", ofSite != "" && (!hasOwnTables || namesSite && f.sql.server == ""):
		engine.Metastore = siteFile // it also says how to log in
	}
	job.Metastore = engine.Metastore
	if engine.Metastore == siteFile {
		job.Metastore = ofSite
	}
	if engine.Metastore == "" && !f.own.Changed("metastore-only") {
		engine.MetastoreOnly = false
	}
	return nil
}

// hiveFolder returns Hive's configuration folder, or "", and whether --config names it.
func (f *hiveFlags) hiveFolder() (folder string, named bool) {
	config := f.own.Lookup("config")
	folder = config.Value.String()
	if st, err := os.Stat(folder); err == nil && st.IsDir() {
		config.Changed = false
		return folder, config.Value.Set("") == nil
	}
	if folder = os.Getenv("HIVE_CONF_DIR"); folder == "" && os.Getenv("HIVE_HOME") != "" {
		folder = filepath.Join(os.Getenv("HIVE_HOME"), "conf")
	}
	return folder, false
}

// readHiveSite returns the properties and the path of the hive-site.xml in folder, if there is one.
func readHiveSite(folder string) (props map[string]string, file string, err error) {
	file = filepath.Join(folder, "hive-site.xml")
	if folder == "" || !hasFile(file) {
		return nil, "", nil
	}
	if props, err = hdfs.ReadProperties(file); err != nil {
		return nil, "", fmt.Errorf("read Hive's configuration: %w", err)
	}
	return props, file, nil
}

// rcFiles returns the files .hiverc that exist, in Hive's order. folder is Hive's configuration folder, or "".
func rcFiles(folder string) (files []string) {
	home, _ := os.UserHomeDir() // "" where there is none
	programs := ""
	if hive := os.Getenv("HIVE_HOME"); hive != "" {
		programs = filepath.Join(hive, "bin")
	}
	for _, dir := range []string{programs, folder, home} {
		if file := filepath.Join(dir, ".hiverc"); dir != "" && hasFile(file) {
			files = append(files, file)
		}
	}
	return files
}

func hasFile(path string) bool {
	st, err := os.Stat(path)
	return err == nil && !st.IsDir()
}

// hostZone returns the name of the time zone to which link points, or "".
func hostZone(link string) string {
	target, _ := os.Readlink(link) // "" if it is no link
	_, name, _ := strings.Cut(target, "zoneinfo/")
	return strings.TrimPrefix(name, "posix/")
}

// settingsOf is like pairs, but with the keys in lower case.
func settingsOf(list []string) map[string]string {
	out := map[string]string{}
	for key, value := range pairs(list) {
		out[strings.ToLower(key)] = value
	}
	return out
}

// pairs returns the values of flags of the form k=v. As in Hive, k alone means k=true.
func pairs(list []string) map[string]string {
	out := map[string]string{}
	for _, pair := range list {
		key, value, ok := strings.Cut(pair, "=")
		if !ok {
			value = "true"
		}
		out[key] = value
	}
	return out
}

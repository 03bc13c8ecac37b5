package instance

import (
	"cmp"
	"crypto/tls"
	"os"
	"path/filepath"
	"strings"

	"github.com/winnowdb/winnow/catalog"
	"github.com/winnowdb/winnow/catalog/glue"
	"github.com/winnowdb/winnow/catalog/metastore"
	"github.com/winnowdb/winnow/cluster/doctor"
	"github.com/winnowdb/winnow/connectors/client/kerberos"
	"github.com/winnowdb/winnow/connectors/stores/hdfs"
	"github.com/winnowdb/winnow/connectors/sys"
	"github.com/winnowdb/winnow/planner/ddl"
	"github.com/winnowdb/winnow/proto/diag"
)

// attach returns w extended with the tables of the metastore that --metastore specifies.
func (c Config) attach(w catalog.Warehouse, m *sys.Machine, login *kerberos.Login) (catalog.Warehouse, error) {
	if c.Metastore == "" {
		return nil, diag.Errorf(diag.Config, "--metastore-only needs --metastore")
	}
	cfg := metastore.Config{Machine: m, Only: c.MetastoreOnly, Check: doctor.Adopt, ViewType: ddl.ViewType}
	if strings.HasPrefix(c.Metastore, glue.Scheme) {
		service, err := glue.New(c.Metastore, m)
		if err != nil {
			return nil, err
		}
		cfg.Service, cfg.Check, cfg.Glue = service, doctor.AdoptAthena, service.Address()
		return metastore.New(w, cfg), nil
	}
	at, err := c.hiveMetastore(login)
	if err != nil {
		return nil, err
	}
	if cfg.Service, err = metastore.Hive(at, m); err != nil {
		return nil, err
	}
	return metastore.New(w, cfg), nil
}

// hiveMetastore returns the configuration of the Hive metastore. The flag --metastore gives either its URIs or a hive-site.xml to read them from. The
// argument login is used if the metastore requires Kerberos.
func (c Config) hiveMetastore(login *kerberos.Login) (metastore.HiveConfig, error) {
	cfg := metastore.HiveConfig{URIs: c.Metastore, User: cmp.Or(os.Getenv("HADOOP_USER_NAME"), UserName())}
	site := c.Metastore
	if !strings.HasSuffix(site, ".xml") {
		if st, err := os.Stat(site); err != nil || !st.IsDir() {
			return cfg, nil
		}
		site = filepath.Join(site, "hive-site.xml")
	}
	props, err := hdfs.ReadProperties(site)
	if err != nil {
		return cfg, diag.Errorf(diag.Config, "--metastore: %w", err)
	}
	// Hive 3 and later also accept these names without the "hive." prefix.
	prop := func(key string) string { return cmp.Or(props["hive.metastore."+key], props["metastore."+key]) }
	if cfg.URIs = cmp.Or(prop("uris"), props["metastore.thrift.uris"]); cfg.URIs == "" {
		return cfg, diag.Errorf(diag.Config, "--metastore: %s has no hive.metastore.uris", site).
			WithHint("without it Hive uses an embedded metastore: start a standalone one with hive --service metastore")
	}
	if strings.EqualFold(prop("use.SSL"), "true") {
		cfg.TLS = &tls.Config{} // Go cannot read Java's certificate store
	}
	switch mode := strings.ToUpper(prop("client.auth.mode")); {
	case mode == "PLAIN":
		cfg.Login, cfg.User, cfg.Password = true, cmp.Or(prop("client.plain.username"), cfg.User), os.Getenv("WINNOW_METASTORE_PASSWORD")
	case mode == "KERBEROS", strings.EqualFold(prop("sasl.enabled"), "true"):
		if cfg.Kerberos, cfg.Principal = login, prop("kerberos.principal"); cfg.Principal == "" {
			return cfg, diag.Errorf(diag.Config, "--metastore: the metastore of %s requires Kerberos, but the file does not name its principal", site).
				WithHint("copy hive.metastore.kerberos.principal from the hive-site.xml of the cluster")
		}
	}
	return cfg, nil
}

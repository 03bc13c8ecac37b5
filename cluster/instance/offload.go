package instance

import (
	"strings"

	"github.com/winnowdb/winnow/cluster/offload"
	"github.com/winnowdb/winnow/connectors/remote/athena"
	"github.com/winnowdb/winnow/connectors/remote/hive"
	"github.com/winnowdb/winnow/connectors/remote/trino"
	"github.com/winnowdb/winnow/connectors/sys"
)

// Remote is an engine to which queries can be offloaded.
type Remote struct {
	// URL is https://USER@HOST:PORT/CATALOG for Trino, and hive2://USER@HOST:PORT/DATABASE for Spark and Hive.
	URL string
	// Password is the user's password. For Trino it can also be "Bearer " and a token.
	Password string
}

// openRemotes returns the engines to which queries can be offloaded, or nil if there are none.
func (c Config) openRemotes(m *sys.Machine, version string) (*offload.Engines, error) {
	var engines []*offload.Engine
	if c.Trino.URL != "" {
		cfg := trino.Config{URL: c.Trino.URL, User: UserName(), Source: "winnow " + version, Dial: m.Dial, Password: c.Trino.Password}
		if token, ok := strings.CutPrefix(cfg.Password, "Bearer "); ok {
			cfg.Password, cfg.Token = "", strings.TrimSpace(token)
		}
		e, err := trino.New(cfg)
		if err != nil {
			return nil, err
		}
		engines = append(engines, offload.Trino(e))
	}
	if c.Spark.URL != "" {
		e, err := c.Spark.openHiveServer(hive.Spark, m)
		if err != nil {
			return nil, err
		}
		engines = append(engines, offload.Spark(e))
	}
	if c.Hive.URL != "" {
		e, err := c.Hive.openHiveServer(hive.Hive, m)
		if err != nil {
			return nil, err
		}
		engines = append(engines, offload.Hive(e))
	}
	if c.Athena != "" {
		e, err := athena.New(c.Athena, m)
		if err != nil {
			return nil, err
		}
		x := offload.Athena(e)
		x.Glue = e.Glue()
		engines = append(engines, x)
	}
	if engines == nil {
		return nil, nil
	}
	return offload.New(m.Now, engines...), nil
}

func (r Remote) openHiveServer(product hive.Product, m *sys.Machine) (*hive.Engine, error) {
	return hive.New(hive.Config{Product: product, URL: r.URL, User: UserName(), Password: r.Password, Dial: m.Dial})
}

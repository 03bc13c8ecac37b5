// Package hdfs implements the connectors.Store for HDFS. It accepts locations of the form hdfs://namenode:port/path, where the default port is 8020. It
// also accepts hdfs://nameservice/path and hdfs:///path, which it resolves using the Hadoop configuration.
//
// The client library uses one connection to a name node, has no timeout for it, and does not reconnect after a failure. This package therefore discards
// a failed session entirely (session.go), retries every operation with a new session, and gives each connection an idle timeout.
//
// Read Store first.
package hdfs

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"net"
	"os"
	"os/user"
	"path"
	"strings"
	"sync"
	"time"

	"github.com/colinmarc/hdfs/v2/hadoopconf"
	"golang.org/x/sync/errgroup"

	"github.com/winnowdb/winnow/connectors"
	"github.com/winnowdb/winnow/connectors/client/kerberos"
	"github.com/winnowdb/winnow/connectors/stores/prefetch"
	"github.com/winnowdb/winnow/connectors/sys"
	"github.com/winnowdb/winnow/proto/diag"
	"github.com/winnowdb/winnow/proto/meter"
)

// Config says how to connect to the clusters. The zero value uses the environment.
type Config struct {
	User    string // "" is HADOOP_USER_NAME, then the user of this process
	ConfDir string // folder of core-site.xml and hdfs-site.xml; "" is HADOOP_CONF_DIR, then conf or etc/hadoop in HADOOP_HOME
	// Foreign dials clusters that are named only by a location and not by the Hadoop configuration. If it is nil, the machine's dialler is used.
	Foreign func(ctx context.Context, network, address string) (net.Conn, error)
	Login   *kerberos.Login // for clusters that require Kerberos; nil uses the tickets of kinit

	RetryFor time.Duration // how long an operation is retried; 0 is 30 s
	Stall    time.Duration // the idle timeout of a connection; 0 is 20 s
}

const (
	defaultRetryFor = 30 * time.Second
	defaultStall    = 20 * time.Second
	defaultPort     = "8020"
)

// Store reads and writes HDFS files. It is also a connectors.DirLister, Expecter, Locker, Mover, Remover and DirMaker. Tests can inject errors at the fault
// points "hdfs.call" (a call to a name node), "hdfs.read" and "hdfs.write".
type Store struct {
	cfg     Config
	machine *sys.Machine
	site    func() (site, error)
	queue   *prefetch.Queue

	mu       sync.Mutex
	clusters map[string]*cluster // by the host of a path
}

// site holds the HDFS settings that come from the environment.
type site struct {
	conf hadoopconf.HadoopConf // nil: there is none
	user string
}

// New returns a Store that connects at the first use, with m's dialler.
func New(cfg Config, m *sys.Machine) *Store {
	if cfg.RetryFor == 0 {
		cfg.RetryFor = defaultRetryFor
	}
	if cfg.Stall == 0 {
		cfg.Stall = defaultStall
	}
	if cfg.Login == nil {
		cfg.Login = kerberos.New(kerberos.Config{}, m.Now)
	}
	s := &Store{cfg: cfg, machine: m, clusters: map[string]*cluster{}}
	s.queue = prefetch.New(s.open)
	s.site = sync.OnceValues(func() (site, error) { return readSite(cfg) })
	return s
}

func readSite(cfg Config) (site, error) {
	conf, err := ReadConf(cfg.ConfDir)
	if err != nil {
		return site{}, diag.Errorf(diag.Config, "hadoop configuration: %w", err)
	}
	name := cfg.User
	if name == "" {
		name, err = DefaultUser()
	}
	return site{conf: conf, user: name}, err
}

// DefaultUser returns the user that the environment names for Hadoop.
func DefaultUser() (string, error) {
	if name := os.Getenv("HADOOP_USER_NAME"); name != "" {
		return name, nil
	}
	u, err := user.Current()
	if err != nil {
		return "", diag.Errorf(diag.Auth, "no user name for HDFS: %w", err).WithHint("set HADOOP_USER_NAME")
	}
	return u.Username, nil
}

// namenodes returns the name node addresses for host, the host part of an hdfs:// location. If host is a nameservice, they are the name nodes of that
// service. If host is "", they are those of the default file system. Otherwise host itself is the name node.
func (s site) namenodes(host string) ([]string, error) {
	if host == "" {
		fs := DefaultFS(s.conf)
		if !strings.HasPrefix(fs, "hdfs://") {
			return nil, diag.Errorf(diag.Config, "the HDFS location has no name node, and fs.defaultFS is not set").
				WithHint("write hdfs://host:port/path or set HADOOP_CONF_DIR")
		}
		host, _, _ = strings.Cut(fs[len("hdfs://"):], "/")
	}
	var addresses []string
	for id := range strings.SplitSeq(s.conf["dfs.ha.namenodes."+host], ",") {
		if a := s.conf["dfs.namenode.rpc-address."+host+"."+strings.TrimSpace(id)]; a != "" {
			addresses = append(addresses, a)
		}
	}
	if len(addresses) > 0 {
		return addresses, nil
	}
	if _, _, err := net.SplitHostPort(host); err != nil {
		host = net.JoinHostPort(strings.Trim(host, "[]"), defaultPort)
	}
	return []string{host}, nil
}

// names reports whether host, the host part of an hdfs:// location, refers to a cluster in the Hadoop configuration.
func (s site) names(host string) bool {
	for _, key := range []string{"fs.defaultFS", "fs.default.name"} {
		if fs, ok := strings.CutPrefix(s.conf[key], "hdfs://"); ok && strings.EqualFold(strings.TrimSuffix(fs, "/"), host) {
			return true
		}
	}
	return host == "" || s.conf["dfs.ha.namenodes."+host] != ""
}

// locate parses an HDFS location. It returns the cluster, the path within the cluster (name), and the scheme and host that precede that path (base).
func (s *Store) locate(location string) (c *cluster, name, base string, err error) {
	scheme := connectors.Scheme(location)
	rest := strings.TrimPrefix(location[len(scheme):], ":")
	host := ""
	if after, ok := strings.CutPrefix(rest, "//"); ok {
		host, _, _ = strings.Cut(after, "/")
		rest = after[len(host):]
	}
	base = location[:len(location)-len(rest)]
	switch {
	case scheme != "hdfs":
		return nil, "", "", diag.Errorf(diag.Denied, "%q is not an HDFS location", location)
	case strings.Contains(host, "@"):
		return nil, "", "", diag.Errorf(diag.Denied, "cannot use an HDFS location that contains a user name").WithHint("set HADOOP_USER_NAME")
	case strings.Contains("/"+rest+"/", "/../"):
		return nil, "", "", diag.Errorf(diag.Denied, "cannot use the HDFS location %q: \"..\" is not allowed in it", location)
	}
	at, err := s.site()
	if err != nil {
		return nil, "", "", err
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	c, ok := s.clusters[host]
	if !ok {
		addresses, err := at.namenodes(host)
		if err != nil {
			return nil, "", "", err
		}
		dial := s.machine.Dial
		if s.cfg.Foreign != nil && !at.names(host) {
			dial = s.cfg.Foreign
		}
		c = newCluster(s, at, addresses, dial)
		s.clusters[host] = c
	}
	return c, path.Clean("/" + rest), base, nil
}

// file is like locate, but returns an error if location has the form of a folder name.
func (s *Store) file(location string) (*cluster, string, error) {
	c, name, _, err := s.locate(location)
	if err == nil && (name == "/" || strings.HasSuffix(location, "/")) {
		err = diag.Errorf(diag.NotFound, "expected a file, but %q is a folder name", location)
	}
	return c, name, err
}

// Move renames a file or folder and creates the parent folders of the destination; see connectors.Mover. HDFS has no rename that fails if the
// destination exists, so Move checks first. Another client can still create the destination between the check and the rename.
func (s *Store) Move(ctx context.Context, from, to string) error {
	c, src, _, err := s.locate(from)
	if err != nil {
		return err
	}
	c2, dst, _, err := s.locate(to)
	if err != nil {
		return err
	}
	if c != c2 {
		return diag.Errorf(diag.Unsupported, "cannot move %s to another cluster, %s", from, to)
	}
	info, err := c.stat(ctx, src)
	if err != nil {
		return c.explain(err, from)
	}
	if _, err := c.stat(ctx, dst); err == nil {
		return fmt.Errorf("%s: %w", to, fs.ErrExist)
	} else if !errors.Is(err, fs.ErrNotExist) {
		return c.explain(err, to)
	}
	if err := c.mkdir(ctx, path.Dir(dst)); err != nil {
		return c.explain(err, to)
	}
	return c.explain(c.rename(ctx, src, dst, info), from)
}

// movesAtOnce is how many files MoveAll renames at a time.
const movesAtOnce = 16

// MoveAll is like Move, but for many files; see connectors.Mover. After an error, the returned count is the number of files at the start of the list
// that were moved. Some later files may have been moved too.
func (s *Store) MoveAll(ctx context.Context, moves []connectors.Rename) (int, error) {
	for i := 0; i < len(moves); i += movesAtOnce {
		g, ctx := errgroup.WithContext(ctx)
		for _, m := range moves[i:min(i+movesAtOnce, len(moves))] {
			g.Go(func() error { return s.Move(ctx, m.From, m.To) })
		}
		if err := g.Wait(); err != nil {
			return i, err
		}
	}
	return len(moves), nil
}

// RemoveDir removes an empty folder; see connectors.DirMaker.
func (s *Store) RemoveDir(ctx context.Context, location string) error {
	c, name, _, err := s.locate(location)
	if err != nil {
		return err
	}
	for _, err := range c.readDir(ctx, name) { // it is not empty, or cannot be listed
		if errors.Is(err, fs.ErrNotExist) {
			return nil
		}
		return c.explain(err, location)
	}
	return c.explain(c.do(ctx, meter.Write, func(u *session) error {
		err := u.client.Remove(name) // not recursive
		if errors.Is(err, fs.ErrNotExist) {
			return nil
		}
		return err
	}), location)
}

// Remove deletes the file, or the folder and all below it; see connectors.Remover.
func (s *Store) Remove(ctx context.Context, location string) error {
	c, name, _, err := s.locate(location)
	if err != nil {
		return err
	}
	if name == "/" {
		return diag.Errorf(diag.Denied, "cannot remove %q: it is the root of the file system", location)
	}
	return c.explain(c.do(ctx, meter.Write, func(u *session) error {
		err := u.client.RemoveAll(name)
		if errors.Is(err, fs.ErrNotExist) {
			return nil
		}
		return err
	}), location)
}

// MakeDir creates the folder and those above it. It is not an error if the folder exists.
func (s *Store) MakeDir(ctx context.Context, location string) error {
	c, name, _, err := s.locate(location)
	if err != nil {
		return err
	}
	return c.explain(c.mkdir(ctx, name), location)
}

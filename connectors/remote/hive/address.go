package hive

import (
	"net"
	"net/url"
	"strings"

	"github.com/winnowdb/winnow/proto/diag"
)

// defaultPort holds the default ports of HiveServer2. The key is true for HTTP and false for binary Thrift.
var defaultPort = map[bool]string{false: "10000", true: "10001"}

// address holds the location of a server and the options for connecting to it.
type address struct {
	host     string // and port
	user     string
	database string            // "": the server's default
	path     string            // over HTTP; "": binary Thrift
	tls      bool              // also with HTTP
	plain    bool              // no authentication before the first call
	settings map[string]string // of the session
}

// form describes the address syntax. It is attached as a hint to every error about an address.
const form = "write hive2://USER@HOST:PORT/DATABASE, then ;transportMode=http;httpPath=cliservice for HTTP, ;ssl=true for TLS"

// parse reads the address as Hive's JDBC driver does: hive2://host:port/database;options?settings#variables. Its errors do not include values from the
// address.
func parse(text string) (*address, error) {
	refuse := func(format string, args ...any) error {
		return diag.Errorf(diag.Config, "the address of Spark or Hive "+format, args...).WithHint(form)
	}
	rest, ok := strings.CutPrefix(strings.TrimPrefix(strings.TrimSpace(text), "jdbc:"), "hive2://")
	if !ok {
		return nil, refuse("does not begin with hive2://")
	}
	rest, _, _ = strings.Cut(rest, "#") // variables, which no statement here has
	rest, conf, _ := strings.Cut(rest, "?")
	place, options, _ := strings.Cut(rest, ";")
	u, err := url.Parse("hive2://" + place)
	switch {
	case strings.Contains(place, ","):
		return nil, refuse("lists several servers, which would need ZooKeeper: specify one")
	case err != nil || u.Hostname() == "":
		return nil, refuse("has no HOST:PORT")
	}
	if _, has := u.User.Password(); has {
		return nil, refuse("must not contain the password")
	}
	a := &address{user: u.User.Username(), database: strings.Trim(u.Path, "/"), settings: map[string]string{}}
	if strings.Contains(a.database, "/") {
		return nil, refuse("has a / in the name of the database")
	}
	path, http := "cliservice", false
	for key, value := range pairs(options) {
		switch strings.ToLower(key) {
		case "transportmode":
			if http = strings.EqualFold(value, "http"); !http && !strings.EqualFold(value, "binary") {
				return nil, refuse("has a transportMode that is neither http nor binary")
			}
		case "httppath":
			path = strings.Trim(value, "/")
		case "ssl":
			a.tls = strings.EqualFold(value, "true")
		case "auth":
			if a.plain = strings.EqualFold(value, "noSasl"); !a.plain && !strings.EqualFold(value, "plain") {
				return nil, refuse("requires an authentication method other than user and password")
			}
		case "user":
			a.user = value
		case "password":
			return nil, refuse("must not contain the password")
		default:
			return nil, refuse("has the option %q, which is not supported", key)
		}
	}
	for key, value := range pairs(conf) {
		a.settings[key] = value
	}
	if http {
		a.path = "/" + path
	}
	port := u.Port()
	if port == "" {
		port = defaultPort[http]
	}
	a.host = net.JoinHostPort(u.Hostname(), port)
	return a, nil
}

// pairs yields the key-value pairs of text, such as a=1;b=2.
func pairs(text string) func(func(key, value string) bool) {
	return func(yield func(string, string) bool) {
		for pair := range strings.SplitSeq(text, ";") {
			key, value, _ := strings.Cut(pair, "=")
			if key = strings.TrimSpace(key); key != "" && !yield(key, strings.TrimSpace(value)) {
				return
			}
		}
	}
}

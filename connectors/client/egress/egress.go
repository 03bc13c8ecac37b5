// Package egress decides which hosts a statement may make the server connect to. Without it, a webhook or a location that a user writes could lead to
// the server itself, to its cloud's metadata service, or to a host that only the server can reach. The check applies to the address that is dialled
// and not to the name, so neither another spelling nor a DNS record gets around it.
//
// Read Guard first.
package egress

import (
	"context"
	"errors"
	"net"
	"net/http"
	"net/netip"
	"net/url"
	"os"
	"slices"
	"strconv"
	"strings"

	"github.com/winnowdb/winnow/proto/diag"
)

// Dial connects to an address such as "host:443".
type Dial func(ctx context.Context, network, address string) (net.Conn, error)

// Lookup returns the addresses of a host.
type Lookup func(ctx context.Context, network, host string) ([]netip.Addr, error)

// Guard refuses connections to addresses that are not public, unless they are explicitly allowed. A nil Guard refuses nothing.
type Guard struct {
	lookup  Lookup
	allowed []rule
}

// rule allows a host or a range of addresses, on one port or, with port 0, on all.
type rule struct {
	host    string // in lower case; with a leading dot, it matches all subdomains
	prefix  netip.Prefix
	port    uint16
	isRange bool // prefix is set, and not host
}

// New returns a Guard that allows the given hosts, addresses and ranges, each with or without a port: nn1, .corp.example, 10.0.0.7:9000, 10.1.0.0/16,
// [fd00::1]:80. If lookup is nil, the system's resolver is used.
func New(allow []string, lookup Lookup) (*Guard, error) {
	if lookup == nil {
		lookup = net.DefaultResolver.LookupNetIP
	}
	g := &Guard{lookup: lookup}
	for _, text := range allow {
		r, err := parseRule(text)
		if err != nil {
			return nil, err
		}
		g.allowed = append(g.allowed, r)
	}
	return g, nil
}

func parseRule(text string) (r rule, err error) {
	text = strings.TrimSpace(text)
	bad := func() (rule, error) {
		return r, diag.Errorf(diag.Config, "%q is not a host, address or range", text).WithHint("write a host such as nn1.example.org, 10.0.0.7:9000 or 10.1.0.0/16")
	}
	if r.prefix, err = netip.ParsePrefix(text); err == nil {
		r.isRange = true
		return r, nil
	}
	host := text
	if h, port, err := net.SplitHostPort(text); err == nil {
		n, err := strconv.ParseUint(port, 10, 16)
		if err != nil || n == 0 {
			return bad()
		}
		host, r.port = h, uint16(n)
	}
	host = strings.Trim(host, "[]")
	if at, err := netip.ParseAddr(host); err == nil {
		at = at.Unmap().WithZone("")
		r.prefix, r.isRange = netip.PrefixFrom(at, at.BitLen()), true
		return r, nil
	}
	if r.host = normalizeHost(host); r.host == "" || strings.ContainsAny(r.host, "/:@ *") {
		return bad()
	}
	return r, nil
}

// normalizeHost returns host in lower case and without a final dot.
func normalizeHost(host string) string { return strings.ToLower(strings.TrimSuffix(host, ".")) }

func (r rule) matches(host string, at netip.AddrPort) bool {
	switch {
	case r.port != 0 && r.port != at.Port():
		return false
	case r.isRange:
		return r.prefix.Contains(at.Addr().Unmap().WithZone(""))
	case r.host[0] == '.':
		return strings.HasSuffix(normalizeHost(host), r.host)
	}
	return normalizeHost(host) == r.host
}

// Judge returns a DENIED error if a connection to host is not allowed. The argument at is the IP address and port that host resolves to.
func (g *Guard) Judge(host string, at netip.AddrPort) error {
	if g == nil || slices.ContainsFunc(g.allowed, func(r rule) bool { return r.matches(host, at) }) {
		return nil
	}
	what := kind(at.Addr())
	if what == "" {
		return nil
	}
	return diag.Errorf(diag.Denied, "%s resolves to %s address, which users of this server may not connect to", host, what).
		WithHint("a server administrator can allow it with --allow-endpoint %s", host)
}

// ranges are the non-public addresses that the methods of netip.Addr do not recognize.
var ranges = []struct {
	prefix netip.Prefix
	what   string
}{
	{netip.MustParsePrefix("0.0.0.0/8"), "the machine's own"},
	{netip.MustParsePrefix("100.64.0.0/10"), "a private"}, // carrier-grade NAT, and the services of some clouds
	{netip.MustParsePrefix("192.0.0.0/24"), "a reserved"},
	{netip.MustParsePrefix("198.18.0.0/15"), "a private"}, // for benchmarks
	{netip.MustParsePrefix("240.0.0.0/4"), "a reserved"},
	{netip.MustParsePrefix("fec0::/10"), "a private"},
	{netip.MustParsePrefix("100::/64"), "a reserved"},
	{netip.MustParsePrefix("64:ff9b:1::/48"), "a private"},
}

// carriers are the IPv6 ranges whose addresses embed an IPv4 address. The field at is the byte offset of the embedded address.
var carriers = []struct {
	prefix netip.Prefix
	at     int
}{
	{netip.MustParsePrefix("::/96"), 12},
	{netip.MustParsePrefix("::ffff:0:0:0/96"), 12},
	{netip.MustParsePrefix("64:ff9b::/96"), 12},
	{netip.MustParsePrefix("2002::/16"), 2},
}

// kind describes the kind of a non-public address, for messages. It returns "" for a public address.
func kind(a netip.Addr) string {
	a = a.Unmap().WithZone("")
	switch {
	case !a.IsValid():
		return "no"
	case a.IsLoopback(), a.IsUnspecified():
		return "the machine's own"
	case a.IsLinkLocalUnicast(), a.IsLinkLocalMulticast(), a.IsInterfaceLocalMulticast():
		return "a link-local"
	case a.IsPrivate():
		return "a private"
	case a.IsMulticast():
		return "a multicast"
	}
	for _, r := range ranges {
		if r.prefix.Contains(a) {
			return r.what
		}
	}
	for _, c := range carriers {
		if c.prefix.Contains(a) {
			b := a.As16()
			return kind(netip.AddrFrom4([4]byte(b[c.at : c.at+4])))
		}
	}
	return ""
}

// Dial returns a dial function that enforces the guard's rules. The function resolves the host itself, and calls next for each allowed IP address until
// a connection succeeds. next never receives a host name.
func (g *Guard) Dial(next Dial) Dial {
	if g == nil {
		return next
	}
	return func(ctx context.Context, network, address string) (net.Conn, error) {
		host, found, err := g.resolve(ctx, network, address)
		if err != nil {
			return nil, err
		}
		var refused error
		var failed []error
		for _, at := range found {
			if err := g.Judge(host, at); err != nil {
				refused = err
				continue
			}
			conn, err := next(ctx, network, at.String())
			if err == nil {
				return conn, nil
			}
			failed = append(failed, err)
		}
		if failed == nil {
			return nil, refused
		}
		return nil, errors.Join(failed...)
	}
}

// resolve returns the host of an address and the IP addresses that it resolves to.
func (g *Guard) resolve(ctx context.Context, network, address string) (string, []netip.AddrPort, error) {
	host, service, err := net.SplitHostPort(address)
	if err != nil {
		return "", nil, diag.Errorf(diag.BadValue, "%q is not an address: %w", address, err)
	}
	port, err := strconv.ParseUint(service, 10, 16)
	if err != nil {
		return "", nil, diag.Errorf(diag.BadValue, "the address %q has no port number", address)
	}
	if at, err := netip.ParseAddr(host); err == nil {
		return host, []netip.AddrPort{netip.AddrPortFrom(at, uint16(port))}, nil
	}
	if numeric(host) {
		return "", nil, diag.Errorf(diag.Denied, "%q is not a valid host", host).WithHint("write an address as 192.0.2.1 or [2001:db8::1]")
	}
	if name := normalizeHost(host); name == "localhost" || strings.HasSuffix(name, ".localhost") { // these are not looked up in DNS
		return host, []netip.AddrPort{
			netip.AddrPortFrom(netip.AddrFrom4([4]byte{127, 0, 0, 1}), uint16(port)), netip.AddrPortFrom(netip.IPv6Loopback(), uint16(port)),
		}, nil
	}
	family := "ip"
	if strings.HasSuffix(network, "4") || strings.HasSuffix(network, "6") {
		family += network[len(network)-1:]
	}
	found, err := g.lookup(ctx, family, host)
	if err != nil {
		return "", nil, err
	}
	if len(found) == 0 {
		return "", nil, diag.Errorf(diag.Unavailable, "%s does not resolve to any address", host)
	}
	out := make([]netip.AddrPort, len(found))
	for i, at := range found {
		out[i] = netip.AddrPortFrom(at, uint16(port))
	}
	return host, out, nil
}

// numeric reports whether the last part of a host is a number. Some systems accept 0x7f.1 and 2130706433 as addresses.
func numeric(host string) bool {
	host = normalizeHost(host)
	last := host[strings.LastIndexByte(host, '.')+1:]
	_, err := strconv.ParseUint(last, 0, 64)
	return err == nil || last != "" && strings.Trim(last, "0123456789") == "" || strings.HasPrefix(last, "0x")
}

// Check refuses a URL whose host is localhost or a literal address that is not allowed. It makes no DNS lookup, because names are checked when they
// are dialled.
func (g *Guard) Check(u *url.URL) error {
	if g == nil {
		return nil
	}
	noLookup := func(context.Context, string, string) ([]netip.Addr, error) { return nil, errors.New("not asked") }
	host, found, err := (&Guard{lookup: noLookup}).resolve(context.Background(), "tcp", hostPort(u))
	if found == nil && diag.KindOf(err) != diag.Denied {
		return nil
	}
	for _, at := range found {
		if err = g.Judge(host, at); err == nil {
			return nil
		}
	}
	return err
}

// hostPort returns the host and port of an HTTP or proxy URL.
func hostPort(u *url.URL) string {
	port := u.Port()
	if port == "" {
		port = map[string]string{"http": "80", "https": "443", "socks5": "1080"}[u.Scheme]
	}
	return net.JoinHostPort(u.Hostname(), port)
}

// IsLoopback reports whether a URL names this machine itself: localhost or a loopback address.
func IsLoopback(u *url.URL) bool {
	ip := net.ParseIP(u.Hostname())
	return ip != nil && ip.IsLoopback() || u.Hostname() == "localhost"
}

// judgeAll refuses a URL if its host resolves to any address that is not allowed. It accepts a host that cannot be resolved.
func (g *Guard) judgeAll(ctx context.Context, u *url.URL) error {
	host, found, err := g.resolve(ctx, "tcp", hostPort(u))
	if diag.KindOf(err) == diag.Denied {
		return err
	}
	for _, at := range found {
		if err := g.Judge(host, at); err != nil {
			return err
		}
	}
	return nil
}

// Proxy is like http.ProxyFromEnvironment, but for requests made on behalf of users. A proxy can reach the same hosts as this machine, so the target
// host is checked before the request goes to the proxy. A host that only the proxy can resolve is not checked.
func (g *Guard) Proxy(r *http.Request) (*url.URL, error) {
	proxy, err := http.ProxyFromEnvironment(r)
	if proxy == nil || err != nil || g == nil {
		return proxy, err
	}
	return proxy, g.judgeAll(r.Context(), r.URL)
}

// Proxies returns the proxies that the environment names, in the form that New accepts.
func Proxies() []string {
	var out []string
	for _, name := range []string{"HTTP_PROXY", "http_proxy", "HTTPS_PROXY", "https_proxy"} {
		text := os.Getenv(name)
		if text != "" && !strings.Contains(text, "://") {
			text = "http://" + text
		}
		if u, err := url.Parse(text); err == nil && u.Hostname() != "" {
			out = append(out, hostPort(u))
		}
	}
	return out
}

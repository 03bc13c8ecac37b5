package funcs

import (
	"strings"

	"github.com/apache/arrow/go/v15/arrow"

	"github.com/winnowdb/winnow/exec/text/javaregex"
	"github.com/winnowdb/winnow/exec/values/datatype"
)

// urls are the functions for parts of URLs.
var urls = []Scalar{
	{Name: "parse_url", Doc: "parse_url(url, part[, key]): HOST, PATH, QUERY, REF, PROTOCOL, AUTHORITY, FILE or USERINFO of a URL, or the value of a key of its query; parse_url('http://h.com/p?k=v', 'QUERY', 'k') is 'v'", Bind: bindParseURL,
		Traits: Traits{NeverFails: always}},
	strict("url_decode", "url_decode(s): decodes %xx and + in s, or returns NULL if a % is not followed by two hexadecimal digits; url_decode('a%20b+c') is 'a b c'", datatype.String,
		tryText(datatype.String, appendURLDecoded), anyText),
	strict("url_encode", "url_encode(s): encodes s for use as a value in a URL query string; url_encode('a b&c') is 'a+b%26c'", datatype.String, mapText(datatype.String, appendURLEncoded), anyText),
	strict("url_extract_host", "url_extract_host(url): the host; url_extract_host('s3://bucket/key') is 'bucket'", datatype.String, urlKernel(func(u *url) (string, bool) { return u.host, u.host != "" }), anyText).
		with(Traits{NeverFails: always}),
	strict("url_extract_path", "url_extract_path(url): the path; url_extract_path('http://h.com/p?k=v') is '/p'", datatype.String, urlKernel(func(u *url) (string, bool) { return u.path, true }), anyText).
		with(Traits{NeverFails: always}),
	strict("url_extract_query", "url_extract_query(url): the query without ?; url_extract_query('http://h.com/p?k=v') is 'k=v'", datatype.String, urlKernel(func(u *url) (string, bool) { return u.query, u.hasQuery }), anyText),
	strict("url_extract_fragment", "url_extract_fragment(url): the fragment, which follows #; url_extract_fragment('http://h.com/#top') is 'top'", datatype.String, urlKernel(func(u *url) (string, bool) { return u.ref, u.hasRef }), anyText),
	strict("url_extract_protocol", "url_extract_protocol(url): the protocol; url_extract_protocol('s3://bucket/key') is 's3'", datatype.String, urlKernel(func(u *url) (string, bool) { return strings.ToLower(u.protocol), u.protocol != "" }), anyText),
	strict("url_extract_port", "url_extract_port(url): the port as written, else NULL; url_extract_port('http://h.com:8080/') is 8080", datatype.BigInt, urlPort(parseReference), anyText),
	strict("url_extract_parameter", "url_extract_parameter(url, key): the decoded value of a key of the query; url_extract_parameter('/find?q=a%20b', 'q') is 'a b'", datatype.String, urlParameter(parseReference), anyText, anyText),
}

// url holds the parts of a URL, split as java.net.URL does: nothing is decoded, and the first # and the first ? are the separators.
type url struct {
	protocol, authority, user, host, port string
	path, query, ref                      string
	hasAuthority, hasUser                 bool
	hasQuery, hasRef                      bool
}

// parseURL splits s. It fails if there is no protocol or if the port is not a number.
func parseURL(s string) (u url, ok bool) {
	if s != "" && (s[0] <= ' ' || s[len(s)-1] <= ' ') {
		s = strings.TrimFunc(s, func(r rune) bool { return r <= ' ' })
	}
	if len(s) > 4 && s[3] == ':' && strings.EqualFold(s[:4], "url:") {
		s = s[4:]
	}
	colon := protocolLength(s)
	if colon == 0 || colon == len(s) || s[colon] != ':' {
		return u, false
	}
	return splitURL(s[:colon], s[colon+1:])
}

// parseReference splits a URL that may lack its protocol and host, such as the target of an HTTP request. A URL without a protocol must not contain
// spaces.
func parseReference(s string) (url, bool) {
	s = strings.TrimFunc(s, func(r rune) bool { return r <= ' ' })
	if colon := protocolLength(s); colon > 0 && colon < len(s) && s[colon] == ':' {
		return parseURL(s)
	}
	if s == "" || strings.IndexByte(s, ' ') >= 0 {
		return url{}, false
	}
	return splitURL("", s)
}

// splitURL splits the part of a URL that follows the protocol.
func splitURL(protocol, s string) (u url, ok bool) {
	u.protocol = protocol
	s, u.ref, u.hasRef = strings.Cut(s, "#")
	s, u.query, u.hasQuery = strings.Cut(s, "?")
	if u.path, u.hasAuthority = strings.CutPrefix(s, "//"); !u.hasAuthority {
		u.path = s
		return u, true
	}
	u.authority = u.path
	u.path = ""
	if slash := strings.IndexByte(u.authority, '/'); slash >= 0 {
		u.authority, u.path = u.authority[:slash], u.authority[slash:]
	}
	host := u.authority
	if at := strings.IndexByte(host, '@'); at >= 0 {
		if strings.IndexByte(host[at+1:], '@') >= 0 { // Java: no host at all
			return u, true
		}
		u.user, host, u.hasUser = host[:at], host[at+1:], true
	}
	u.host = host
	after := ""
	if strings.HasPrefix(host, "[") {
		end := strings.IndexByte(host, ']') + 1
		if end == 0 {
			return u, false
		}
		u.host, after = host[:end], host[end:]
		if after != "" && after[0] != ':' {
			return u, false
		}
	} else if colon := strings.IndexByte(host, ':'); colon >= 0 {
		u.host, after = host[:colon], host[colon:]
	}
	if after != "" {
		u.port = after[1:]
	}
	for i := range len(u.port) {
		if u.port[i] < '0' || u.port[i] > '9' {
			return u, false
		}
	}
	return u, len(u.port) < 10
}

// protocolLength returns the length of the longest prefix of s that is a syntactically valid protocol name.
func protocolLength(s string) int {
	for i := range len(s) {
		c := s[i]
		letter := 'a' <= c|0x20 && c|0x20 <= 'z'
		if !letter && (i == 0 || (c < '0' || c > '9') && c != '+' && c != '-' && c != '.') {
			return i
		}
	}
	return len(s)
}

// javaKnows reports whether java.net.URL knows the protocol. The result of parse_url is NULL for other protocols.
func (u *url) javaKnows() bool {
	for _, p := range []string{"http", "https", "ftp", "file", "mailto", "jar"} {
		if len(u.protocol) == len(p) && strings.EqualFold(u.protocol, p) {
			return true
		}
	}
	return false
}

// part returns the named component of u. The names are those of parse_url, such as HOST or PATH.
func (u *url) part(name string) (string, bool) {
	switch name {
	case "HOST":
		return u.host, true
	case "PATH":
		return u.path, true
	case "QUERY":
		return u.query, u.hasQuery
	case "REF":
		return u.ref, u.hasRef
	case "PROTOCOL":
		return strings.ToLower(u.protocol), true
	case "AUTHORITY":
		return u.authority, u.hasAuthority
	case "FILE":
		if u.hasQuery {
			return u.path + "?" + u.query, true
		}
		return u.path, true
	case "USERINFO":
		return u.user, u.hasUser
	}
	return "", false
}

// parameter returns the value of the first key=value pair with the given key in the query string. If bare is true, the
// key without "=" counts as a pair with an empty value.
func (u *url) parameter(key string, bare bool) (_ string, found bool) {
	for rest, more := u.query, u.hasQuery; more; {
		var pair string
		pair, rest, more = strings.Cut(rest, "&")
		if k, v, ok := strings.Cut(pair, "="); k == key && (ok || bare) {
			return v, true
		}
	}
	return "", false
}

// urlParser caches the last parsed URL and the last query key, because parse_url is often called several times for the same URL.
type urlParser struct {
	last string
	u    url
	ok   bool

	key   string
	keyRE *javaregex.Searcher // nil: the key is plain text
	err   error               // of the first search that failed
}

func (p *urlParser) parse(s string) (*url, bool) {
	if s != p.last || p.last == "" {
		p.u, p.ok = parseURL(s)
		p.last = s
	}
	return &p.u, p.ok
}

func bindParseURL(args []Arg) (Bound, error) {
	casts, err := takes("parse_url", args, []param{anyText, anyText, anyText.optional()})
	return Bound{Casts: casts, Type: datatype.String, Kernel: func(c *Ctx, args []Vec, n int) (arrow.Array, error) {
		s, part := stringsOf(args[0]), stringsOf(args[1])
		var p urlParser
		return tryTextRows(c, datatype.String, args, n, func(dst []byte, i int) ([]byte, bool, error) {
			key, keyed := "", len(args) > 2
			if keyed {
				key = stringsOf(args[2]).at(i)
			}
			v, ok := p.get(s.at(i), part.at(i), key, keyed)
			return append(dst, v...), ok, p.err
		})
	}}, err
}

// get computes parse_url for one row.
func (p *urlParser) get(s, part, key string, keyed bool) (string, bool) {
	u, ok := p.parse(s)
	if !ok || !u.javaKnows() || keyed && part != "QUERY" {
		return "", false
	}
	if keyed {
		return p.parameter(u, key)
	}
	return u.part(part)
}

// parameter returns the value of key in the query string of u. As in Hive, the key is treated as part of the regular expression (&|^)key=([^&]*).
func (p *urlParser) parameter(u *url, key string) (string, bool) {
	if key != p.key {
		p.key, p.keyRE = key, nil
		if !strings.ContainsAny(key, `.*+?|^$\()[]{}`) {
			return u.parameter(key, false)
		}
		if re, err := javaregex.Compile("(?:&|^)(?:"+key+")=([^&]*)", 0); err == nil {
			p.keyRE = re.Searcher()
		}
	}
	if p.keyRE == nil || p.err != nil {
		return u.parameter(key, false)
	}
	m, err := p.keyRE.Find(u.query)
	if m == nil {
		p.err = err
		return "", false
	}
	last := 2 * p.keyRE.NumGroups()
	return u.query[m[last]:m[last+1]], true
}

// urlKernel returns a kernel that extracts a part of a URL without decoding it.
func urlKernel(part func(u *url) (string, bool)) Kernel {
	return urlRows(parseReference, func(dst []byte, u *url) ([]byte, bool) {
		v, ok := part(u)
		return append(dst, v...), ok
	})
}

// urlRows returns a kernel that splits each URL with parse and calls write to append the result string.
func urlRows(parse func(string) (url, bool), write func(dst []byte, u *url) ([]byte, bool)) Kernel {
	return func(c *Ctx, args []Vec, n int) (arrow.Array, error) {
		s := stringsOf(args[0])
		var u url
		return textRows(c, datatype.String, args, n, func(dst []byte, i int) (_ []byte, ok bool) {
			if u, ok = parse(s.at(i)); !ok {
				return dst, false
			}
			return write(dst, &u)
		})
	}
}

// urlPort returns the kernel of url_extract_port. The kernel uses parse to split each URL.
func urlPort(parse func(string) (url, bool)) Kernel {
	return func(c *Ctx, args []Vec, n int) (arrow.Array, error) {
		s := stringsOf(args[0])
		o := newFixed[int64](c, datatype.BigInt, n, args...)
		for i := range o.vals {
			if o.null(i) {
				continue
			}
			u, ok := parse(s.at(i))
			if o.vals[i], _ = datatype.ParseInt([]byte(u.port), false); !ok || u.port == "" {
				o.setNull(i)
			}
		}
		return o.finish(), nil
	}
}

// urlParameter returns the kernel of url_extract_parameter. The kernel uses parse to split each URL.
func urlParameter(parse func(string) (url, bool)) Kernel {
	return func(c *Ctx, args []Vec, n int) (arrow.Array, error) {
		s, key := stringsOf(args[0]), stringsOf(args[1])
		return textRows(c, datatype.String, args, n, func(dst []byte, i int) ([]byte, bool) {
			if strings.IndexByte(s.at(i), '?') < 0 {
				return dst, false
			}
			u, ok := parse(s.at(i))
			if !ok {
				return dst, false
			}
			v, ok := u.parameter(key.at(i), true)
			if !ok {
				return dst, false
			}
			out, ok := appendPercentDecoded(dst, v, ' ')
			if !ok { // not percent-coded after all
				return append(dst, v...), true
			}
			return out, true
		})
	}
}

func appendURLDecoded(dst, v []byte) ([]byte, bool) { return appendPercentDecoded(dst, v, ' ') }

// appendPercentDecoded appends v with each %xx escape decoded. The last parameter is the byte that replaces each '+'. It returns false if an escape is
// malformed.
func appendPercentDecoded[T string | []byte](dst []byte, v T, plus byte) ([]byte, bool) {
	from := 0
	for i := 0; i < len(v); i++ {
		switch c := v[i]; {
		case c == '+':
			dst, from = append(append(dst, v[from:i]...), plus), i+1
		case c != '%':
		case i+2 < len(v) && digitOf(v[i+1]) < 16 && digitOf(v[i+2]) < 16:
			dst = append(append(dst, v[from:i]...), digitOf(v[i+1])<<4|digitOf(v[i+2]))
			i += 2
			from = i + 1
		default:
			return append(dst, v[from:i]...), false
		}
	}
	return append(dst, v[from:]...), true
}

func appendURLEncoded(dst, v []byte) []byte {
	const hex = "0123456789ABCDEF"
	for _, c := range v {
		switch {
		case 'a' <= c|0x20 && c|0x20 <= 'z', '0' <= c && c <= '9', strings.IndexByte("-_.*", c) >= 0:
			dst = append(dst, c)
		case c == ' ':
			dst = append(dst, '+')
		default:
			dst = append(dst, '%', hex[c>>4], hex[c&15])
		}
	}
	return dst
}

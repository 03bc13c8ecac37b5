package web

import (
	"net"
	"net/http"
	"net/url"
	"os"
	"slices"
	"strings"
)

// Guard refuses cross-site requests. It is needed because any site that is open in a browser can send requests to the browser's own machine and network.
// Such a request has a foreign Origin header or, after DNS rebinding, a foreign Host header. The accepted hosts are IP addresses, localhost, the
// machine's name and the given names.
func Guard(names []string, next http.Handler) http.Handler {
	if host, err := os.Hostname(); err == nil {
		names = append(slices.Clone(names), host)
	}
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		h := w.Header()
		h.Set("X-Content-Type-Options", "nosniff")
		h.Set("Referrer-Policy", "no-referrer")
		h.Set("Cross-Origin-Resource-Policy", "same-origin")
		h.Set("X-Frame-Options", "DENY")
		if !knownHost(r.Host, names) {
			http.Error(w, "the request is refused: this server does not accept the host name "+r.Host+"; allow it with --http-name", http.StatusForbidden)
			return
		}
		if !sameOrigin(r, names) {
			http.Error(w, "a cross-site request is refused; allow the host name of a proxy with --http-name", http.StatusForbidden)
			return
		}
		next.ServeHTTP(w, r)
	})
}

// GuardPrograms is like Guard, but for routes that non-browser clients also use. It checks only requests from browsers, because other clients may reach
// the server under any host name and send no Origin header.
func GuardPrograms(names []string, next http.Handler) http.Handler {
	guarded := Guard(names, next)
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if r.Header.Get("Origin") != "" || r.Header.Get("Sec-Fetch-Site") != "" || strings.HasPrefix(r.UserAgent(), "Mozilla/") {
			guarded.ServeHTTP(w, r)
			return
		}
		next.ServeHTTP(w, r)
	})
}

// knownHost reports whether the host in hostport is an IP address, localhost or one of the given names.
func knownHost(hostport string, names []string) bool {
	host := hostport
	if h, _, err := net.SplitHostPort(hostport); err == nil {
		host = h
	}
	host = strings.TrimSuffix(strings.Trim(host, "[]"), ".")
	return net.ParseIP(host) != nil || strings.EqualFold(host, "localhost") ||
		slices.ContainsFunc(names, func(n string) bool { return strings.EqualFold(n, host) })
}

// sameOrigin reports whether r comes from this server's web UI, or from a non-browser client, which sends no Origin header. Behind a proxy the host
// differs from the origin, so the proxy's name must be among the given names.
func sameOrigin(r *http.Request, names []string) bool {
	switch r.Header.Get("Sec-Fetch-Site") {
	case "same-origin":
		return true
	case "cross-site", "same-site":
		// A link from another site opens the web UI, and has no other effect.
		return r.Method == http.MethodGet && r.URL.Path == "/" && r.Header.Get("Sec-Fetch-Mode") == "navigate"
	}
	text := r.Header.Get("Origin")
	if text == "" {
		return true
	}
	origin, err := url.Parse(text)
	return err == nil && origin.Host != "" && (strings.EqualFold(origin.Host, r.Host) ||
		slices.ContainsFunc(names, func(n string) bool { return strings.EqualFold(n, origin.Hostname()) }))
}

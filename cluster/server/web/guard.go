package web

import (
	"net"
	"net/http"
	"net/url"
	"os"
	"slices"
	"strings"
)

// Guard refuses requests that another site's page has sent: every site that is open in a browser reaches the browser's own machine and
// network. Such a request names a foreign origin, or, where the site's name has been pointed to this server, a foreign host. Known are
// plain addresses, localhost, the machine's name, and names.
func Guard(names []string, next http.Handler) http.Handler {
	if own, err := os.Hostname(); err == nil {
		names = append(slices.Clone(names), own)
	}
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		h := w.Header()
		h.Set("X-Content-Type-Options", "nosniff")
		h.Set("Referrer-Policy", "no-referrer")
		h.Set("Cross-Origin-Resource-Policy", "same-origin")
		h.Set("X-Frame-Options", "DENY")
		if !known(r.Host, names) {
			http.Error(w, "this server does not go by the name "+r.Host+"; --http-name adds one", http.StatusForbidden)
			return
		}
		if !own(r, names) {
			http.Error(w, "a page of another site may not ask this server; --http-name adds the name of a proxy", http.StatusForbidden)
			return
		}
		next.ServeHTTP(w, r)
	})
}

// GuardPrograms is Guard for what programs ask too: they know the server by any name and tell no origin. Only browsers are looked at.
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

// known reports whether hostport is an address or one of names.
func known(hostport string, names []string) bool {
	host := hostport
	if h, _, err := net.SplitHostPort(hostport); err == nil {
		host = h
	}
	host = strings.TrimSuffix(strings.Trim(host, "[]"), ".")
	return net.ParseIP(host) != nil || strings.EqualFold(host, "localhost") ||
		slices.ContainsFunc(names, func(n string) bool { return strings.EqualFold(n, host) })
}

// own reports whether a page of this server has sent r, or no page: programs name no origin. A proxy changes the host, which then is
// not the origin's; its name is one of names.
func own(r *http.Request, names []string) bool {
	switch r.Header.Get("Sec-Fetch-Site") {
	case "same-origin":
		return true
	case "cross-site", "same-site":
		// A link from another site opens the page, and has no other effect.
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

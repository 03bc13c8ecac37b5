package kerberos

import (
	"cmp"
	"errors"
	"strings"

	"github.com/winnowdb/winnow/proto/diag"
)

var (
	errSilent         = errors.New("no KDC responded within " + exchangeTime.String())
	errUnknownService = errors.New("the KDC does not know it")
)

// isUnknownService reports whether err, which was returned by explain, means that the KDC does not know the service.
func isUnknownService(err error) bool { return errors.Is(err, errUnknownService) }

// explain turns an error of the Kerberos library, which has only a message, into a user-facing error. service is the service for which a ticket was
// requested, or "" for the user's login. kdcs are the KDCs that the configuration names for the realm.
func explain(err error, user, service string, kdcs []string) error {
	_, realm, _ := strings.Cut(user, "@")
	text := err.Error()
	is := func(parts ...string) bool {
		for _, p := range parts {
			if strings.Contains(text, p) {
				return true
			}
		}
		return false
	}
	const again = "regenerate the keytab with ktadd or ktpass"
	switch {
	case is("KDC_ERR_C_PRINCIPAL_UNKNOWN"):
		return diag.Errorf(diag.Auth, "Kerberos: the KDC does not know %s", user).WithHint("klist shows the current principal, and klist -k the principals in a keytab")
	case is("KDC_ERR_S_PRINCIPAL_UNKNOWN"):
		return diag.Errorf(diag.Auth, "Kerberos: there is no service %s: %w", service, errUnknownService).
			WithHint("the service name is built from the principal in the Hadoop configuration and the host in the location or address: use the fully qualified host name")
	case is("KRB_AP_ERR_SKEW", "clock skew"):
		return diag.Errorf(diag.Auth, "Kerberos: the clocks of this machine and of the KDC differ by more than the realm %s allows", realm).
			WithHint("correct this machine's clock, for example with NTP")
	case is("KDC_ERR_PREAUTH_FAILED", "KRB_AP_ERR_BAD_INTEGRITY", "matching key not found", "integrity"):
		return diag.Errorf(diag.Auth, "Kerberos: the keys for %s in the keytab do not match those of the KDC", user).WithHint(again)
	case is("KDC_ERR_ETYPE_NOSUPP"):
		return diag.Errorf(diag.Auth, "Kerberos: the KDC and this client have no encryption type in common: %s", last(text)).WithHint(again)
	case is("KRB_AP_ERR_TKT_EXPIRED"):
		return diag.Errorf(diag.Auth, "Kerberos: the ticket of %s has expired", user).WithHint("run kinit")
	case is("KDC_ERR_CLIENT_REVOKED", "KDC_ERR_NAME_EXP", "KDC_ERR_KEY_EXPIRED"):
		return diag.Errorf(diag.Auth, "Kerberos: the KDC refuses to authenticate %s: %s", user, last(text)).WithHint("ask the administrator of the realm")
	case is("no KDCs defined", "no KDC SRV records", "lookup _kerberos"):
		return diag.Errorf(diag.Config, "Kerberos: cannot find the KDC of the realm %s", realm).WithHint("add it to krb5.conf, under [realms]")
	case errors.Is(err, errSilent), is("communicat", "error sending", "Networking_Error"):
		return diag.Errorf(diag.Unavailable, "Kerberos: no KDC of the realm %s responds: %s", realm, cmp.Or(strings.Join(kdcs, ", "), last(text))).
			WithHint("check their addresses in krb5.conf, under [realms]")
	}
	return diag.Errorf(diag.Auth, "Kerberos: %s: %s", user, last(text))
}

// last returns the innermost cause in an error message of the Kerberos library. Such a message lists its causes from outermost to innermost.
func last(text string) string {
	if i := strings.LastIndex(text, " < "); i >= 0 {
		text = text[i+3:]
	}
	return text
}

package server

import (
	"cmp"
	"fmt"
	"maps"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"github.com/winnowdb/winnow/cluster/node/reload"
	"github.com/winnowdb/winnow/cluster/server/auth"
)

// expiryNotice is how long before its expiry a certificate gets a warning.
const expiryNotice = 30 * 24 * time.Hour

// The flags that name files of certificates.
const (
	certFlag     = "tls-cert"
	clientCAFlag = "tls-client-ca"
	ldapCAFlag   = "ldap-ca"
)

// certificateFiles has the certificates of a node by their flags. A flag that is not set has no entry.
type certificateFiles map[string]*reload.File[auth.Certificates]

func (s Security) openCertificates() (files certificateFiles, err error) {
	files = certificateFiles{}
	if s.TLSCert != "" {
		key := cmp.Or(s.TLSKey, strings.TrimSuffix(s.TLSCert, filepath.Ext(s.TLSCert))+".key")
		files[certFlag], err = auth.OpenKeyPair(s.TLSCert, key)
	}
	if err == nil && s.TLSClientCA != "" {
		files[clientCAFlag], err = auth.OpenAuthorities("--"+clientCAFlag, s.TLSClientCA)
	}
	if err == nil && s.LDAP.CA != "" && len(s.LDAP.Servers) > 0 {
		files[ldapCAFlag], err = auth.OpenAuthorities("--"+ldapCAFlag, s.LDAP.CA)
	}
	return files, err
}

func (files certificateFiles) expiries() map[string]time.Time {
	ends := map[string]time.Time{}
	for flag, file := range files {
		ends[flag] = file.Current().Expiry()
	}
	return ends
}

// warnings describes the certificates that have expired or soon will, and the node's own if it is not valid yet.
func (files certificateFiles) warnings() (texts []string) {
	if own := files[certFlag]; own != nil {
		if start := own.Current().Start(); time.Now().Before(start) {
			texts = append(texts, fmt.Sprintf("a certificate of --%s is not valid before %s UTC, so clients refuse it: "+
				"check the clock", certFlag, start.UTC().Format(time.DateTime)))
		}
	}
	for _, flag := range slices.Sorted(maps.Keys(files)) {
		if end := files[flag].Current().Expiry(); time.Until(end) < expiryNotice {
			texts = append(texts, describeExpiry(flag, end))
		}
	}
	return texts
}

func describeExpiry(flag string, end time.Time) string {
	verb := "expires"
	if time.Now().After(end) {
		verb = "expired"
	}
	return fmt.Sprintf("a certificate of --%s %s on %s UTC: renew it", flag, verb, end.UTC().Format(time.DateTime))
}

// startTLS loads the certificates of the node, and keeps them current.
func (n *Node) startTLS() (err error) {
	if n.certificates, err = n.cfg.Security.openCertificates(); err != nil {
		return err
	}
	for flag, file := range n.certificates {
		n.reloads.Add(flag, file)
	}
	for _, text := range n.certificates.warnings() {
		n.log.Warn(text)
	}
	if own := n.certificates[certFlag]; own != nil {
		n.tls = auth.ServerTLS(own, n.certificates[clientCAFlag])
	}
	return nil
}

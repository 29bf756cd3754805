package auth

import (
	"bytes"
	"crypto/tls"
	"crypto/x509"
	"errors"
	"fmt"
	"slices"
	"strings"
)

// Settings looks up a config such as ssl.keystore.location. It returns false if the config is
// not set and has no default.
type Settings func(key string) (string, bool)

// TLS holds the TLS settings of a listener or a client, as configured by the ssl.* configs. It
// is immutable.
type TLS struct {
	own        *tls.Certificate // nil if there is no key store
	trusted    []*x509.Certificate
	roots      *x509.CertPool // nil selects the operating system's roots
	min, max   uint16
	suites     []uint16
	clientAuth tls.ClientAuthType
	checkHost  bool
	suites13   []uint16 // the suites of TLS 1.3 in ssl.cipher.suites
	warnings   []string
}

// Warnings returns a message for each protocol, cipher suite or trusted certificate that was skipped.
func (t *TLS) Warnings() []string { return t.warnings }

func (t *TLS) warn(format string, args ...any) {
	t.warnings = append(t.warnings, fmt.Sprintf(format, args...))
}

// LoadTLS reads the settings and the stores they refer to. An error names the invalid config.
//
// read may decode a PEM file with package textfile. That leaves JKS and PKCS12 intact, because neither starts with a byte order mark.
func LoadTLS(get Settings, read func(path string) ([]byte, error)) (*TLS, error) {
	value := func(key string) string { v, _ := get(key); return v }
	settings := &TLS{checkHost: true}
	for _, load := range []func() error{
		func() error { return settings.loadKeyStore(value, read) },
		func() error { return settings.loadTrustStore(value, read) },
		func() error { return settings.loadVersions(value) },
		func() error { return settings.loadSuites(value("ssl.cipher.suites")) },
	} {
		if err := load(); err != nil {
			return nil, err
		}
	}

	switch auth := value("ssl.client.auth"); auth {
	case "required":
		settings.clientAuth = tls.RequireAndVerifyClientCert
	case "requested":
		settings.clientAuth = tls.VerifyClientCertIfGiven
	}

	switch algorithm, set := get("ssl.endpoint.identification.algorithm"); {
	case set && algorithm == "":
		settings.checkHost = false
	case set && !strings.EqualFold(algorithm, "https"):
		return nil, fmt.Errorf("Invalid value %s for configuration ssl.endpoint.identification.algorithm: expected https, or an empty "+
			"value to disable host name verification", algorithm)
	}
	return settings, nil
}

// loadStore returns the content of ssl.keystore.* or ssl.truststore.*, or nil. PEM texts in the
// configuration can replace the file; inline lists their keys. The second result names the file or the key, for messages.
func loadStore(kind string, value func(string) string, read func(string) ([]byte, error), inline ...string) ([]byte, string, error) {
	format, path := strings.ToUpper(value(kind+".type")), value(kind+".location")
	if !slices.Contains([]string{"", "JKS", "PKCS12", "PEM"}, format) {
		return nil, "", fmt.Errorf("Invalid value %s for configuration %s.type: expected JKS, PKCS12 or PEM", format, kind)
	}

	var text []byte
	for _, key := range inline {
		if v := value(key); v != "" {
			text = append(append(text, '\n'), v...) // the leading newline prevents detection as a binary store
		}
	}

	switch {
	case text != nil && path != "":
		return nil, "", fmt.Errorf("Only one of %s and %s.location may be set", inline[0], kind)
	case text != nil:
		return text, inline[0], nil
	case path == "":
		return nil, "", nil
	}

	b, err := read(path)
	if err != nil {
		return nil, "", fmt.Errorf("Failed to load %s.location: %w", kind, err)
	}
	return b, path, nil
}

func (t *TLS) loadKeyStore(value func(string) string, read func(string) ([]byte, error)) error {
	const kind = "ssl.keystore"
	content, name, err := loadStore(kind, value, read, kind+".certificate.chain", kind+".key")
	if err != nil || content == nil {
		return err
	}

	own, err := ParseKeyStore(content, value(kind+".password"), value("ssl.key.password"))
	if err != nil {
		return fmt.Errorf("Failed to load SSL keystore %s: %w", name, err)
	}
	t.own = &own
	return nil
}

func (t *TLS) loadTrustStore(value func(string) string, read func(string) ([]byte, error)) error {
	const kind = "ssl.truststore"
	content, name, err := loadStore(kind, value, read, kind+".certificates")
	if err != nil || content == nil {
		return err
	}
	skipped := func(err error) { t.warn("Skipping a certificate in the truststore %s: %v", name, err) }
	if t.trusted, err = parseTrustStore(content, value(kind+".password"), skipped); err != nil {
		return fmt.Errorf("Failed to load SSL truststore %s: %w", name, err)
	}

	t.roots = x509.NewCertPool()
	for _, c := range t.trusted {
		t.roots.AddCert(c)
	}
	return nil
}

// loadVersions parses the enabled TLS versions.
func (t *TLS) loadVersions(value func(string) string) error {
	t.min, t.max = tls.VersionTLS12, tls.VersionTLS13
	if enabled := value("ssl.enabled.protocols"); enabled != "" {
		var found []uint16
		for name := range strings.SplitSeq(enabled, ",") {
			switch name = strings.TrimSpace(name); name {
			case "TLSv1.2":
				found = append(found, tls.VersionTLS12)
			case "TLSv1.3":
				found = append(found, tls.VersionTLS13)
			default:
				t.warn("Skipping %s in ssl.enabled.protocols: only TLSv1.2 and TLSv1.3 are supported", name)
			}
		}
		if found == nil {
			return fmt.Errorf("Invalid value %s for configuration ssl.enabled.protocols: only TLSv1.2 and TLSv1.3 are supported", enabled)
		}
		t.min, t.max = slices.Min(found), slices.Max(found)
	}

	switch protocol := value("ssl.protocol"); protocol {
	case "", "TLS", "TLSv1.3":
	case "TLSv1.2":
		t.max = t.min // ssl.enabled.protocols takes precedence if it lists only TLSv1.3
	case "SSL", "TLSv1", "TLSv1.1":
		t.warn("Ignoring ssl.protocol=%s: only TLSv1.2 and TLSv1.3 are supported", protocol)
	default:
		return fmt.Errorf("Invalid value %s for configuration ssl.protocol: expected TLSv1.2 or TLSv1.3", protocol)
	}
	return nil
}

// loadSuites parses the names of cipher suites. Go cannot restrict the TLS 1.3 suites, so any of them may be negotiated
// with a client that offers at least one of the configured suites.
func (t *TLS) loadSuites(names string) error {
	if names == "" {
		return nil
	}

	for name := range strings.SplitSeq(names, ",") {
		name = strings.TrimSpace(name)
		i := slices.IndexFunc(tls.CipherSuites(), func(s *tls.CipherSuite) bool { return s.Name == name })
		if i < 0 {
			t.warn("Skipping %s in ssl.cipher.suites: the suite is unsupported or insecure", name)
			continue
		}
		suite := tls.CipherSuites()[i]
		if slices.Contains(suite.SupportedVersions, tls.VersionTLS12) {
			t.suites = append(t.suites, suite.ID)
		} else {
			t.suites13 = append(t.suites13, suite.ID)
		}
	}
	if t.suites == nil && t.suites13 == nil {
		return fmt.Errorf("Invalid value %s for configuration ssl.cipher.suites: all listed suites are unsupported or insecure", names)
	}

	// A version for which no suite is listed is disabled.
	if len(t.suites) == 0 {
		t.min = tls.VersionTLS13
	}
	if t.suites13 == nil {
		t.max = tls.VersionTLS12
	}
	if t.min > t.max {
		return errors.New("ssl.cipher.suites has no suite for the versions in ssl.enabled.protocols")
	}
	return nil
}

// Server returns the TLS configuration of a listener. Unlike Kafka, it never verifies clients with the system's authorities.
func (t *TLS) Server() (*tls.Config, error) {
	if t.own == nil {
		return nil, errors.New("a TLS listener requires a certificate: set ssl.keystore.location, or ssl.keystore.key and " +
			"ssl.keystore.certificate.chain")
	}
	if t.clientAuth != tls.NoClientCert && t.roots == nil {
		return nil, errors.New("a listener that requests or requires client certificates needs a trust store, because anyone can get a " +
			"certificate from a public authority: set ssl.truststore.location to the authorities of your clients")
	}

	conf := &tls.Config{
		Certificates: []tls.Certificate{*t.own}, ClientCAs: t.roots, ClientAuth: t.clientAuth,
		MinVersion: t.min, MaxVersion: t.max, CipherSuites: t.suites,
		// A session ticket would remain valid after its certificate has been replaced.
		SessionTicketsDisabled: true,
		// Kafka's responses are large, so starting with small TLS records has no benefit.
		DynamicRecordSizingDisabled: true,
	}

	// Go ignores CipherSuites for TLS 1.3, so all that can be done is to reject a client that offers none of the configured suites.
	if t.suites13 != nil && t.max == tls.VersionTLS13 {
		conf.GetConfigForClient = func(hello *tls.ClientHelloInfo) (*tls.Config, error) {
			isConfigured := func(id uint16) bool { return slices.Contains(t.suites13, id) }
			if slices.Contains(hello.SupportedVersions, tls.VersionTLS13) && !slices.ContainsFunc(hello.CipherSuites, isConfigured) {
				return nil, errors.New("the client offers none of the TLS 1.3 suites in ssl.cipher.suites")
			}
			return conf, nil
		}
	}
	return conf, nil
}

// Client returns the TLS configuration for connections to a host.
func (t *TLS) Client(host string) *tls.Config {
	conf := &tls.Config{
		ServerName: host, MinVersion: t.min, MaxVersion: t.max, CipherSuites: t.suites, DynamicRecordSizingDisabled: true,
		// verify replaces Go's verification, which rejects certificates without alternative names.
		// Java accepts them.
		InsecureSkipVerify: true,
		VerifyConnection:   func(s tls.ConnectionState) error { return t.verify(s.PeerCertificates, host) },
	}
	if t.own != nil {
		own := t.own
		// Send the certificate even if the server's list of issuers does not contain ours, as the
		// list may be incomplete.
		conf.GetClientCertificate = func(*tls.CertificateRequestInfo) (*tls.Certificate, error) { return own, nil }
	}
	return conf
}

// verify checks a server's certificate chain and, unless that is disabled, its host name. The chain must not be empty.
func (t *TLS) verify(chain []*x509.Certificate, host string) error {
	opts := x509.VerifyOptions{Roots: t.roots, Intermediates: x509.NewCertPool()}
	for _, c := range chain[1:] {
		opts.Intermediates.AddCert(c)
	}

	leaf := chain[0]
	var invalid x509.CertificateInvalidError
	switch _, err := leaf.Verify(opts); {
	case errors.As(err, &invalid): // Go's message does not say which certificate of the chain it means
		return fmt.Errorf("invalid certificate %q: %w", invalid.Cert.Subject, err)
	case errors.As(err, new(x509.UnknownAuthorityError)):
		return fmt.Errorf("%w; add the authority's certificate to the trust store (ssl.truststore.location)", err)
	case err != nil:
		return err
	}

	// A certificate that lists no DNS names or IP addresses is valid for its common name, which VerifyHostname ignores.
	matchesCommonName := len(leaf.DNSNames)+len(leaf.IPAddresses) == 0 && strings.EqualFold(leaf.Subject.CommonName, host)
	if !t.checkHost || matchesCommonName {
		return nil
	}
	return leaf.VerifyHostname(host)
}

// CheckMutualTrust returns an error unless two nodes with these settings would accept each other's certificates.
func (t *TLS) CheckMutualTrust() error {
	if t.own == nil {
		return nil
	}

	chain := make([]*x509.Certificate, 0, len(t.own.Certificate))
	for _, der := range t.own.Certificate {
		c, err := x509.ParseCertificate(der)
		if err != nil {
			return err
		}
		chain = append(chain, c)
	}

	anyHost := *t
	anyHost.checkHost = false
	if err := anyHost.verify(chain, ""); err != nil {
		return fmt.Errorf("the truststore does not trust the keystore's certificate, so nodes could not connect to each other: %w", err)
	}
	return nil
}

// Replaces returns an error if these settings must not replace earlier ones while the node runs. Changing a
// certificate's names requires ssl.allow.dn.changes or ssl.allow.san.changes, because peers may rely on them.
func (t *TLS) Replaces(earlier *TLS, allowDNChanges, allowSANChanges bool) error {
	if t.roots == nil && earlier.roots != nil {
		return errors.New("the truststore cannot be removed while the node is running, because all public certificate authorities would " +
			"then be trusted")
	}
	if t.own == nil || earlier.own == nil {
		return nil
	}

	newCert, oldCert := t.own.Leaf, earlier.own.Leaf
	if !allowDNChanges && !bytes.Equal(newCert.RawSubject, oldCert.RawSubject) {
		return fmt.Errorf("the new certificate is for %s, but the current one is for %s; set ssl.allow.dn.changes=true to allow this",
			newCert.Subject, oldCert.Subject)
	}

	if allowSANChanges {
		return nil
	}
	for _, name := range CertificateHosts(oldCert) {
		if !slices.Contains(CertificateHosts(newCert), name) {
			return fmt.Errorf("the new certificate does not cover %s, but the current one does; set ssl.allow.san.changes=true to allow this",
				name)
		}
	}
	return nil
}

// CertificateHosts returns the names and addresses that a certificate is for.
func CertificateHosts(c *x509.Certificate) []string {
	hosts := slices.Clone(c.DNSNames)
	for _, ip := range c.IPAddresses {
		hosts = append(hosts, ip.String())
	}
	return hosts
}

// Certificate returns the key store's certificate, or nil.
func (t *TLS) Certificate() *x509.Certificate {
	if t.own == nil {
		return nil
	}
	return t.own.Leaf
}

// Authority returns the first to expire among the authorities of the key store's certificate, or nil if the stores have none. It
// ignores the rest of the trust store, which may hold hundreds of authorities, including one that is being replaced.
func (t *TLS) Authority() *x509.Certificate {
	if t.own == nil {
		return nil
	}

	chain, _ := x509.ParseCertificates(slices.Concat(t.own.Certificate...)) // ParseKeyStore has parsed them before
	// The issuers are the trusted certificates, other than the leaf itself, that have signed a certificate of the chain.
	issuers := slices.DeleteFunc(slices.Clone(t.trusted), func(trusted *x509.Certificate) bool {
		return trusted.Equal(t.own.Leaf) || !slices.ContainsFunc(chain, func(c *x509.Certificate) bool {
			return bytes.Equal(c.RawIssuer, trusted.RawSubject) && c.CheckSignatureFrom(trusted) == nil
		})
	})

	byExpiry := func(a, b *x509.Certificate) int { return a.NotAfter.Compare(b.NotAfter) }
	if len(issuers) > 0 { // any one of them is enough
		chain = append(chain, slices.MaxFunc(issuers, byExpiry))
	}
	if len(chain) < 2 {
		return nil
	}
	return slices.MinFunc(chain[1:], byExpiry)
}

// CertificatePrincipal returns the principal of a client certificate. Without a certificate it is
// Anonymous.
func (rules NameRules) CertificatePrincipal(s tls.ConnectionState) (Principal, error) {
	if len(s.PeerCertificates) == 0 {
		return Anonymous, nil
	}
	name, err := DistinguishedName(s.PeerCertificates[0].RawSubject)
	if err != nil {
		return Principal{}, err
	}
	name, err = rules.Name(name)
	return User(name), err
}

package security

import "crypto/x509"

// CertificateExpiry returns, by listener, the earliest expiry in its certificate chain as Unix
// seconds. It includes Console and Metrics.
func (s *Listeners) CertificateExpiry() map[string]int64 {
	expiry := map[string]int64{}
	for name, l := range s.tls {
		conf := l.server.Load()
		if conf == nil || len(conf.Certificates) == 0 {
			continue // the node connects to this listener but does not serve it
		}
		for _, der := range conf.Certificates[0].Certificate {
			c, err := x509.ParseCertificate(der)
			if at, known := expiry[name]; err == nil && (!known || c.NotAfter.Unix() < at) {
				expiry[name] = c.NotAfter.Unix()
			}
		}
	}
	return expiry
}

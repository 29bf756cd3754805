package daemon

import (
	"fmt"
	"path/filepath"
	"testing"
	"time"

	"github.com/brolga-io/brolga/internal/model/auth/authtest"
)

func TestExpiredCertificateIsNamed(t *testing.T) {
	past, future := time.Now().Add(-time.Minute), time.Now().Add(time.Hour)
	for subject, expiry := range map[string]struct{ authority, node time.Time }{
		"CN=authority":     {past, future},
		"CN=node,O=brolga": {future, past},
	} {
		dir := t.TempDir()
		authority := authtest.NewAuthorityUntil(t, expiry.authority)
		authority.NotAfter = expiry.node
		authority.Store(filepath.Join(dir, "node.pem"), "node")
		authority.Trust(filepath.Join(dir, "trust.pem"))

		_, err := tryStart(t, t.TempDir(), authtest.TLSSettings(dir)...)
		mustBeOneLine(t, fmt.Sprint(err), fmt.Sprintf("%q: x509: certificate has expired", subject))
	}
}

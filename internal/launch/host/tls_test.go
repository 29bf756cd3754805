package host

import (
	"log/slog"
	"os"
	"testing"
	"time"

	"github.com/brolga-io/brolga/internal/model/auth/authtest"
)

func TestStandaloneServiceReloadsItsCertificate(t *testing.T) {
	file, ca, now := t.TempDir()+"/node.pem", authtest.NewAuthority(t), time.Now()
	ca.Store(file, "old")
	settings := map[string]string{"ssl.keystore.type": "PEM", "ssl.keystore.location": file}
	current, err := ReloadingTLS(settings, func() time.Time { return now }, slog.New(slog.DiscardHandler))
	if err != nil {
		t.Fatal(err)
	}

	ca.Store(file, "new")
	for _, state := range []string{"renewed", "damaged"} {
		now = now.Add(tlsReloadInterval)
		if got := current().Certificates[0].Leaf.Subject.CommonName; got != "new" {
			t.Errorf("with a %s file, got the certificate %s, want the new one", state, got)
		}
		if err := os.WriteFile(file, nil, 0o600); err != nil {
			t.Fatal(err)
		}
	}
}

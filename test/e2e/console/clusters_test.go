//go:build integration

package console

import (
	"crypto/tls"
	"path/filepath"
	"testing"

	"github.com/twmb/franz-go/pkg/kfake"

	"github.com/brolga-io/brolga/internal/model/auth/authtest"
)

// TestAddedClusters adds a cluster with a private certificate authority to a standalone console, and removes it again.
func TestAddedClusters(t *testing.T) {
	t.Parallel()
	start := func(opts ...kfake.Opt) string {
		fake, err := kfake.NewCluster(append(opts, kfake.NumBrokers(1))...)
		if err != nil {
			t.Fatal(err)
		}
		t.Cleanup(fake.Close)
		return fake.ListenAddrs()[0]
	}

	authority, dir := authtest.NewAuthority(t), t.TempDir()
	trusted := filepath.Join(dir, "ca.pem")
	authority.Trust(trusted)
	certificate := authority.Store(filepath.Join(dir, "node.pem"), "node", "127.0.0.1")
	encrypted := start(kfake.TLS(&tls.Config{Certificates: []tls.Certificate{certificate}}))

	runBrowser(t, "clusters.test.mjs", append(envOf(t, startConsole(t, start()), encrypted), "CA_FILE="+trusted)...)
}

package kubernetes

import (
	"bytes"
	"context"
	"crypto/tls"
	"fmt"
	"log/slog"
	"os"
	"path/filepath"
	"slices"
	"time"

	"github.com/brolga-io/brolga/internal/base/sched"
	"github.com/brolga-io/brolga/internal/model/auth/provision"
)

const (
	// keyStoreInterval is the interval at which the mounted Secret is checked for changes.
	keyStoreInterval = 10 * time.Second
	// renewalAge is the age at which a pod replaces a certificate that it has issued, long before it expires.
	renewalAge = 30 * 24 * time.Hour
)

// keyStore maintains the PEM file with the node's key and certificate, which the server reloads when it changes. With
// --ca-dir the pod issues its own certificate, and with --tls-dir it combines the two files of the Secret.
type keyStore struct {
	secrets
	file string
	// required are the advertised hosts, for which any certificate must be valid. An issued one also has the optional ones.
	required, optional []string

	source []byte // contents of the Secret from which file was written
	issued time.Time
}

// refresh writes the file if the Secret has changed or the certificate is due for renewal, and reports whether it did.
// After an error, the previous file remains.
func (k *keyStore) refresh(now time.Time) (bool, error) {
	dir := k.tlsDir
	if dir == "" {
		dir = k.caDir
	}

	cert, err := readSecret(filepath.Join(dir, "tls.crt"))
	if err != nil {
		return false, err
	}
	key, err := readSecret(filepath.Join(dir, "tls.key"))
	if err != nil {
		return false, err
	}

	source := slices.Concat(key, []byte("\n"), cert)
	dueForRenewal := k.tlsDir == "" && now.Sub(k.issued) >= renewalAge
	if bytes.Equal(source, k.source) && !dueForRenewal {
		return false, nil
	}

	text := source
	if k.tlsDir != "" {
		err = k.check(cert, key)
	} else {
		text, err = provision.Issue(cert, key, slices.Concat(k.required, k.optional), now)
	}
	if err != nil {
		return false, fmt.Errorf("invalid Secret in %s: %w", dir, err)
	}

	// The rename keeps the server from reloading a partly written file.
	if err := os.WriteFile(k.file+".tmp", text, 0o600); err != nil {
		return false, err
	}
	if err := os.Rename(k.file+".tmp", k.file); err != nil {
		return false, err
	}
	k.source, k.issued = source, now
	return true, nil
}

// check returns an error if other nodes or clients would reject an existing certificate because of its names.
func (k *keyStore) check(cert, key []byte) error {
	pair, err := tls.X509KeyPair(cert, key)
	if err != nil {
		return err
	}
	for _, host := range k.required {
		if err := pair.Leaf.VerifyHostname(host); err != nil {
			return fmt.Errorf("the certificate must include the advertised host %s: %w", host, err)
		}
	}
	return nil
}

// keepCurrent refreshes the file until ctx ends.
func (k *keyStore) keepCurrent(ctx context.Context, log *slog.Logger) {
	for {
		if sched.Sleep(ctx, keyStoreInterval) != nil {
			return
		}
		if changed, err := k.refresh(time.Now()); err != nil {
			log.Warn("Failed to renew the certificate; keeping the current one", "err", err)
		} else if changed {
			log.Info("Renewed the certificate")
		}
	}
}

package kubernetes

import (
	"cmp"
	"context"
	"crypto/tls"
	"crypto/x509"
	"fmt"
	"path/filepath"
	"strings"

	"github.com/spf13/cobra"
	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/sasl/scram"

	"github.com/brolga-io/brolga/internal/base/textfile"
	"github.com/brolga-io/brolga/internal/cli/connection"
	"github.com/brolga-io/brolga/internal/client/manage/resources"
	"github.com/brolga-io/brolga/internal/model/adminapi"
	"github.com/brolga-io/brolga/internal/model/auth/provision"
	"github.com/brolga-io/brolga/internal/model/clientsecurity"
)

// secrets holds the directories at which Secrets are mounted. They determine the security protocol.
type secrets struct {
	tlsDir, caDir, authDir string
	nodeUsers              []string  // the pod's user first; empty means provision.NodeUser
	commandConfig          []kgo.Opt // replaces the directories
	callersLogIn           bool      // the cluster uses SASL, but this process has no password
}

func (s *secrets) declare(cmd *cobra.Command) {
	f := cmd.Flags()
	f.StringVar(&s.tlsDir, "tls-dir", "", "enable TLS with tls.crt, tls.key and ca.crt in this directory")
	f.StringVar(&s.caDir, "ca-dir", "", "enable TLS with the certificate authority in this directory (tls.crt and tls.key)")
	f.StringVar(&s.authDir, "auth-dir", "", "enable SCRAM with node-password and admin-password in this directory")
	f.StringSliceVar(&s.nodeUsers, "node-users", nil, "`user` of the nodes instead of node, and optionally a second one that they accept")
}

// declareForClient also adds --command-config, for the commands that only connect to a cluster.
func (s *secrets) declareForClient(cmd *cobra.Command) {
	s.declare(cmd)
	cmd.Flags().Func("command-config", "client properties `file` with security settings, instead of the directories", func(v string) error {
		props, _, err := clientsecurity.ReadSecurity(v)
		if err == nil {
			s.commandConfig, err = connection.SecurityOptions(connection.Props(props), nil)
		}
		return err
	})
	for _, dir := range []string{"tls-dir", "ca-dir", "auth-dir"} {
		cmd.MarkFlagsMutuallyExclusive("command-config", dir)
	}
}

func (s secrets) usesTLS() bool  { return cmp.Or(s.tlsDir, s.caDir) != "" }
func (s secrets) usesSASL() bool { return s.authDir != "" || s.callersLogIn }

// protocol returns the security.protocol of all listeners.
func (s secrets) protocol() string {
	protocol := "PLAINTEXT"
	if s.usesTLS() {
		protocol = "SSL"
	}
	if s.usesSASL() {
		protocol = "SASL_" + protocol
	}
	return protocol
}

// trustFile returns the path of the certificates that nodes and clients trust.
func (s secrets) trustFile() string {
	if s.tlsDir != "" {
		return filepath.Join(s.tlsDir, "ca.crt")
	}
	return filepath.Join(s.caDir, "tls.crt")
}

// nodeUser returns the user as which this pod authenticates to nodes.
func (s secrets) nodeUser() string { return cmp.Or(cmp.Or(s.nodeUsers...), provision.NodeUser) }

// password returns the password of a built-in user.
func (s secrets) password(user string) (string, error) {
	return readPassword(filepath.Join(s.authDir, user+"-password"))
}

// readPassword reads a password without the line breaks that echo and editors put around it.
func readPassword(file string) (string, error) {
	text, err := readSecret(file)
	password := strings.Trim(string(text), "\r\n")
	if err == nil && password == "" {
		err = fmt.Errorf("the password in %s is empty", file)
	}
	return password, err
}

// readSecret reads one key of a mounted Secret.
func readSecret(file string) ([]byte, error) {
	text, err := textfile.Read(file)
	if err != nil {
		return nil, fmt.Errorf("failed to read the key %s of a Secret: %w", filepath.Base(file), err)
	}
	return text, nil
}

func readRoots(file string) (*x509.CertPool, error) {
	text, err := readSecret(file)
	if err != nil {
		return nil, err
	}
	roots := x509.NewCertPool()
	if !roots.AppendCertsFromPEM(text) {
		return nil, fmt.Errorf("%s contains no PEM-encoded certificate", file)
	}
	return roots, nil
}

// connect returns a client that authenticates as a node, which only the internal and controller listeners allow. It
// connects on first use, and the caller must close it.
func (s secrets) connect(addresses ...string) (*kgo.Client, error) {
	opts := append(adminapi.ClientOptions(), kgo.SeedBrokers(addresses...), kgo.ClientID("brolga-kubernetes"), kgo.DisableClientMetrics())
	if s.usesTLS() {
		roots, err := readRoots(s.trustFile())
		if err != nil {
			return nil, err
		}
		opts = append(opts, kgo.DialTLSConfig(&tls.Config{RootCAs: roots}))
	}

	if s.usesSASL() {
		password, err := s.password(s.nodeUser())
		if err != nil {
			return nil, err
		}
		opts = append(opts, kgo.SASL(scram.Auth{User: s.nodeUser(), Pass: password}.AsSha512Mechanism()))
	}

	return kgo.NewClient(append(opts, s.commandConfig...)...)
}

// setPassword creates or replaces a user's SCRAM credential.
func setPassword(ctx context.Context, client *kgo.Client, user, password string) error {
	credential := kadm.UpsertSCRAM{User: user, Mechanism: kadm.ScramSha512, Password: password}
	if err := (resources.Admin{Kafka: client}).SetCredential(ctx, credential); err != nil {
		return fmt.Errorf("failed to set the password of user %s: %w", user, err)
	}
	return nil
}

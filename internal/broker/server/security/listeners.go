package security

import (
	"bytes"
	"crypto/sha256"
	"crypto/tls"
	"fmt"
	"io"
	"log/slog"
	"os"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"syscall"
	"time"

	"github.com/brolga-io/brolga/internal/base/textfile"
	"github.com/brolga-io/brolga/internal/base/web"
	"github.com/brolga-io/brolga/internal/broker/peer"
	"github.com/brolga-io/brolga/internal/broker/server"
	"github.com/brolga-io/brolga/internal/model/auth"
	"github.com/brolga-io/brolga/internal/model/config"
	"github.com/brolga-io/brolga/internal/model/wire"
)

// Listeners holds the TLS and SASL settings of this node's listeners and of those that it
// connects to, by listener name.
type Listeners struct {
	cfg       *config.Static
	effective func() *config.Effective
	log       *slog.Logger
	// tls has an entry for each listener with TLS. The map itself does not change.
	tls map[string]*listenerTLS
	// logins has an entry for each listener with SASL.
	logins map[string]*listenerLogins
	// authorizer is nil without authorizer.class.name.
	authorizer *auth.Authorizer
	// hasScram is nil until SetScramUsers.
	hasScram func(mechanism int8, user string) bool

	mu   sync.Mutex // held while settings are reloaded
	stop chan struct{}
	done sync.WaitGroup
}

// listenerTLS holds the current TLS settings of a listener.
type listenerTLS struct {
	betweenNodes bool // used for connections between nodes
	rules        auth.NameRules
	current      atomic.Pointer[auth.TLS]
	server       atomic.Pointer[tls.Config]
	loadedDigest []byte // digest of the settings and stores that were loaded last
}

// reloadInterval is the interval between checks of the key stores for a new certificate. Kafka requires a reload
// through kafka-configs, which also works here and takes effect immediately.
const reloadInterval = 10 * time.Second

// expiryWarning is the remaining validity below which a certificate causes a warning.
const expiryWarning = 30 * 24 * time.Hour

// Open loads the security settings of every listener that a node has or connects to. effective returns the current
// configuration, including dynamic configs. The error names the listener or key that is invalid.
func Open(effective func() *config.Effective, log *slog.Logger) (*Listeners, error) {
	if key := "delegation.token.secret.key"; config.HasPlaceholder(effective().Static.String(key)) {
		return nil, fmt.Errorf("%s contains an unresolved placeholder, which would become the secret: set config.providers, or "+
			"specify the secret directly", key)
	}

	s := &Listeners{
		cfg:       effective().Static,
		effective: effective,
		log:       log,
		tls:       map[string]*listenerTLS{},
		logins:    map[string]*listenerLogins{},
		stop:      make(chan struct{}),
	}
	if err := s.open(); err != nil {
		s.Close()
		return nil, err
	}

	if len(s.tls) > 0 {
		s.done.Go(s.run)
	}
	return s, nil
}

// open loads the TLS settings, the SASL settings and the authorizer, in that order, because each step uses the earlier ones.
func (s *Listeners) open() error {
	warnings, err := s.cfg.UnappliedSecurity()
	if err != nil {
		return err
	}
	for _, warning := range warnings {
		s.log.Warn(warning)
	}

	// A node also needs the settings of listeners that it only connects to.
	nodeListeners := s.nodeListeners()
	names := slices.Clone(nodeListeners)
	for _, l := range slices.Concat(s.cfg.Listeners(), s.cfg.ControllerListeners()) {
		names = append(names, l.Name)
	}
	for _, name := range names {
		if p := s.cfg.ListenerProtocol(name); p == config.SSL || p == config.SASLSSL {
			s.tls[name] = &listenerTLS{betweenNodes: slices.Contains(nodeListeners, name)}
		}
	}

	for name, key := range webListeners {
		address, err := web.ParseAddressWithPath(s.cfg.String(key))
		if err != nil {
			continue // an invalid address is reported by the component that would listen on it
		}
		if address.TLS {
			s.tls[name] = &listenerTLS{}
		} else if clientAuth, _ := s.settings(name)("ssl.client.auth"); strings.EqualFold(clientAuth, "required") {
			return fmt.Errorf("listener.name.%s.ssl.client.auth=required needs an https address in %s", name, key)
		}
	}

	for name, l := range s.tls {
		rulesKey := s.cfg.ListenerKey(name, "", "ssl.principal.mapping.rules")
		if l.rules, err = auth.ParseNameRules(s.cfg.String(rulesKey)); err != nil {
			return fmt.Errorf("Invalid value for configuration %s: %w", rulesKey, err)
		}

		if err := s.load(name, l); err != nil {
			if key := webListeners[name]; key != "" {
				return fmt.Errorf("Invalid value %s for configuration %s: %w", s.cfg.String(key), key, err)
			}
			return fmt.Errorf("Listener %s: %w", name, err)
		}

		if c := l.current.Load().Certificate(); c != nil && time.Until(c.NotAfter) < expiryWarning {
			s.log.Warn(fmt.Sprintf("The certificate of listener %s expires on %s", name, c.NotAfter.Format(time.DateOnly)))
		}
	}

	slices.Sort(names)
	if err := s.openLogins(slices.Compact(names)); err != nil {
		return err
	}
	if err := s.openAuthorizer(nodeListeners); err != nil {
		return err
	}

	s.reserveNodeNames()
	return nil
}

// nodeListeners returns the listeners that are used for connections between nodes.
func (s *Listeners) nodeListeners() []string {
	var names []string
	if s.cfg.HasRole(config.RoleBroker) {
		names = append(names, s.cfg.InterBrokerListener())
	}
	if c := s.cfg.ControllerListenerNames(); len(c) > 0 {
		names = append(names, c[0])
	}
	return names
}

// settings returns the ssl.* configs of a listener.
func (s *Listeners) settings(listener string) auth.Settings {
	return s.settingsIn(s.effective(), listener)
}

// settingsIn is like settings, for a configuration that need not be the current one.
func (s *Listeners) settingsIn(effective *config.Effective, listener string) auth.Settings {
	prefix := "listener.name." + strings.ToLower(listener) + "."
	return func(key string) (string, bool) {
		if key == "ssl.client.auth" && !effective.IsSet(prefix+key) &&
			(webListeners[listener] != "" || s.cfg.ListenerProtocol(listener) == config.SASLSSL) {
			// As in Kafka, SASL clients need no certificate unless the listener's own config requires one. The same
			// applies to browsers.
			return "none", true
		}
		return effective.Lookup(prefix + key)
	}
}

// load loads the TLS settings of a listener if they or the key stores have changed. If that
// fails, the old settings stay in use.
func (s *Listeners) load(name string, listener *listenerTLS) error {
	get := s.settings(name)
	// A digest of all ssl.* configs and of the stores' contents shows whether anything has changed.
	hash := sha256.New()
	read := func(path string) ([]byte, error) {
		b, err := readStore(path)
		fmt.Fprintf(hash, "%s\x00%d\x00%s", path, len(b), b)
		return b, err
	}
	for _, def := range config.BrokerDefs() {
		if strings.HasPrefix(def.Name, "ssl.") {
			value, set := get(def.Name)
			fmt.Fprintf(hash, "%s\x00%v\x00%s\x00", def.Name, set, value)
		}
	}
	for _, key := range []string{"ssl.keystore.location", "ssl.truststore.location"} {
		if path, _ := get(key); path != "" {
			_, _ = read(path) // LoadTLS reports the error
		}
	}

	digest := hash.Sum(nil)
	if bytes.Equal(digest, listener.loadedDigest) {
		return nil
	}
	listener.loadedDigest = digest // even if loading fails, so that the same failure is not reported at every check

	next, err := s.prepare(name, listener, get)
	if err != nil {
		return err
	}

	for _, warning := range next.Warnings() {
		s.log.Warn(warning, "listener", name)
	}
	if webListeners[name] != "" || s.listens(name) {
		conf, err := next.Server()
		if err != nil {
			return err
		}
		listener.server.Store(conf)
	}
	listener.current.Store(next)
	return nil
}

// prepare loads TLS settings and checks that they can replace the current ones of a listener.
func (s *Listeners) prepare(name string, listener *listenerTLS, get auth.Settings) (*auth.TLS, error) {
	next, err := auth.LoadTLS(get, readStore)
	if err != nil {
		return nil, err
	}

	if listener.betweenNodes {
		if err := next.CheckMutualTrust(); err != nil {
			return nil, err
		}
	}
	if before := listener.current.Load(); before != nil {
		allowed := func(key string) bool { return s.cfg.Bool(s.cfg.ListenerKey(name, "", key)) }
		if err := next.Replaces(before, allowed("ssl.allow.dn.changes"), allowed("ssl.allow.san.changes")); err != nil {
			return nil, err
		}
	}
	if webListeners[name] != "" || s.listens(name) {
		if _, err := next.Server(); err != nil {
			return nil, err
		}
	}
	return next, nil
}

// maxStoreBytes limits a key store or trust store. A store with all public certificate authorities has about 250 KiB.
const maxStoreBytes = 4 << 20

// readStore reads a key store or trust store. A dynamic config can name any path, so readStore opens only regular files
// and reads no more than their size: reading a device or a pipe may never finish, and reading a file in /proc, whose
// size is 0, may block.
func readStore(path string) ([]byte, error) {
	info, err := os.Stat(path)
	if err != nil {
		return nil, err
	}
	if !info.Mode().IsRegular() || info.Size() == 0 || info.Size() > maxStoreBytes {
		return nil, fmt.Errorf("%s is not a regular file of 1 byte to %d MiB", path, maxStoreBytes>>20)
	}

	f, err := os.OpenFile(path, os.O_RDONLY|syscall.O_NONBLOCK, 0)
	if err != nil {
		return nil, err
	}
	defer f.Close()
	return io.ReadAll(textfile.NewReader(io.LimitReader(f, info.Size())))
}

// CheckStores returns an error if a listener could not use its key store and trust store with perBroker as the
// dynamic configs of this node. It changes nothing.
func (s *Listeners) CheckStores(perBroker map[string]string) error {
	s.mu.Lock()
	defer s.mu.Unlock()

	for key, value := range perBroker {
		if s.IsUnusedStoreKey(key) && value != s.effective().PerBroker[key] { // one that is already stored blocks no other change
			return fmt.Errorf("Cannot update %s: this node has no such listener with TLS.", key)
		}
	}

	proposed := &config.Effective{Static: s.cfg, PerBroker: perBroker}
	for name, l := range s.tls {
		if _, err := s.prepare(name, l, s.settingsIn(proposed, name)); err != nil {
			return fmt.Errorf("Validation of dynamic config update failed for listener %s: %w", name, err)
		}
	}
	return nil
}

// IsUnusedStoreKey reports whether key configures the key store or trust store of a listener that has no TLS on this node.
func (s *Listeners) IsUnusedStoreKey(key string) bool {
	listener, _, _ := config.SplitListenerPrefix(key)
	// The names of the web listeners are in lower case, and the others in upper case.
	return config.IsListenerStoreKey(key) && s.tls[listener] == nil && s.tls[strings.ToUpper(listener)] == nil
}

// listens reports whether this node accepts connections on the listener.
func (s *Listeners) listens(name string) bool {
	return slices.ContainsFunc(slices.Concat(s.cfg.Listeners(), s.cfg.ControllerListeners()),
		func(l config.Listener) bool { return l.Name == name })
}

// Reload applies settings and key stores that have changed. If they are invalid, it logs a warning and keeps the old ones.
func (s *Listeners) Reload() {
	s.mu.Lock()
	defer s.mu.Unlock()
	for name, l := range s.tls {
		before := l.current.Load()
		switch err := s.load(name, l); {
		case err != nil:
			s.log.Warn("Failed to load the new certificates of listener "+name+"; keeping the current ones", "err", err)
		case l.current.Load() != before:
			s.log.Info("Reloaded the TLS certificates and settings of listener " + name)
		}
	}
}

// run reloads the TLS settings periodically until Close.
func (s *Listeners) run() {
	tick := time.NewTicker(reloadInterval)
	defer tick.Stop()
	for {
		select {
		case <-tick.C:
			s.Reload()
		case <-s.stop:
			return
		}
	}
}

// Close stops reloading key stores and fetching the keys of identity providers.
func (s *Listeners) Close() {
	close(s.stop)
	s.done.Wait()
	for _, l := range s.logins {
		l.closeKeys()
	}
}

// Server returns the security requirements for connections to a listener.
func (s *Listeners) Server(listener string) server.Security {
	limit := s.cfg.Int(s.cfg.ListenerKey(listener, "", "sasl.server.max.receive.size"))
	security := server.Security{RequiresSASL: s.logins[listener] != nil, MaxLoginBytes: limit}
	if l := s.tls[listener]; l != nil {
		security.TLS, security.CertificatePrincipal = l.server.Load, l.rules.CertificatePrincipal
	}
	return security
}

// DialController wraps plain, which opens a TCP connection, with the TLS handshake and SASL authentication of the
// first controller listener.
func (s *Listeners) DialController(plain peer.Dial) peer.Dial {
	names := s.cfg.ControllerListenerNames()
	if len(names) == 0 {
		return plain
	}
	return s.dial(names[0], plain)
}

// DialBroker is like DialController for the inter-broker listener.
func (s *Listeners) DialBroker(plain peer.Dial) peer.Dial {
	return s.dial(s.cfg.InterBrokerListener(), plain)
}

// dial returns a function that connects to a listener on other nodes. plain opens the TCP
// connection.
func (s *Listeners) dial(listener string, plain peer.Dial) peer.Dial {
	return s.outgoing(listener).Wrap(plain)
}

// outgoing returns the settings with which this node connects to a listener on other nodes.
func (s *Listeners) outgoing(listener string) peer.Security {
	security := peer.Security{ClientID: fmt.Sprint(wire.NodeClientPrefix, s.cfg.NodeID())}
	if l := s.tls[listener]; l != nil {
		security.TLS = func(host string) *tls.Config { return l.current.Load().Client(host) }
	}
	if l := s.logins[listener]; l != nil {
		security.Login = l.own
	}
	return security
}

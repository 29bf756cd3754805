package console

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"hash/crc32"
	"io/fs"
	"net"
	"net/http"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"unicode/utf8"

	"golang.org/x/sync/singleflight"

	"github.com/brolga-io/brolga/internal/base/wording"
	"github.com/brolga-io/brolga/internal/client/connpool"
	"github.com/brolga-io/brolga/internal/client/failure"
	"github.com/brolga-io/brolga/internal/client/manage"
	"github.com/brolga-io/brolga/internal/client/monitor/sampler"
	"github.com/brolga-io/brolga/internal/service/console/view"
	"github.com/brolga-io/brolga/internal/service/registry/subjectcheck"
)

// cluster is a sampled cluster plus the state that its requests share.
type cluster struct {
	*manage.Manager
	markers          markerCache
	messageCounts    countCache
	inspections      singleflight.Group // see recommendations
	lastAlterAllowed atomic.Bool        // last result of requireAlter, used by requireLabControl
	subjects         subjectcheck.Finder
	// anonymous holds the views of unauthenticated users if the cluster has an authorizer but requires no login.
	anonymous *userViews
}

// perUser reports whether the cluster is only a template from which per-user views are created.
func (k *cluster) perUser() bool { return len(k.Mechanisms) > 0 || k.anonymous != nil }

func (s *Server) openCluster(ctx context.Context, id string, opts ClusterOptions) (*cluster, error) {
	opts.Reads, opts.LagWarning = s.reads, s.opts.LagWarning
	if opts.Login != nil {
		opts.Reads = s.reads.For(opts.Login.User)
	}

	registry, err := s.openRegistry(ctx, opts)
	if err != nil {
		return nil, err
	}
	if opts.Connect, err = withConnectTLS(opts); err != nil {
		return nil, err
	}

	sampled, err := sampler.Open(ctx, id, opts, s.log, s.now)
	if err != nil {
		return nil, err
	}

	opened := &cluster{Manager: manage.NewManager(sampled, registry)}
	opened.Records.CheckSubject = opened.checkSubject
	return opened, nil
}

// clusters is the console's list of clusters. Clusters added by users are persisted in the state file.
type clusters struct {
	server *Server
	ctx    context.Context
	file   string
	// withCredentials holds the configured clusters that requireOwnAlter checks. It does not change after openClusters.
	withCredentials []*cluster

	mu      sync.Mutex
	started bool
	all     []*cluster

	added    []savedCluster // the clusters in all that users have added, as they entered them
	searches []storedSearch // saved by users and stored in the state file
}

// maxClusters is the maximum number of clusters.
const maxClusters = 50

// openClusters opens the configured clusters and those in the state file, without starting to poll them.
func openClusters(ctx context.Context, s *Server) (*clusters, error) {
	cs := &clusters{server: s, ctx: ctx, file: s.opts.StateFile}
	fixed := slices.Clone(s.opts.Clusters)
	for i := range fixed {
		fixed[i].Shared = true
	}

	// The stored IDs are known first, so that a cluster that has been configured since does not take over the URLs of an added one.
	if err := cs.load(); err != nil {
		return nil, err
	}

	for _, opts := range fixed {
		if first := cs.secured(); first != nil && len(opts.Mechanisms) > 0 {
			return nil, fmt.Errorf("cluster %s requires sasl.jaas.config, because console users already log in with their credentials for "+
				"cluster %s", opts.Name, first.Name)
		}
		if len(opts.Mechanisms) > 0 && s.opts.formUser != "" {
			return nil, fmt.Errorf("AUTH_TYPE=LOGIN_FORM is not supported: users log in with their own credentials for cluster %s. "+
				"Remove it, or run a separate console with sasl.jaas.config for that cluster", opts.Name)
		}

		cluster, err := cs.open(cs.idFor(opts.Name), opts)
		if err != nil {
			return nil, err
		}
		if opts.Notifier != nil && !s.isCollected(cluster) {
			return nil, fmt.Errorf("console.webhook.url cannot work, because the console has no identity of its own in cluster %s: "+
				"a standalone console needs --history-config, and a built-in one needs the node's principal in super.users", opts.Name)
		}
		if cluster.HasCredentials && !cluster.perUser() && !s.opts.DynamicClusters {
			cs.withCredentials = append(cs.withCredentials, cluster)
		}
	}

	for i := range cs.added {
		if _, err := cs.openAdded(&cs.added[i]); err != nil {
			return nil, fmt.Errorf("invalid console state file %s: %w", cs.file, err)
		}
	}
	return cs, nil
}

// requireOwnAlter fails unless the console's own credentials have ALTER on their clusters. An added cluster could be one of those
// again, behind a listener that requires no credentials, so it is allowed only if visitors can grant themselves anything anyway.
func (cs *clusters) requireOwnAlter(ctx context.Context) error {
	for _, k := range cs.withCredentials {
		message := "To add clusters or use added ones, the console's credentials need ALTER on cluster " + k.Name +
			", or the operator must set DYNAMIC_CONFIG_ENABLED=true."

		err := k.Meta.Problem() // during an outage, every list of clusters would otherwise wait for a timeout
		if err == nil {
			err = k.requireAlter(ctx, message)
		}
		if err == nil {
			continue
		}

		if f, _ := failure.Explain(err); f.Status != http.StatusForbidden {
			return &failure.Error{Status: http.StatusBadGateway, Code: failure.CodeOffline, Message: message + " The check failed. " + f.Message}
		}
		return err
	}
	return nil
}

// savedState is the format of the state file.
type savedState struct {
	Version  int            `json:"version"`
	Clusters []savedCluster `json:"clusters"`
	Searches []storedSearch `json:"searches,omitempty"`
}

type savedCluster struct {
	view.NewCluster
	ID     string `json:"id,omitempty"`     // if it is missing, openAdded derives it from the name
	Owner  string `json:"owner,omitempty"`  // "" if all users share the cluster
	Holder string `json:"holder,omitempty"` // see login.Session; earlier releases did not store it
}

// holder returns who may use the cluster among those who have had its owner's name. If that was not stored, anyone may, unless the
// cluster has credentials: then nobody may.
func (c *savedCluster) holder() string {
	registry := cmp.Or(c.SchemaRegistry, &view.NewSchemaRegistry{})
	if c.Owner == "" || cmp.Or(c.Properties["sasl.jaas.config"], c.Properties["ssl.keystore.key"], registry.Password) == "" {
		return c.Holder
	}
	return cmp.Or(c.Holder, "unknown")
}

const stateVersion = 1

// load reads the state file, if there is one, into cs.added and cs.searches.
func (cs *clusters) load() error {
	if cs.file == "" {
		return nil
	}

	b, err := os.ReadFile(cs.file)
	if errors.Is(err, fs.ErrNotExist) {
		return nil
	}
	if err != nil {
		return fmt.Errorf("failed to read the console state file: %w", err)
	}

	var saved savedState
	if err := json.Unmarshal(b, &saved); err != nil {
		return fmt.Errorf("invalid console state file %s: %w", cs.file, err)
	}
	if saved.Version != stateVersion {
		return fmt.Errorf("console state file %s has version %d, but this release supports version %d", cs.file, saved.Version, stateVersion)
	}

	cs.searches = saved.Searches
	for _, c := range saved.Clusters {
		if _, err := connpool.VisitorSecurity(c.Properties); err != nil { // the file may hold a malformed JAAS line
			cs.server.log.Warn("Dropping a saved cluster with invalid properties; add it again", "cluster", wording.Clip(c.Name, 100), "err", err)
			continue
		}
		cs.added = append(cs.added, c)
	}
	return nil
}

// openAdded is open for a cluster that a user has entered. It sets c.ID if that is empty.
func (cs *clusters) openAdded(c *savedCluster) (*cluster, error) {
	opts, err := cs.addedOptions(c.NewCluster)
	if err != nil {
		return nil, err
	}
	opts.Owner, opts.Holder, opts.Shared = c.Owner, c.holder(), c.Owner == ""
	opts.ReadOnly = opts.ReadOnly || cs.server.opts.FixedClusters // it may be a read-only cluster under another name

	c.ID = cmp.Or(c.ID, cs.idFor(c.Name))
	return cs.open(c.ID, opts)
}

// addedOptions returns the options for a cluster that a user has entered.
func (cs *clusters) addedOptions(c view.NewCluster) (ClusterOptions, error) {
	dial := func(ctx context.Context, network, address string) (net.Conn, error) {
		if err := cs.requireOwnAlter(ctx); err != nil { // a stored cluster is polled without any request
			return nil, err
		}
		return connpool.DialAdded(ctx, network, address, cs.server.opts.IsOwnEndpoint)
	}
	registry, err := addedRegistry(c.SchemaRegistry)
	return ClusterOptions{Name: c.Name, Source: sampler.SourceAdded, Bootstrap: c.BootstrapServers,
		ReadOnly: c.ReadOnly, Properties: c.Properties, Dial: dial, Registry: registry}, err
}

// saveLocked rewrites the state file. The file is readable only by its owner, because it may contain passwords.
func (cs *clusters) saveLocked() error {
	if cs.file == "" {
		return nil
	}

	b, err := json.MarshalIndent(savedState{Version: stateVersion, Clusters: cs.added, Searches: cs.searches}, "", "  ")
	if err != nil {
		return err
	}
	return replaceFile(cs.file, append(b, '\n'))
}

// replaceFile replaces a file atomically and durably.
func replaceFile(path string, b []byte) error {
	dir := filepath.Dir(path)
	if err := os.MkdirAll(dir, 0o700); err != nil {
		return err
	}

	f, err := os.CreateTemp(dir, filepath.Base(path)+".*.tmp") // mode 0600
	if err != nil {
		return err
	}
	_, err = f.Write(b)
	err = errors.Join(err, f.Sync(), f.Close())
	if err == nil {
		err = os.Rename(f.Name(), path)
	}
	if err != nil {
		return errors.Join(err, os.Remove(f.Name()))
	}

	// The rename is durable only once the directory has been flushed.
	d, err := os.Open(dir)
	if err != nil {
		return err
	}
	return errors.Join(d.Sync(), d.Close())
}

var notInID = sync.OnceValue(func() *regexp.Regexp { return regexp.MustCompile(`[^a-z0-9]+`) })

// idFor derives an unused cluster ID from a name.
func (cs *clusters) idFor(name string) string {
	base := strings.Trim(notInID().ReplaceAllString(strings.ToLower(wording.Clip(name, 50)), "-"), "-")
	if base == "" {
		base = "cluster"
	}

	id := base
	for n := 2; cs.has(id); n++ {
		id = fmt.Sprintf("%s-%d", base, n)
	}
	return id
}

// has reports whether an ID is in use. Like idFor, it does not lock cs.mu.
func (cs *clusters) has(id string) bool {
	return slices.ContainsFunc(cs.all, func(cluster *cluster) bool { return cluster.ID == id }) ||
		slices.ContainsFunc(cs.added, func(c savedCluster) bool { return c.ID == id })
}

// open opens a cluster and appends it to the list. The caller holds cs.mu, unless the console is still being created.
func (cs *clusters) open(id string, opts ClusterOptions) (*cluster, error) {
	// The history file belongs to the collector if there is one, and otherwise to a cluster whose connections all users share.
	if opts.CollectAs != nil {
		collectorOpts := *opts.CollectAs
		collectorOpts.HistoryFile, collectorOpts.Notifier = cs.server.historyFile(opts), opts.Notifier
		collector, err := cs.server.openCluster(cs.ctx, id, collectorOpts)
		if err != nil {
			return nil, err
		}
		opts.Collector = collector.Manager.Sampler
	} else if opts.Visit == nil && len(opts.Mechanisms) == 0 {
		opts.HistoryFile = cs.server.historyFile(opts)
	}

	cluster, err := cs.server.openCluster(cs.ctx, id, opts)
	if err != nil {
		if opts.Collector != nil {
			opts.Collector.Close()
		}
		return nil, err
	}

	if opts.Visit != nil && len(opts.Mechanisms) == 0 {
		cluster.anonymous = &userViews{server: cs.server, ctx: cs.ctx, id: cluster.ID, options: opts, limit: maxAnonymousAddresses}
	}
	if cluster.perUser() {
		cluster.Client.Close() // it is only a template, but its client would refresh its metadata without credentials
	}
	cs.all = append(cs.all, cluster)
	return cluster, nil
}

// start starts polling the collectors and the clusters that are not templates. A locked console polls nothing.
func (cs *clusters) start() {
	cs.mu.Lock()
	defer cs.mu.Unlock()
	cs.started = true

	// This stores the IDs that openAdded has derived. It is not done in New, which also serves to check a configuration.
	if len(cs.added) > 0 && !cs.server.opts.Locked {
		if err := cs.saveLocked(); err != nil {
			cs.server.log.Warn("Failed to update the console state file", "err", err)
		}
	}

	for _, cluster := range cs.all {
		if cluster.Collector != nil && !cs.server.opts.Locked {
			cluster.Collector.Start()
		}
		if !cluster.perUser() && !cs.server.opts.Locked {
			cluster.Start()
		}
	}
}

func (cs *clusters) close() {
	for _, cluster := range cs.list() {
		cluster.Close()
		if cluster.Collector != nil {
			cluster.Collector.Close()
		}
	}
}

func (cs *clusters) list() []*cluster {
	cs.mu.Lock()
	defer cs.mu.Unlock()
	return slices.Clone(cs.all)
}

func (cs *clusters) find(id string) *cluster {
	return cs.first(func(k *cluster) bool { return k.ID == id })
}

// secured returns the cluster that users log in to with their own credentials, or nil. The returned cluster is a
// template and sends no requests; each user has separate connections.
func (cs *clusters) secured() *cluster {
	return cs.first(func(k *cluster) bool { return len(k.Mechanisms) > 0 })
}

// first returns the first cluster that matches, or nil.
func (cs *clusters) first(matches func(*cluster) bool) *cluster {
	cs.mu.Lock()
	defer cs.mu.Unlock()
	if i := slices.IndexFunc(cs.all, matches); i >= 0 {
		return cs.all[i]
	}
	return nil
}

// add adds a cluster entered by a user. If owner is not empty, the cluster is visible only to that user.
func (cs *clusters) add(in view.NewCluster, owner, holder string) (*cluster, error) {
	cs.mu.Lock()
	defer cs.mu.Unlock()
	if len(cs.all) >= maxClusters {
		return nil, failure.TooMany(fmt.Sprintf("The limit of %d clusters has been reached.", maxClusters))
	}
	if slices.ContainsFunc(cs.all, func(cluster *cluster) bool {
		return cluster.Name == in.Name && cluster.VisibleTo(owner, holder)
	}) {
		return nil, &failure.Error{Status: 409, Code: failure.CodeInvalid, Field: "name", Message: "A cluster with this name already exists."}
	}

	// An ID keeps only the ASCII letters and digits of a name, so an unrelated cluster could get the URLs of a removed one.
	saved := savedCluster{NewCluster: in, Owner: owner, Holder: holder}
	if utf8.RuneCountInString(in.Name) < len(in.Name) {
		saved.ID = cs.idFor(fmt.Sprintf("%s %08x", wording.Clip(in.Name, 30), crc32.ChecksumIEEE([]byte(in.Name))))
	}

	cluster, err := cs.openAdded(&saved)
	if err != nil {
		return nil, err
	}

	cs.added = append(cs.added, saved)
	if err := cs.saveLocked(); err != nil {
		cs.all, cs.added = cs.all[:len(cs.all)-1], cs.added[:len(cs.added)-1]
		cluster.Close()
		return nil, err
	}

	if cs.started {
		cluster.Start()
	}
	return cluster, nil
}

// remove removes a cluster that a user added, and closes its connections.
func (cs *clusters) remove(cluster *cluster) error {
	cs.mu.Lock()
	i := slices.Index(cs.all, cluster)
	if i < 0 {
		cs.mu.Unlock()
		return failure.NotFound("Cluster not found.")
	}
	cs.all = slices.Delete(cs.all, i, i+1)
	cs.added = slices.DeleteFunc(cs.added, func(c savedCluster) bool { return c.ID == cluster.ID })
	err := cs.saveLocked()
	cs.mu.Unlock()

	cluster.Close()
	if cluster.HistoryFile != "" {
		if err := os.Remove(cluster.HistoryFile); err != nil && !errors.Is(err, fs.ErrNotExist) {
			cluster.Log.Warn("Failed to delete the history of a removed cluster", "err", err)
		}
	}
	return err
}

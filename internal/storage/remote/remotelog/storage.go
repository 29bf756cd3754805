package remotelog

import (
	"cmp"
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"io"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/brolga-io/brolga/internal/base/ratelimit"
	"github.com/brolga-io/brolga/internal/base/sched"
	"github.com/brolga-io/brolga/internal/model/config"
	"github.com/brolga-io/brolga/internal/model/metadata"
	"github.com/brolga-io/brolga/internal/model/metrics"
	"github.com/brolga-io/brolga/internal/model/wire"
	"github.com/brolga-io/brolga/internal/storage/remote/objstore"
)

// OpenStore returns the store that the storage.* keys describe, or nil if storage.url is not set. It performs no I/O.
func OpenStore(cfg *config.Static) (objstore.Store, error) {
	at, ok := cfg.StorageLocation()
	if !ok {
		return nil, nil
	}
	if at.Directory != "" {
		if err := checkOutsideLogDirs(at.Directory, append([]string{cfg.MetadataLogDir()}, cfg.LogDirs()...)); err != nil {
			return nil, err
		}
	}
	return openLocation(at, cfg)
}

// OpenURL returns the store at url, which has the form of storage.url. settings holds broker configs, such as the result of
// config.Static.Set, and may be nil; only storage.s3.*, storage.azure.* and storage.request.timeout.ms are used. It performs no I/O.
func OpenURL(url string, settings map[string]string) (objstore.Backend, error) {
	overrides := []string{"storage.url=" + url}
	if _, err := config.Load(config.Standalone(), overrides); err != nil || strings.TrimSpace(url) == "" {
		// The URL is omitted, because users may have put credentials into it.
		return nil, errors.New("invalid store URL: expected " + config.StorageURLForms)
	}

	for _, key := range slices.Sorted(maps.Keys(settings)) {
		if strings.HasPrefix(key, "storage.s3.") || strings.HasPrefix(key, "storage.azure.") || key == "storage.request.timeout.ms" {
			overrides = append(overrides, key+"="+settings[key])
		}
	}

	cfg, err := config.Load(config.Standalone(), overrides)
	if err != nil {
		return nil, err
	}
	at, _ := cfg.StorageLocation() // the URL is not empty
	return openLocation(at, cfg)
}

func openLocation(at config.StorageLocation, cfg *config.Static) (objstore.Backend, error) {
	timeout := time.Duration(cfg.Long("storage.request.timeout.ms")) * time.Millisecond
	if at.Directory != "" {
		return objstore.NewDir(at.Directory, timeout), nil
	}

	if at.Azure {
		container, host, _ := strings.Cut(at.Bucket, "@")
		store, err := objstore.NewAzure(objstore.AzureOptions{
			Host:      host,
			Container: container,
			Prefix:    at.Prefix,
			Endpoint:  cfg.String("storage.azure.endpoint"),
			Timeout:   timeout,
			Key:       cfg.String("storage.azure.account.key"),
			SASToken:  cfg.String("storage.azure.sas.token"),
		})
		if err != nil {
			return nil, err
		}
		return store, nil
	}

	opts := objstore.S3Options{
		Bucket:          at.Bucket,
		Prefix:          at.Prefix,
		KMSKey:          cfg.String("storage.s3.kms.key"),
		Timeout:         timeout,
		Endpoint:        cmp.Or(cfg.String("storage.s3.endpoint"), os.Getenv("AWS_ENDPOINT_URL_S3"), os.Getenv("AWS_ENDPOINT_URL")),
		Region:          cmp.Or(cfg.String("storage.s3.region"), os.Getenv("AWS_REGION"), os.Getenv("AWS_DEFAULT_REGION")),
		AccessKeyID:     cfg.String("storage.s3.access.key.id"),
		SecretAccessKey: cfg.String("storage.s3.secret.access.key"),
	}
	if cfg.IsSet("storage.s3.path.style") {
		opts.PathStyle = new(cfg.Bool("storage.s3.path.style"))
	}

	store, err := objstore.NewS3(opts)
	if err != nil {
		return nil, err
	}
	return store, nil
}

// checkOutsideLogDirs rejects a store in a log directory, where it could be mistaken for a stray partition and deleted.
func checkOutsideLogDirs(store string, logDirs []string) error {
	for _, dir := range logDirs {
		abs, err := filepath.Abs(dir)
		if err != nil {
			return err
		}
		if rel, err := filepath.Rel(abs, store); err == nil && filepath.IsLocal(rel) {
			return fmt.Errorf("storage.url must not be inside the log directory %s; choose another directory", dir)
		}
	}
	return nil
}

// Options configures a Storage. Only Store is required.
type Options struct {
	Store objstore.Store
	// CacheBytes is the memory budget of reads (storage.cache.bytes); 0 means 256 MiB. It can be exceeded by two batches
	// that are each larger than a third of it.
	CacheBytes int64
	// MaxDownloads limits the concurrent requests on behalf of clients; 0 means 64.
	MaxDownloads int
	// SegmentBytes limits the batches in an upload; 0 means MaxSegmentBytes.
	SegmentBytes int
	// Throttle limits the bytes downloaded for fetches (remote.log.manager.fetch.max.bytes.per.second). The owner may
	// change its rate at any time.
	Throttle *ratelimit.Limiter
	Metrics  *metrics.Storage

	// The simulator sets the following. By default they use the Go runtime and crypto/rand.
	Now   func() time.Time
	Rand  io.Reader // names objects; must be safe for concurrent use
	Sched sched.Scheduler
}

// Storage is a broker's access to remote logs.
type Storage struct {
	opts    Options
	ctx     context.Context // of downloads, which outlive the reads that start them
	cancel  context.CancelFunc
	store   observedStore
	cache   cache
	reads   pendingReads
	streams streams
	buffers sync.Pool // of *[]byte, for uploads
}

// New returns a Storage. It starts no goroutines and does not access the store.
func New(opts Options) *Storage {
	opts.CacheBytes = cmp.Or(opts.CacheBytes, 256<<20)
	opts.MaxDownloads = cmp.Or(opts.MaxDownloads, 64)
	opts.SegmentBytes = cmp.Or(opts.SegmentBytes, MaxSegmentBytes)
	if opts.Metrics == nil {
		opts.Metrics = new(metrics.Storage)
	}
	if opts.Now == nil {
		opts.Now = time.Now
	}
	if opts.Rand == nil {
		opts.Rand = rand.Reader
	}

	s := &Storage{opts: opts}
	s.ctx, s.cancel = context.WithCancel(context.Background())
	s.store.opts = &s.opts
	s.cache.init(&s.opts)
	s.reads.byKey = map[readKey]*pendingRead{}
	s.reads.slow = map[readKey]bool{}
	s.reads.damaged = map[metadata.PartitionID]readDamage{}
	opts.Metrics.State.Set(s.state)
	return s
}

// Close cancels all downloads and closes the store's idle connections.
func (s *Storage) Close() {
	s.cancel()
	if c, ok := s.opts.Store.(io.Closer); ok {
		_ = c.Close() // there is nothing to flush
	}
}

// Store returns the object store. Requests through it count towards the metrics and Health.
func (s *Storage) Store() objstore.Store { return &s.store }

// NewID returns a random ID for the name of an object.
func (s *Storage) NewID() (id wire.UUID, err error) {
	if _, err := io.ReadFull(s.opts.Rand, id[:]); err != nil {
		return id, fmt.Errorf("failed to generate an object name: %w", err)
	}
	return id, nil
}

func (s *Storage) state() metrics.StoreState {
	state := metrics.StoreState{CacheBytes: s.cache.reserved(), PendingReads: s.reads.count()}
	if health := s.Health(); health.Err != nil {
		state.FailingSeconds = s.opts.Now().Sub(health.Since).Seconds()
	}
	return state
}

// Package backupstore has the options, error messages and progress output of the commands that access backups in an object store
// from their own process.
package backupstore

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"maps"
	"os"
	"strings"

	"github.com/spf13/cobra"

	"github.com/brolga-io/brolga/internal/base/textfile"
	"github.com/brolga-io/brolga/internal/cli/native"
	"github.com/brolga-io/brolga/internal/cli/process"
	"github.com/brolga-io/brolga/internal/model/adminapi"
	"github.com/brolga-io/brolga/internal/model/config"
	"github.com/brolga-io/brolga/internal/model/wire"
	"github.com/brolga-io/brolga/internal/storage/remote/catalog"
	"github.com/brolga-io/brolga/internal/storage/remote/objstore"
	"github.com/brolga-io/brolga/internal/storage/remote/remotelog"
)

// Flags locates a store. Options take precedence over the configuration file, and the file over the environment variables.
type Flags struct {
	URL, Endpoint, Region, ConfigFile, StorageID string
}

// Register adds --from, --endpoint, --region and --storage-id to a command.
func (f *Flags) Register(cmd *cobra.Command) {
	cmd.Flags().StringVar(&f.URL, "from", "", "`URL` of the store that has the backups: "+config.StorageURLForms)
	cmd.Flags().StringVar(&f.Endpoint, "endpoint", "",
		"`URL` of an S3-compatible server (default: AWS_ENDPOINT_URL) or of Azure's Blob service")
	cmd.Flags().StringVar(&f.Region, "region", "", "`region` of the S3 bucket (default: AWS_REGION)")
	cmd.Flags().StringVar(&f.StorageID, "storage-id", "", "use the backups of the cluster with this storage `ID`, if the store has several")
}

// RegisterConfig adds --config, for commands that are not given a broker's configuration in another way.
func (f *Flags) RegisterConfig(cmd *cobra.Command) {
	cmd.Flags().StringVar(&f.ConfigFile, "config", "", "properties `file`, such as a broker's, with storage.url and other storage.* keys")
}

// Given reports whether the options name a store.
func (f *Flags) Given() bool { return f.URL != "" || f.ConfigFile != "" }

// Store is an object store that has backups.
type Store struct {
	objstore.Store
	URL string
	// StorageID is zero unless the backups of one cluster were selected.
	StorageID wire.UUID
	settings  map[string]string
	// Env, if set, receives a warning if the store is slow to respond.
	Env *process.Env
}

// Open returns the store without accessing it. defaults holds broker configs, such as the result of config.Static.Set, which apply
// if there is no --config; it may be nil. Without --from, the URL is storage.url.
func (f *Flags) Open(defaults map[string]string) (store *Store, err error) {
	settings := map[string]string{}
	maps.Copy(settings, defaults)
	if f.ConfigFile != "" {
		if settings, err = readSettings(f.ConfigFile); err != nil {
			return nil, fmt.Errorf("Failed to read %s: %w", f.ConfigFile, err)
		}
	}

	store = &Store{URL: cmp.Or(f.URL, settings["storage.url"]), settings: settings}
	if config.IsAzureURL(store.URL) && f.Region != "" {
		return nil, errors.New("A region applies only to S3. Remove the option.")
	}
	for key, value := range map[string]string{store.endpointKey(): f.Endpoint, "storage.s3.region": f.Region} {
		if value != "" {
			settings[key] = value
		}
	}

	if store.URL == "" {
		return nil, errors.New("No store was given, and storage.url is not set. Pass its URL, such as s3://bucket/prefix or file:///path.")
	}
	if f.StorageID != "" {
		if store.StorageID, err = wire.ParseUUID(f.StorageID); err != nil || store.StorageID.IsZero() {
			return nil, fmt.Errorf("Invalid storage ID %q. Run brolga backup list without --storage-id to see the IDs.", f.StorageID)
		}
	}

	if store.Store, err = remotelog.OpenURL(store.URL, settings); err != nil {
		return nil, fmt.Errorf("Failed to open the store: %w", err)
	}
	return store, nil
}

func (s *Store) endpointKey() string {
	if config.IsAzureURL(s.URL) {
		return "storage.azure.endpoint"
	}
	return "storage.s3.endpoint"
}

// OpenDestination returns the store to which the backups in source are copied. Without a configuration file, it has the endpoint
// and credentials of the source, but not its region or KMS key, which belong to a bucket.
func (f *Flags) OpenDestination(source *Store) (*Store, error) {
	defaults := maps.Clone(source.settings)
	for _, key := range []string{"storage.url", "storage.s3.region", "storage.s3.kms.key"} {
		delete(defaults, key)
	}

	destination, err := f.Open(defaults)
	if err != nil {
		return nil, err
	}

	sameURL := strings.TrimRight(destination.URL, "/") == strings.TrimRight(source.URL, "/")
	endpointKey := destination.endpointKey()
	if sameURL && destination.settings[endpointKey] == source.settings[endpointKey] {
		destination.Close()
		return nil, errors.New("The source and the destination are the same store.")
	}
	return destination, nil
}

// readSettings returns the store's settings in a properties file. The file need not be a complete broker configuration.
func readSettings(name string) (map[string]string, error) {
	all, err := config.ParseFile(name)
	if err != nil {
		return nil, err
	}

	// LoadFrom validates a whole broker configuration, so the store's keys are added to a valid one.
	props := config.Standalone()
	for key, value := range all {
		for _, prefix := range []string{"storage.", "remote.log.storage.", "rsm.config.", "config.providers"} {
			if strings.HasPrefix(key, prefix) {
				props[key] = value
			}
		}
	}

	cfg, err := config.LoadFrom(props, nil, config.Sources{Env: os.LookupEnv, File: textfile.Read})
	if err != nil {
		return nil, err
	}
	return cfg.Set(), nil
}

// Close closes the store's idle connections.
func (s *Store) Close() {
	if c, ok := s.Store.(io.Closer); ok {
		_ = c.Close() // there is nothing to flush
	}
}

// Backups lists the backups of the selected cluster, or else of all clusters.
func (s *Store) Backups(ctx context.Context) (entries []catalog.Entry, err error) {
	if s.Env != nil {
		defer s.Env.WarnIfSlow(slowStore).Stop()
	}

	if dir, ok := strings.CutPrefix(s.URL, "file://"); ok {
		if _, err := os.Stat(dir); err != nil { // the store would treat it as empty
			return nil, fmt.Errorf("Failed to list the backups in %s: %w", s.URL, err)
		}
	}

	if s.StorageID.IsZero() {
		entries, err = catalog.List(ctx, s.Store)
	} else {
		entries, err = catalog.ListStorage(ctx, s.Store, s.StorageID)
	}
	if err != nil {
		return nil, fmt.Errorf("Failed to list the backups in %s: %w", s.URL, Advise(err))
	}
	return entries, nil
}

// Select chooses a backup as catalog.Select does, and reads its descriptor. Its errors are suitable for printing.
func (s *Store) Select(ctx context.Context, at string) (catalog.Entry, *catalog.Descriptor, error) {
	entries, err := s.Backups(ctx)
	if err != nil {
		return catalog.Entry{}, nil, err
	}

	entry, err := s.SelectAmong(ctx, entries, at)
	if err != nil {
		return entry, nil, err
	}

	descriptor, err := catalog.Read(ctx, s.Store, entry)
	if errors.Is(err, catalog.ErrDamaged) {
		err = fmt.Errorf("%w; to use another backup, select it by name", err)
	}
	if err != nil {
		return entry, nil, fmt.Errorf("Failed to read backup %s: %w.", entry.ListedName(), Advise(err))
	}
	return entry, descriptor, nil
}

// SelectAmong is catalog.Select with an error that is suitable for printing. It does not choose between histories: if the backups
// belong to several, at must be the name of one.
func (s *Store) SelectAmong(ctx context.Context, entries []catalog.Entry, at string) (catalog.Entry, error) {
	entry, err := catalog.Select(entries, at)
	if err != nil {
		return entry, fmt.Errorf("Failed to select a backup in %s: %w.", s.URL, err)
	}
	if entry.Named(at) {
		return entry, nil
	}

	heads, err := catalog.Histories(ctx, s.Store, entries, entry)
	if err != nil {
		return entry, fmt.Errorf("Failed to select a backup in %s: %w.", s.URL, Advise(err))
	}
	if len(heads) == 0 {
		return entry, nil
	}

	lines := []string{"The backups in " + s.URL + " seem to belong to different histories, " +
		"as after a rollback of the cluster's disks or a quorum recovery. These are the newest of each:"}
	for _, head := range heads {
		lines = append(lines, "  "+adminapi.DescribeBackup(head.ListedName(), head.TimeMs, head.Bytes))
	}
	return entry, fmt.Errorf("%w\nChoose a backup by name; for a restore, with --at NAME. brolga backup list --from %s shows them all.",
		native.ErrorOf(lines...), s.URL)
}

// Advise adds what the user of a command should check to an error of the store. It returns other errors unchanged.
func Advise(err error) error {
	for _, known := range []struct {
		cause  error
		advice string
	}{
		{objstore.ErrNoBucket, "check the URL and the endpoint"},
		{objstore.ErrNoCredentials,
			"this command accesses the store itself, so it needs a working AWS profile, or AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY"},
		{objstore.ErrCredentials, "check AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY, and the endpoint if the server is not Amazon S3"},
		{objstore.ErrDenied, "check the URL and the permissions of your credentials"},
		{objstore.ErrRegion, "specify the bucket's region"},
		{objstore.ErrUnreachable, "check the endpoint and that the server is running"},
		{objstore.ErrTimeout, "check that the store is running and reachable"},
	} {
		if errors.Is(err, known.cause) && !objstore.HasAdvice(err) {
			return fmt.Errorf("%w; %s", err, known.advice)
		}
	}
	return err
}

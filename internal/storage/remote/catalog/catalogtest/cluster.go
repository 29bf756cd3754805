// Package catalogtest writes real backups to a store, for tests that need no running cluster.
package catalogtest

import (
	"testing"
	"time"

	"github.com/brolga-io/brolga/internal/base/vfs/vfstest"
	"github.com/brolga-io/brolga/internal/model/batch"
	"github.com/brolga-io/brolga/internal/model/metadata"
	"github.com/brolga-io/brolga/internal/model/wire"
	"github.com/brolga-io/brolga/internal/storage/commitlog"
	"github.com/brolga-io/brolga/internal/storage/remote/catalog"
	"github.com/brolga-io/brolga/internal/storage/remote/objstore"
	"github.com/brolga-io/brolga/internal/storage/remote/remotelog"
)

// Cluster has the topic "orders" with two partitions.
type Cluster struct {
	StorageID wire.UUID
	Image     *metadata.Image
	// Now is the time of the next backup. Each backup advances it by an hour, starting at 2026-01-31T10:00:00.5Z.
	Now time.Time
	// Partitions has the remote logs that the next backup includes.
	Partitions []catalog.Partition
	// Defaults is as in catalog.Descriptor.
	Defaults map[string]string

	t       testing.TB
	storage *remotelog.Storage
	src     *commitlog.Log // the records of both partitions
}

// New returns a cluster without records.
func New(t testing.TB, store objstore.Store, storageID wire.UUID) *Cluster {
	c := &Cluster{
		StorageID: storageID,
		Image:     metadata.Empty(),
		Now:       time.Date(2026, 1, 31, 10, 0, 0, 5e8, time.UTC),
		t:         t,
		storage:   remotelog.New(remotelog.Options{Store: store}),
	}

	topicID := wire.UUID{2}
	c.Apply(
		&wire.FeatureLevelRecord{Name: metadata.MetadataVersion, FeatureLevel: 20},
		&wire.TopicRecord{Name: "orders", TopicId: topicID},
		&wire.StorageRecord{StorageId: storageID, Version: 1},
	)
	for i := range int32(2) {
		c.Apply(&wire.PartitionRecord{TopicId: topicID, PartitionId: i, Replicas: []int32{1}, Isr: []int32{1}, Leader: 1})
		c.Partitions = append(c.Partitions, catalog.Partition{
			Key: metadata.PartitionID{TopicID: topicID, Partition: i},
			Log: metadata.RemoteLog{LastEpoch: -1},
		})
	}

	fs, cfg := vfstest.NewMem(), commitlog.DefaultConfig()
	c.must(fs.MkdirAll("orders-0", 0o755))
	var err error
	c.src, err = commitlog.Open("orders-0", commitlog.Options{
		Config:        &cfg,
		RecoveryPoint: commitlog.Unknown,
		Env:           &commitlog.Env{FS: fs, Now: func() int64 { return 0 }, FDs: commitlog.NewFDCache(8)},
	})
	c.must(err)
	return c
}

func (c *Cluster) must(err error) {
	c.t.Helper()
	if err != nil {
		c.t.Fatal(err)
	}
}

// Apply applies records to the image.
func (c *Cluster) Apply(records ...wire.Record) {
	c.t.Helper()
	var err error
	c.Image, _, err = c.Image.Apply(records, c.Image.EndOffset()+int64(len(records)), 1)
	c.must(err)
}

// Upload adds segments of one record each to a partition, and returns the names of their objects.
func (c *Cluster) Upload(partition, segments int) (names []string) {
	c.t.Helper()
	p := &c.Partitions[partition]
	for range segments {
		b := batch.NewBuilder(batch.NoProducer())
		b.Append(1, nil, []byte("a record"))
		_, err := c.src.Append(0, b.Build(nil), commitlog.AppendCheck{})
		c.must(err)

		p.Log, err = c.storage.Log(c.StorageID, p.Key, p.Log).Upload(c.t.Context(), c.src, p.Log.EndOffset+1, 0)
		c.must(err)
		names = append(names, remotelog.Object{ID: p.Log.Manifest.Object}.Name(c.StorageID))
	}
	return names
}

// Backup uploads, publishes and registers a descriptor.
func (c *Cluster) Backup(name string, complete bool) *catalog.Descriptor {
	c.t.Helper()
	id, err := c.storage.NewID()
	c.must(err)

	descriptor := &catalog.Descriptor{
		Backup:     metadata.Backup{ID: id, Name: name, TimeMs: c.Now.UnixMilli(), Complete: complete},
		StorageID:  c.StorageID,
		ClusterID:  "cluster",
		Image:      c.Image,
		Partitions: append([]catalog.Partition(nil), c.Partitions...),
	}
	descriptor.Defaults = c.Defaults

	c.must(catalog.Upload(c.t.Context(), c.storage.Store(), descriptor))
	c.must(catalog.Publish(c.t.Context(), c.storage.Store(), descriptor))
	c.Apply(new(descriptor.Record()))
	c.Now = c.Now.Add(time.Hour)
	return descriptor
}

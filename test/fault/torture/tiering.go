package main

import (
	"fmt"
	"net"
	"path/filepath"
	"strings"

	"github.com/twmb/franz-go/pkg/kadm"

	"github.com/brolga-io/brolga/test/fault/torture/cluster"
	"github.com/brolga-io/brolga/test/framework/s3"
)

// tiered reports whether the round's topics use tiered storage.
func (s config) tiered() bool { return s.has("store") }

// tieredTopicConfigs returns the configs with which records leave the brokers' disks within seconds.
func tieredTopicConfigs() map[string]*string {
	return map[string]*string{
		"remote.storage.enable": kadm.StringPtr("true"), "retention.ms": kadm.StringPtr("-1"),
		"segment.ms": kadm.StringPtr("1000"), "local.retention.bytes": kadm.StringPtr("1"),
	}
}

// configureStore prepares the S3 server and points the nodes to it. Garbage collection runs every few seconds.
func (r *round) configureStore(o *cluster.Options) error {
	binary, err := s3.Binary(".")
	if err != nil {
		return err
	}
	address := strings.TrimSuffix(o.Listen(), ":0") + ":9000"
	if !o.Isolated {
		l, err := net.Listen("tcp", o.Listen())
		if err != nil {
			return err
		}
		defer l.Close()
		address = l.Addr().String()
	}
	r.store = &s3.Server{Binary: binary, Dir: filepath.Join(r.dir, "s3"), Address: address}
	for _, property := range append(r.store.Properties(), "storage.request.timeout.ms=3000", "storage.gc.interval.ms=3000",
		"storage.cache.bytes=1048576", "remote.log.manager.task.interval.ms=500", "remote.log.manager.task.retry.backoff.max.ms=1000",
		"log.retention.check.interval.ms=500") {
		key, value, _ := strings.Cut(property, "=")
		o.Properties[key] = value
	}
	return nil
}

// evictedRecords returns an error unless every final replica has evicted records, which the final read must then have
// fetched from the store.
func (r *round) evictedRecords() error {
	for _, replica := range r.h.Replicas {
		if replica.Final && replica.Start == 0 {
			return fmt.Errorf("the replica of %v on node %d has evicted nothing", replica.Partition, replica.Node)
		}
	}
	return nil
}

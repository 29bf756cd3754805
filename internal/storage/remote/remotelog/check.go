package remotelog

import (
	"bytes"
	"context"
	"encoding/hex"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/brolga-io/brolga/internal/model/metadata"
	"github.com/brolga-io/brolga/internal/model/wire"
	"github.com/brolga-io/brolga/internal/storage/remote/objstore"
)

const (
	checkPrefix = "check/"
	// checkMaxAge is the age at which the object of an interrupted check is removed.
	checkMaxAge = time.Hour
	// maxOtherChecks limits the objects of other checks that one check considers for removal.
	maxOtherChecks = 100
	// checkedLogs is the number of missing manifests from which a store is assumed to be the wrong one.
	checkedLogs = 3
)

// Check writes, reads, lists and deletes a small object. Its error names the step that failed and, if the cause is known,
// the setting to correct.
func (s *Storage) Check(ctx context.Context) error {
	id, err := s.NewID()
	if err != nil {
		return err
	}

	name := checkName(id)
	if err := s.store.Put(ctx, name, id[:]); err != nil {
		return advise(err)
	}

	// The objects are deleted even if the check has failed. The first error is returned.
	leftovers, err := s.checkObject(ctx, name, id[:])
	for _, name := range append(leftovers, name) {
		if deleteErr := s.store.Delete(ctx, name); err == nil {
			err = deleteErr
		}
	}
	return advise(err)
}

// checkObject checks that an object can be read and listed. It also returns the objects that earlier checks left behind.
func (s *Storage) checkObject(ctx context.Context, name string, content []byte) (leftovers []string, err error) {
	// A range in the middle of the object shows whether the store honors ranges. Both requests bypass s.store, so that a wrong result is
	// recorded as a failure.
	const skip = 4
	buf := make([]byte, len(content)-2*skip)
	if err = s.opts.Store.Get(ctx, name, skip, buf); errors.Is(err, ErrMissing) {
		err = fmt.Errorf("the store cannot find %s after writing it, but it must be strongly consistent", name)
	} else if err == nil && !bytes.Equal(buf, content[skip:len(content)-skip]) {
		err = fmt.Errorf("the store returned corrupt data for %s", name)
	}
	if s.store.record(getOp, len(buf), err) != nil {
		return nil, err
	}

	var others []objstore.Object
	var own objstore.Object
	err = s.opts.Store.List(ctx, checkPrefix, func(o objstore.Object) error {
		if o.Name == name {
			own = o
			return nil
		}
		id, err := hex.DecodeString(strings.TrimPrefix(o.Name, checkPrefix))
		fromCheck := err == nil && len(id) == len(content) && o.Size == int64(len(content))
		if fromCheck && len(others) < maxOtherChecks {
			others = append(others, o)
		}
		return nil
	})
	if err == nil && own.Name == "" {
		err = fmt.Errorf("the store does not list %s after writing it, but it must be strongly consistent", name)
	}

	// The age is relative to this check's object, so that only the store's clock matters.
	for _, o := range others {
		if own.Modified.Sub(o.Modified) > checkMaxAge {
			leftovers = append(leftovers, o.Name)
		}
	}
	return leftovers, s.store.record(listOp, 0, err)
}

// CheckShared checks that the store has the cluster's remote logs. It detects a working store that is not the one to
// which the other brokers upload. It samples the partitions of every leader, because a broker with a store of its own can
// still read the logs that it has uploaded itself.
func (s *Storage) CheckShared(ctx context.Context, image *metadata.Image) error {
	samples := map[int32][]metadata.PartitionID{}
	for key, pointer := range image.RemoteLogs() {
		leader := image.TopicByID(key.TopicID).Partition(key.Partition).Leader
		if !pointer.Empty() && len(samples[leader]) < checkedLogs {
			samples[leader] = append(samples[leader], key)
		}
	}

	for _, leader := range slices.Sorted(maps.Keys(samples)) {
		if err := s.findAnyManifest(ctx, image, samples[leader]); err != nil {
			return advise(err)
		}
	}
	return nil
}

// findAnyManifest reads the manifests of remote logs until it finds one that is not missing. Only a corrupt manifest
// results in a *DamageError.
func (s *Storage) findAnyManifest(ctx context.Context, image *metadata.Image, keys []metadata.PartitionID) (err error) {
	for _, key := range keys {
		pointer, _ := image.RemoteLog(key.TopicID, key.Partition)
		_, err = s.Log(image.Storage().ID, key, pointer).access(ctx, fresh).root()
		if !errors.Is(err, ErrMissing) {
			return err
		}
	}
	if err != nil {
		return fmt.Errorf("the store does not have this cluster's data; "+
			"check that storage.url and the endpoint are the same on all brokers: %w", errors.Unwrap(err))
	}
	return nil
}

func checkName(id wire.UUID) string { return fmt.Sprintf("%s%x", checkPrefix, id[:]) }

// LeaveProbe writes an object by which other brokers can determine whether they share this store. Check removes a forgotten one.
func (s *Storage) LeaveProbe(ctx context.Context) (wire.UUID, error) {
	id, err := s.NewID()
	if err == nil {
		err = s.store.Put(ctx, checkName(id), id[:])
	}
	return id, advise(err)
}

// FindProbe returns an error unless the store has the object of LeaveProbe.
func (s *Storage) FindProbe(ctx context.Context, id wire.UUID) error {
	err := s.store.Get(ctx, checkName(id), 0, make([]byte, 1))
	if errors.Is(err, ErrMissing) {
		return errors.New("the store is not shared: it lacks an object that another broker has just written; " +
			"storage.url must lead to the same bucket or shared file system on all brokers")
	}
	return advise(err)
}

// RemoveProbe deletes the object of LeaveProbe.
func (s *Storage) RemoveProbe(ctx context.Context, id wire.UUID) error {
	return advise(s.store.Delete(ctx, checkName(id)))
}

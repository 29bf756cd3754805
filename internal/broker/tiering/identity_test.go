package tiering

import (
	"errors"
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/brolga-io/brolga/internal/model/adminapi"
	"github.com/brolga-io/brolga/internal/model/wire"
	"github.com/brolga-io/brolga/internal/storage/remote/objstore"
)

func (b *broker) storeError() string { return b.m.Status(adminapi.StorageStatusQuery{}).Error }

func TestStoreWithoutIdentityIsLeftAlone(t *testing.T) {
	run(t, "", func(b *broker) {
		b.create(1, "")
		b.produce(0, 25)
		b.pass(5 * tick)
		b.lose(b.store.Names(identityPrefix(storageID))...)
		before := b.store.Names("")

		b.configure("local.retention.bytes=1")
		b.produce(0, 10)
		b.pass(2 * time.Minute)
		b.expect(0, 20, 0)
		_, repairErr := b.m.Repair(accepting(0, 100))
		store := b.m.Storage().Store()
		for i, err := range []error{
			repairErr, errors.New(b.storeError()), store.Delete(t.Context(), before[0]), store.Get(t.Context(), "absent", 0, make([]byte, 1)),
			store.List(t.Context(), "", func(objstore.Object) error { return nil }),
		} {
			if !strings.Contains(fmt.Sprint(err), "not the cluster's store") || errors.Is(err, objstore.ErrNotFound) {
				t.Errorf("request %d: %v", i, err)
			}
		}
		if after := b.store.Names(""); !slices.Equal(before, after) {
			t.Errorf("the store changed from %v to %v", before, after)
		}

		must(b.m.Adopt(adminapi.AdoptStore{Apply: true}))
		b.pass(time.Minute)
		if b.expect(0, 30, 30); b.storeError() != "" {
			t.Error(b.storeError())
		}
	})
}

func TestUpgradeDoesNotIdentifyAnEmptyStore(t *testing.T) {
	run(t, "", func(b *broker) {
		b.create(1, "")
		b.produce(0, 25)
		b.pass(5 * tick)
		b.lose(b.store.Names("")...)
		b.apply(&wire.StorageRecord{StorageId: storageID, Version: 2}) // as a development build without identities left it
		b.pass(2 * time.Minute)
		_, err := b.m.Adopt(adminapi.AdoptStore{Apply: true})
		if err == nil {
			t.Error("the store was adopted, want an error")
		}
		if names := b.store.Names(""); len(names) > 0 {
			t.Errorf("the store has %v, want nothing", names)
		}
		if got, want := b.storeError(), "not the cluster's store"; !strings.Contains(got, want) {
			t.Errorf("the status has the error %q, want %q", got, want)
		}
	})
}

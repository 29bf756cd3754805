package tiering

import (
	"context"
	"testing"
	"time"

	"github.com/brolga-io/brolga/internal/model/metadata"
	"github.com/brolga-io/brolga/internal/model/wire"
)

func TestBackupExtendsThePointer(t *testing.T) {
	run(t, "", func(b *broker) {
		b.create(1, "")
		b.produce(0, 5)
		key := metadata.PartitionID{TopicID: topicID}
		extend := func(base metadata.RemoteLog, to int64) {
			b.m.ExtendRemoteLog(b.t.Context(), key, 0, base, must(b.m.storage.Log(storageID, key, base).Upload(b.t.Context(), b.log(), to, 0)))
		}
		empty := b.pointer(0)
		extend(empty, 2) // in the active segment
		b.expect(0, 2, 0)
		extend(empty, 3) // from an outdated pointer
		b.expect(0, 2, 0)
		b.configure("remote.log.copy.disable=true")
		extend(b.pointer(0), 4)
		b.expect(0, 2, 0)
		b.expectIntact()
	})
}

// A broker that is shutting down receives no more metadata, and waits for its backup to end before it closes the manager.
func TestExtensionEndsWithTheBackup(t *testing.T) {
	run(t, "", func(b *broker) {
		b.create(1, "")
		b.produce(0, 5)
		key, base := metadata.PartitionID{TopicID: topicID}, b.pointer(0)
		next := must(b.m.storage.Log(storageID, key, base).Upload(b.t.Context(), b.log(), 2, 0))
		ctx, cancel := context.WithCancel(b.t.Context())
		defer cancel()
		hang := make(chan struct{})
		defer close(hang)
		b.interceptUpdates(func(*wire.UpdateRemoteLogsRequest) (before, after error) {
			cancel()
			<-hang
			return nil, nil
		})
		began := time.Now()
		if b.m.ExtendRemoteLog(ctx, key, 0, base, next); ctx.Err() == nil || time.Since(began) > time.Second {
			b.t.Errorf("returned after %v, with context error %v", time.Since(began), ctx.Err())
		}
	})
}

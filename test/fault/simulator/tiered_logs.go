package simulator

import (
	"crypto/sha256"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/brolga-io/brolga/internal/model/adminapi"
	"github.com/brolga-io/brolga/internal/model/batch"
	"github.com/brolga-io/brolga/internal/model/metadata"
	"github.com/brolga-io/brolga/internal/model/wire"
	"github.com/brolga-io/brolga/internal/storage/remote/objstore/objstoretest"
	"github.com/brolga-io/brolga/internal/storage/remote/remotelog"
	"github.com/brolga-io/brolga/test/framework/history"
)

// The invariants of tiered storage:
//
//	T1 existence:    every object that a committed pointer references exists and is readable.
//	T2 content:      a remote log has no gaps, never changes, and consists of committed records.
//	T3 no skip:      a fetch continues exactly at the requested offset.
//	T4 range:        no offset between the log start offset and the high watermark is out of range.
//	T5 log start:    the log start offset never passes what retention, DeleteRecords or disabling allow.
//	T6 availability: untiered topics do not depend on the store.
//	T7 progress:     uploads, eviction and retention catch up once the faults have ended.
//	T8 leaks:        every unreferenced object is deleted in the end.
//	T9 timestamps:   a lookup finds the first record at or after a timestamp, wherever it is stored.
//	T10 repair:      a damaged object costs at most its own records. T1 is suspended until it has been repaired.
//	T11 identity:    nothing is written to a store that is not the cluster's.

// remoteReader is the consumer in the history that reads each remote segment when its pointer is committed. The checkers
// of package history then verify that these records were committed, and that they are never lost or replaced.
const remoteReader = "the remote log"

// remoteLogs follows the committed pointers, and reads what they reference without going through any broker.
type remoteLogs struct {
	t     *tier
	image *metadata.Image // the newest that any node has applied
	logs  []*remoteLog
	byKey map[metadata.PartitionID]*remoteLog
	due   bool // verifyAll is scheduled
}

// remoteLog is what is known about a tiered partition.
type remoteLog struct {
	key     metadata.PartitionID
	topic   string
	at      history.Partition
	pointer metadata.RemoteLog // zero if there is none
	batches []remoteBatch      // all that were ever in the remote log, by offset
	allowed int64              // the highest legitimate log start offset
	damage  *damage
	holes   []adminapi.OffsetRange // whose loss the operator has accepted
}

type remoteBatch struct {
	history.Batch
	size         int
	maxTimestamp int64
}

func newRemoteLogs(t *tier) *remoteLogs {
	return &remoteLogs{t: t, image: metadata.Empty(), byKey: map[metadata.PartitionID]*remoteLog{}}
}

func (r *remoteLogs) of(t *metadata.Topic, number int32) *remoteLog {
	return r.named(t.Name, t.ID, number)
}

func (r *remoteLogs) named(topic string, id wire.UUID, number int32) *remoteLog {
	key := metadata.PartitionID{TopicID: id, Partition: number}
	if r.byKey[key] == nil {
		r.byKey[key] = &remoteLog{key: key, topic: topic, at: r.t.w.seen.at(topic, id, number)}
		r.logs = append(r.logs, r.byKey[key])
	}
	return r.byKey[key]
}

func (l *remoteLog) allow(start int64) { l.allowed = max(l.allowed, start) }

// committed is called with each image that is newer than all before it.
func (r *remoteLogs) committed(image *metadata.Image) {
	r.image = image
	for _, l := range r.logs {
		if _, ok := image.RemoteLog(l.key.TopicID, l.key.Partition); !ok && l.pointer.Version != 0 {
			l.allow(l.pointer.EndOffset) // tiering was disabled or the topic deleted
			l.pointer = metadata.RemoteLog{}
		}
	}
	for key, next := range image.RemoteLogs() {
		if l := r.of(image.TopicByID(key.TopicID), key.Partition); next != l.pointer {
			r.moved(l, next)
		}
	}
}

// moved checks a new pointer.
func (r *remoteLogs) moved(l *remoteLog, next metadata.RemoteLog) {
	w, old := r.t.w, l.pointer
	w.note("%v: remote log [%d, %d) of %d bytes, last epoch %d, version %d", l.at, next.StartOffset, next.EndOffset, next.Bytes,
		next.LastEpoch, next.Version)
	l.pointer = next
	if next.StartOffset > l.allowed {
		w.fail("T5 log start: the pointer of %v starts at %d, but only %d is allowed", l.at, next.StartOffset, l.allowed)
	}
	if old.Version != 0 && next.StartOffset > old.StartOffset {
		r.t.counts.Expirations++
	}
	if next.Manifest != old.Manifest && !next.Empty() {
		r.t.counts.Uploads++
		r.verify(r.newReader(nil), l, max(next.StartOffset, min(old.EndOffset, next.EndOffset-1)))
	}
}

// verifySoon schedules verifyAll after an object may have been deleted.
func (r *remoteLogs) verifySoon() {
	if !r.due {
		r.due = true
		r.t.w.after(200*time.Millisecond, nil, "verify", func() {
			r.due = false
			r.verifyAll()
		})
	}
}

// verifyAll reads every remote log from start to end, and returns the names of the objects that this requires.
func (r *remoteLogs) verifyAll() map[string]bool {
	names := map[string]bool{}
	reader := r.newReader(names)
	for _, l := range r.logs {
		r.verify(reader, l, l.pointer.StartOffset)
	}
	return names
}

// newReader returns a reader without faults or latency, whose cache starts empty. It adds the objects that it reads to
// names, unless that is nil.
func (r *remoteLogs) newReader(names map[string]bool) *remotelog.Storage {
	store := &objstoretest.Client{Bucket: r.t.bucket, Inject: func(_ objstoretest.Op, name string) objstoretest.Fault {
		if names != nil {
			names[name] = true
		}
		return objstoretest.Fault{}
	}}
	return remotelog.New(remotelog.Options{Store: store, Sched: checkerScheduler()})
}

// verify checks T1 and T2 on a remote log, from an offset to its end.
func (r *remoteLogs) verify(reader *remotelog.Storage, l *remoteLog, from int64) {
	w, log := r.t.w, reader.Log(r.image.Storage().ID, l.key, l.pointer)
	for next := from; next < l.pointer.EndOffset; {
		q := remotelog.Query{Offset: next, MaxOffset: l.pointer.EndOffset, MaxBytes: 1 << 20, MinOneBatch: true}
		records, err := log.Read(q, nil)
		if errors.Is(err, remotelog.ErrPending) { // the download has already ended
			records, err = log.Read(q, nil)
		}
		if d, ok := errors.AsType[*remotelog.DamageError](err); ok && l.damage != nil {
			next = d.To
			continue
		}
		if err != nil || len(records.Bytes) == 0 {
			w.fail("T1 existence: %v@%d is unreadable in the remote log %+v: %v", l.at, next, l.pointer, err)
			return
		}
		err = eachBatch(records.Bytes, func(h batch.Header, raw []byte, values []string) {
			if h.Count == 0 && l.abandoned(next, h.NextOffset()) {
				next = h.NextOffset()
				return
			}
			if h.BaseOffset > next || h.LastOffset() < next {
				w.fail("T2 content: the remote log of %v continues at %d instead of %d", l.at, h.BaseOffset, next)
			}
			next = h.LastOffset() + 1
			r.add(l, remoteBatch{history.Batch{
				Base: h.BaseOffset, Last: h.LastOffset(), Epoch: h.PartitionLeaderEpoch, Hash: sha256.Sum256(raw), Values: values,
			}, len(raw), h.MaxTimestamp})
			if next == l.pointer.EndOffset && h.PartitionLeaderEpoch != l.pointer.LastEpoch {
				w.fail("T2 content: the last remote batch of %v has epoch %d, but the pointer is %+v", l.at, h.PartitionLeaderEpoch, l.pointer)
			}
		})
		records.Release()
		if err != nil {
			w.fail("T2 content: %v@%d: %v", l.at, next, err)
			return
		}
	}
}

// add records a batch of a remote log, or compares it with the one seen earlier.
func (r *remoteLogs) add(l *remoteLog, b remoteBatch) {
	w := r.t.w
	i := l.search(b.Base)
	if i < len(l.batches) && l.batches[i].Base <= b.Last {
		if l.batches[i].Hash != b.Hash {
			w.fail("T2 content: the remote batch at %v@%d has changed from %v to %v", l.at, b.Base, l.batches[i].Values, b.Values)
		}
		return
	}
	l.batches = slices.Insert(l.batches, i, b)
	for k, value := range b.Values {
		w.seen.h.Polls = append(w.seen.h.Polls, history.Poll{
			Partition: l.at, Consumer: remoteReader, Offset: b.Base + int64(k), Epoch: b.Epoch, Value: value, At: w.now(),
		})
	}
}

// search returns the index of the first batch that ends at or after offset.
func (l *remoteLog) search(offset int64) int {
	i, _ := slices.BinarySearchFunc(l.batches, offset, func(b remoteBatch, offset int64) int { return int(b.Last - offset) })
	return i
}

// asReplicas returns the remote logs in a form in which the checkers compare their batches with those of the replicas.
func (r *remoteLogs) asReplicas() (all []history.Replica) {
	for _, l := range r.logs {
		if len(l.batches) == 0 || strings.HasPrefix(l.at.Topic, lossyTopic) {
			continue
		}
		one := history.Replica{Partition: l.at, When: fmt.Sprint("in ", remoteReader), HighWatermark: l.batches[len(l.batches)-1].Last + 1}
		for _, b := range l.batches {
			one.Batches = append(one.Batches, b.Batch)
		}
		all = append(all, one)
	}
	return all
}

package share

import (
	"bytes"
	"errors"
	"hash/maphash"

	"github.com/brolga-io/brolga/internal/broker/memory"
	"github.com/brolga-io/brolga/internal/model/batch"
	"github.com/brolga-io/brolga/internal/model/wire"
)

const (
	// keyReadBytes limits one read of the log for keys, unless its first batch is larger.
	keyReadBytes = 1 << 20
	// keyReadMs is the time after which a poll starts to decode no further batch.
	keyReadMs = 50
	// unreadableRetryMs is the time between attempts to decode a batch, each of which may take seconds.
	unreadableRetryMs = 60_000
	// maxCopiedBytes limits the copies of records in one keyIndex.
	maxCopiedBytes = 8 << 20
	// maxNodeCopiedBytes limits them in all indexes of a node. One index may grow only to 1/copyShare of what is free, so that stuck
	// partitions leave some for those that come later.
	maxNodeCopiedBytes = 192 << 20
	copyShare          = 16
	// A key index grows only while its user holds less than 1/indexDivisor of the memory for clients.
	indexDivisor = 3
	// Backlogs grow beyond one window only while it holds less than 1/backlogDivisor, so that they leave room for the heads of other
	// partitions.
	backlogDivisor = 2 * indexDivisor
	// minKeys is the number of keys that a share partition may have without a charge, so that it advances even if memory is short.
	minKeys = 4
)

// readKeys reads the keys of the session's partitions up to their limits, so that a key is found however many blocked records precede it.
// It comes before any acquisition, because the locks could expire while it waits for memory or for a decoder.
func (f *fetchState) readKeys() {
	deadlineMs := f.leader.nowMs() + keyReadMs
	for entries := f.session.entries; len(entries) > 0; {
		var unfinished []*sessionEntry
		for _, entry := range entries {
			if entry.partition == nil || entry.dropped {
				continue
			}
			if f.leader.nowMs() > deadlineMs {
				f.waiter.wake() // the next poll continues
				return
			}

			claimed, ok, err := entry.partition.claim(f, keyReadBytes, forKeys)
			entry.keysErr = err
			if ok && f.index(&claimed, deadlineMs) {
				unfinished = append(unfinished, entry)
			}
		}
		entries = unfinished
	}
}

// planRead returns a reader and the offset, at or after lowest, from which it must read: a stale head, or else the first unknown key. The
// reader is nil if a limit has been reached, or if reading would be in vain.
func (x *keyIndex) planRead(f *fetchState, lowest int64) (_ *keyReader, from int64) {
	locks := f.config.Locks
	if from, stale := x.nextStale(locks, lowest); stale {
		reader := x.newReader(2*int(locks), 1)
		reader.again = true
		return reader, from
	}

	room, known := x.room(f.config), len(x.entries)+x.blocked.records
	if room == 0 || (x.stopped() && f.leader.nowMs() < x.retryMs) {
		return nil, 0
	}
	if x.blocked.records >= int(locks) && !f.meter.Account().RetainSpare(0, backlogDivisor) {
		x.starved = true
		return nil, 0
	}
	return x.newReader(room, minKeys-known), x.next
}

// index adds the keys of a claim to its partition's index, and releases the claim. It reports whether there may be more to read.
func (f *fetchState) index(claimed *claim, deadlineMs int64) (more bool) {
	reader, index := claimed.keys, claimed.keys.index
	finish := reader.begin(f, claimed.from, indexDivisor)
	reader.read(claimed, deadlineMs)
	claimed.records.Release()

	p := claimed.partition
	p.mu.Lock()
	defer p.mu.Unlock()
	defer finish()
	defer p.unclaimLocked(&f.waiter, false)

	// The partition may have been closed, or the setting changed, while the mutex was released.
	if p.closed != nil || p.records.keys != index {
		return false
	}

	advanced := reader.next > claimed.from
	if reader.again {
		reader.handOver(0)
		p.records.refreshKeys(reader.found, claimed.from, reader.next)
		index.doWithoutCopies(reader.unreadable)
	} else {
		reader.handOver(blockedBytes)
		p.records.addKeys(reader.found, reader.next)
		index.starved, index.unreadable, index.retryMs = reader.starved, reader.unreadable, f.leader.nowMs()+unreadableRetryMs
		advanced = index.next > claimed.from
	}

	// No event may follow, although there are new heads or more keys to read.
	if advanced {
		p.wakeLocked(nil)
	}
	return advanced && (reader.again || index.next < claimed.end)
}

// doWithoutCopies lets the stale heads in a batch that cannot be decoded any more be delivered as they are stored. Their keys are known,
// so they fail like any bad record. span may be nil.
func (x *keyIndex) doWithoutCopies(span *batchSpan) {
	if span == nil {
		return
	}
	heads := x.headsIn(&offsetRange{first: span.first, last: span.last})
	for i := range heads {
		heads[i].batchCount = span.count
	}
}

// keyReader reads keys from the log without the partition's mutex.
type keyReader struct {
	index *keyIndex // must not be accessed without the mutex
	seed  maphash.Seed
	again bool // it reads records whose keys are known
	// room is the number of records to read, and copyRoom the number of bytes that may still be copied.
	room, copyRoom int
	freeRoom       int // the room if no memory is left

	fetch    *fetchState
	account  *memory.Account
	reserved int64 // bytes charged to account
	starved  bool  // see keyIndex

	found      []keyEntry
	next       int64      // the first offset that has not been examined
	unreadable *batchSpan // the batch at next, if it cannot be decoded
}

// newReader returns a reader for room records, or for freeRoom if memory is short.
func (x *keyIndex) newReader(room, freeRoom int) *keyReader {
	copyLimit := min(int(maxNodeCopiedBytes-x.nodeCopied.Load())/copyShare, maxCopiedBytes)
	return &keyReader{index: x, seed: x.seed, room: room, freeRoom: freeRoom, copyRoom: max(copyLimit-x.copied, 0)}
}

// handOver leaves it to the found entries to release their size, and extra bytes each.
func (k *keyReader) handOver(extra int64) {
	for _, e := range k.found {
		k.reserved -= e.size() + extra
	}
}

// begin reserves memory for reading from an offset, as RetainSpare allows for divisor. finish releases what no entry has taken over.
func (k *keyReader) begin(f *fetchState, from, divisor int64) (finish func()) {
	k.fetch, k.next = f, from
	// Concurrent readers may all have counted on the same free bytes.
	copyRoom := int64(k.copyRoom)
	if f.leader.copiedBytes.Add(copyRoom) > maxNodeCopiedBytes {
		k.copyRoom = 0
	}
	k.reserve(f.meter.Account(), divisor)

	return func() {
		k.account.Release(k.reserved)
		f.leader.copiedBytes.Add(-copyRoom)
	}
}

// reserve charges the most that the reader may keep. If that does not fit, the reader does without copies, then with fewer keys, and
// finally with freeRoom. Since the first step asks for everything at once, copies leave room for keys.
func (k *keyReader) reserve(account *memory.Account, divisor int64) {
	for k.room > 0 {
		if size := int64(k.room*(keyEntryBytes+blockedBytes) + k.copyRoom); account.RetainSpare(size, divisor) {
			k.account, k.reserved = account, size
			return
		}

		if k.copyRoom == 0 {
			k.room, k.starved = k.room/2, true
		}
		k.copyRoom = 0
	}

	// This is no rejection, because the fetch succeeds. If the smaller window stops the group, it is reported as full.
	k.room, k.copyRoom = k.freeRoom, 0
}

// errEnough ends the iteration over batches.
var errEnough = errors.New("enough keys were read")

// read examines the claimed batches until the room or the time is used up. After a failure to read the log, a later poll tries again.
func (k *keyReader) read(claimed *claim, deadlineMs int64) {
	meter, source := k.fetch.meter, claimed.partition.source
	defer meter.Shrink(meter.Reserved())
	if k.room <= 0 || meter.Reserve(int64(claimed.records.Len())) != nil {
		return
	}

	batches := k.fetch.leader.buffer(claimed.records.Len())
	defer k.fetch.leader.buffers.Put(batches)
	err := claimed.records.CopyTo(*batches)
	if err == nil {
		headers := headerReader{aborted: claimed.aborted}
		err = batch.ForEach(*batches, func(header batch.Header, raw []byte) error {
			span := headers.spanOf(&header)
			if !span.skipped && !k.decode(&header, raw) {
				k.unreadable = new(span)
				return wire.CorruptMessage
			}
			if len(k.found) == k.room {
				return errEnough
			}

			k.next = max(k.next, span.last+1)
			if k.fetch.leader.nowMs() > deadlineMs {
				return errEnough
			}
			return nil
		})
	}
	if err != nil && err != errEnough {
		source.CheckFailedRead(&claimed.records)
	}
}

// decode adds the records of a batch from next on, and reports whether they were readable.
func (k *keyReader) decode(header *batch.Header, raw []byte) (ok bool) {
	// Corruption could change a key, and a sparse batch would hide it from the client behind a new CRC.
	if !batch.CheckCRC(raw) {
		return false
	}

	verified := headerHash(header)
	visit := func(record batch.KeyedRecord) bool {
		if record.Offset < k.next {
			return true
		}
		e := keyEntry{
			offset: record.Offset, key: record.KeyHash, header: verified, account: k.account, batchCount: header.Count,
			hasKey: record.HasKey && !header.IsControl(), // the key of a transaction marker is its type
		}
		if len(record.Raw) <= k.copyRoom {
			e.copy = bytes.Clone(record.Raw)
			k.copyRoom -= len(e.copy)
		}
		k.found, k.next = append(k.found, e), record.Offset+1
		return len(k.found) < k.room
	}

	// As for a producer, only decoding reveals the size. A batch that proves to be large starts over in the other queue.
	for _, ordinary := range []bool{true, false} {
		if !ok {
			k.fetch.leader.opts.WithDecoder(k.fetch.meter.Owner(), ordinary, func() {
				ok = batch.ScanKeys(header, raw, ordinary, k.seed, visit) == nil
			})
		}
	}
	return ok
}

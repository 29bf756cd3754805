package replica

import "time"

// Run reads the partitions into Results. If fewer than the requested minimum bytes are available, it waits until the
// request's maximum wait expires or stop is closed.
func (f *Fetch) Run(stop <-chan struct{}) {
	f.waited = 0
	if f.replicaID >= 0 {
		f.runFollower(stop)
		return
	}
	bytes, urgent := f.readPartitions()
	if f.downloading && bytes == 0 {
		// A client that does not wait for new records still expects existing ones, as in Kafka.
		f.minBytes = max(f.minBytes, 1)
		f.maxWait = max(f.maxWait, f.set.RemoteConfig().FetchWait)
	}

	if !urgent && f.maxWait > 0 && bytes < f.minBytes {
		bytes = f.waitForData(bytes, stop)
	}

	// A response without records reports every change, including those that do not wake an idle partition.
	if bytes == 0 && f.session != nil && f.session.resumeAll() {
		bytes, _ = f.readPartitions()
	}

	if f.admit != nil && !f.admit(bytes) {
		f.withhold()
		return
	}
	f.keepReported()
}

// waitForData repeats the read until it yields the minimum bytes or the wait ends. It returns the bytes of the last read.
func (f *Fetch) waitForData(bytes int, stop <-chan struct{}) int {
	timer := f.startTimer()
	defer timer.Stop()
	begin := time.Now()
	f.set.waitingFetches.Add(1)
	defer f.set.waitingFetches.Add(-1)

	for waiting, urgent := true, false; waiting && !urgent && bytes < f.minBytes; {
		if f.register(bytes) {
			select {
			case <-f.waiter.ch:
			case <-timer.C:
				waiting = false
			case <-stop:
				waiting = false
			}
		} else {
			// A partition changed while the fetch was registering, so read again without blocking.
			select {
			case <-timer.C:
				waiting = false
			default:
			}
		}

		// The partitions are read again even after a timeout, because fewer than the minimum bytes may have arrived without a wakeup.
		f.unregister()
		f.releaseSlices()
		bytes, urgent = f.readPartitions()
	}

	f.waited = time.Since(begin)
	return bytes
}

// WaitingFetches returns the number of consumer fetches that are currently waiting for data.
func (s *Set) WaitingFetches() int { return int(s.waitingFetches.Load()) }

// Waited returns how long Run waited for data.
func (f *Fetch) Waited() time.Duration { return f.waited }

func (f *Fetch) startTimer() *time.Timer {
	if f.timer == nil {
		f.timer = time.NewTimer(f.maxWait)
	} else {
		f.timer.Reset(f.maxWait)
	}
	return f.timer
}

// register adds the fetch to the wait list of every partition that it read. It returns false if any of them has changed since the
// read.
func (f *Fetch) register(bytes int) bool {
	select {
	case <-f.waiter.ch: // drain a stale signal
	default:
	}

	// The drained signal may have come from a download. downloadEnded sets the flag before it signals, so checking in the
	// opposite order cannot miss both.
	if f.downloading && f.waiter.downloaded.Swap(false) {
		return false
	}

	// A partition subtracts from missing as soon as the fetch is registered with it.
	f.waiter.missing.Store(int64(f.minBytes - bytes))
	f.waits = resize(f.waits, len(f.Results))
	for i := range f.Results {
		result := &f.Results[i]
		f.waits[i] = waitEntry{waiter: &f.waiter, seenEnd: result.HighWatermark, stable: unknownOffset}
		if f.committedOnly && result.LastStable < result.HighWatermark {
			f.waits[i].stable = result.LastStable
		}
		if !result.Part.replica.addWaitingFetch(&f.waits[i], result) {
			f.waits = f.waits[:i]
			return false
		}
	}

	return f.session == nil || f.session.idle.setWaiter(&f.waiter)
}

// unregister removes the fetch from all wait lists.
func (f *Fetch) unregister() {
	for i := range f.waits {
		f.waits[i].leave()
	}
	f.waits = f.waits[:0]
	if f.session != nil {
		f.session.idle.setWaiter(nil)
	}
}

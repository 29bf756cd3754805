package tiering

import "fmt"

// maxEvictions limits the local segments that one task deletes, so that partitions take turns.
const maxEvictions = 64

// evict deletes the local segments that the remote log covers and local retention no longer keeps. It first reads the
// footers of the remote segments, which a broker with the wrong bucket cannot.
func (m *Manager) evict(view *partitionView) (*update, error) {
	layout, err := m.layout(view)
	if err != nil {
		return nil, err
	}

	below, _ := layout.evictable(&view.policy)
	if below == 0 {
		return nil, nil
	}
	if len(layout.segments) > maxEvictions {
		below = min(below, layout.segments[maxEvictions].Base)
	}

	if err := m.identity.verify(m.ctx, identityValidity); err != nil {
		return nil, err
	}

	from := layout.segments[0].Base
	if err := m.remoteLog(view).Verify(m.ctx, from, below); err != nil {
		return nil, fmt.Errorf("failed to verify the remote log: %w", err)
	}

	if err := view.replica.Evict(below); err != nil {
		return nil, err
	}

	if view.log.Overview().Segments < len(layout.segments) {
		m.mu.Lock()
		defer m.mu.Unlock()
		m.enqueueLocked(view.part) // there may be more, or the active segment is next
	}
	return nil, nil
}

package backupstore

import (
	"fmt"
	"time"

	"github.com/brolga-io/brolga/internal/base/wording"
	"github.com/brolga-io/brolga/internal/cli/process"
	"github.com/brolga-io/brolga/internal/storage/remote/catalog"
)

const slowStore = "still waiting for the object store. Check that it is running and reachable."

// Meter shows the progress of a long operation on standard error. On a terminal it rewrites one line; otherwise it prints a line
// every ten seconds. It is not safe for concurrent use.
type Meter struct {
	env   *process.Env
	shown time.Time   // when the state was last reported, or the Meter was created
	stall *time.Timer // warns that the store is slow; nil until ExpectBytes is first called
	open  bool        // the terminal's current line shows the progress
}

// NewMeter returns a Meter that prints nothing for an operation that ends soon.
func NewMeter(env *process.Env) *Meter { return &Meter{env: env, shown: env.Now()} }

// Show reports the current state, unless it has reported one recently.
func (m *Meter) Show(text string) {
	interval, show := 10*time.Second, m.env.Errln
	if m.env.Console {
		interval, show = 200*time.Millisecond, m.env.RedrawStatus
	}

	if now := m.env.Now(); now.Sub(m.shown).Abs() >= interval {
		m.shown = now
		m.open = m.env.Console
		show(text)
	}
}

// ShowBytes reports the progress of verifying or copying, after a label such as "Verifying nightly".
func (m *Meter) ShowBytes(label string, p catalog.Progress) {
	m.ExpectBytes()
	m.Show(fmt.Sprintf("%s: %s of %s (%d%%)", label, wording.FormatBytes(p.Bytes), wording.FormatBytes(p.TotalBytes),
		min(100, 100*p.Bytes/max(p.TotalBytes, 1))))
}

// ExpectBytes prints a warning unless ShowBytes or Clear is called soon.
func (m *Meter) ExpectBytes() {
	if m.stall == nil {
		m.stall = m.env.WarnIfSlow(slowStore)
	}
	m.stall.Reset(process.SlowResponse)
}

// Clear removes the progress from the terminal. Call it before printing anything else.
func (m *Meter) Clear() {
	if m.stall != nil {
		m.stall.Stop()
	}
	if m.open {
		m.env.RedrawStatus("")
		m.open = false
	}
}

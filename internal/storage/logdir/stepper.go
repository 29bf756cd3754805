package logdir

import "github.com/brolga-io/brolga/internal/storage/commitlog"

// steps holds the state of the background work when the owner drives it (Config.Stepped). Otherwise the goroutines keep
// this state in local variables.
type steps struct {
	housekeeper housekeeper
	worker      *commitlog.Compactor
}

// StepFlusher runs one tick of each directory's flusher.
func (d *Dirs) StepFlusher() {
	for _, dir := range d.dirs {
		d.syncEach(dir.flusher, dir.flusher.rolledLogs())
		d.flushDue(dir)
	}
}

// StepHousekeeper runs one pass of the housekeeper. It also creates the directories of new partitions.
func (d *Dirs) StepHousekeeper() {
	for d.createNextDir() {
	}
	d.steps.housekeeper.runOnce(d.now())
}

// StepCleaner compacts every log that needs it.
func (d *Dirs) StepCleaner() {
	c := d.cleaners
	if c == nil {
		return
	}
	if d.steps.worker == nil {
		d.steps.worker = c.newWorker()
	}
	for c.cleanDirtiest(d.steps.worker) {
	}
}

// StepCommits runs rounds until the syncs requested with SyncSoon are complete.
func (d *Dirs) StepCommits() {
	for _, dir := range d.dirs {
		for round := dir.commits.drain(nil); len(round) > 0; round = dir.commits.drain(nil) {
			d.commit(dir, round)
		}
	}
}

// StepJournals runs one tick of the journals' background work.
func (d *Dirs) StepJournals() {
	for _, dir := range d.dirs {
		d.stepJournal(dir)
	}
}

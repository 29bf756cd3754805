package backup

import (
	"context"
	"encoding/json"
	"errors"
	"io"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/brolga-io/brolga/internal/cli/backupstore"
	"github.com/brolga-io/brolga/internal/cli/clitest"
	"github.com/brolga-io/brolga/internal/cli/native"
	"github.com/brolga-io/brolga/internal/model/adminapi"
	"github.com/brolga-io/brolga/internal/model/wire"
	"github.com/brolga-io/brolga/internal/storage/remote/catalog"
	"github.com/brolga-io/brolga/internal/storage/remote/catalog/catalogtest"
	"github.com/brolga-io/brolga/internal/storage/remote/objstore"
)

// expectBackup runs brolga backup and checks its exit code, and that its output has the given texts.
func expectBackup(t *testing.T, line string, code int, texts ...string) string {
	t.Helper()
	env, stdout, stderr := clitest.Env("")
	got := runBackup(env, strings.Fields(line))
	output := stdout.String() + stderr.String()
	if got != code || slices.ContainsFunc(texts, func(text string) bool { return !strings.Contains(output, text) }) {
		t.Errorf("%s: exit code %d, want %d with %q:\n%s", line, got, code, texts, output)
	}
	if strings.Contains(line, "--json") && !json.Valid(stdout.Bytes()) {
		t.Errorf("%s: the output is not JSON:\n%s", line, stdout)
	}
	return stdout.String()
}

func TestBackupCommandsOnAStore(t *testing.T) {
	t.Parallel()
	dir, copyDir := t.TempDir(), filepath.Join(t.TempDir(), "copy")
	from, to := " --from file://"+dir, " --to file://"+copyDir
	expectBackup(t, "list"+from, 0, "There are no backups")
	expectBackup(t, "verify --all"+from, 1, "no backups")
	expectBackup(t, "copy"+from+to, 1, "no backups")
	expectBackup(t, "list --from file://"+copyDir, 1, "no such file or directory")
	expectBackup(t, "list --from "+dir, 1, "file:///")
	expectBackup(t, "verify --from=", 2, "is empty")

	c := catalogtest.New(t, objstore.NewDir(dir, 0), wire.UUID{1})
	c.Upload(0, 2)
	c.Backup("first", true)
	segment := c.Upload(1, 2)[0]
	second := c.Backup("second", true)
	c.Backup("partial", false)
	expectBackup(t, "list"+from, 0, "first     2026-01-31T10:00:00Z   complete     1        2", "incomplete")
	var listed []listedBackup
	config := clitest.WriteProperties(t, "storage.url=file://"+dir+"\nlisteners=not needed\n")
	switch err := json.Unmarshal([]byte(expectBackup(t, "list --json --config "+config, 0)), &listed); {
	case err != nil:
		t.Errorf("list --json: %v", err)
	case len(listed) != 3:
		t.Errorf("listed %+v, want 3 backups", listed)
	case listed[1].ID != second.ID.String():
		t.Errorf("the second backup has the ID %s, want %s", listed[1].ID, second.ID.String())
	case listed[1].Bytes != second.Bytes():
		t.Errorf("the second backup has %d bytes, want %d", listed[1].Bytes, second.Bytes())
	}
	expectBackup(t, "verify"+from, 0, "second: intact", "4 segments")
	expectBackup(t, "verify 2026-01-31T10:30Z"+from, 0, "first: intact")
	expectBackup(t, "verify --json"+from, 0, "\n  \"ok\": true", `"name": "second"`, `"segments": 4`)
	expectBackup(t, "verify partial"+from, 0, "incomplete")
	expectBackup(t, "copy"+from+" --to file://"+dir+"/", 1, "same store")
	expectBackup(t, "copy first"+from+to, 0, "2 new segments")

	path := filepath.Join(dir, segment)
	intact, _ := os.ReadFile(path)
	corrupt := slices.Clone(intact)
	corrupt[65] ^= 1
	os.WriteFile(path, corrupt, 0o600)
	expectBackup(t, "verify --quick"+from, 0, "all objects exist")
	expectBackup(t, "verify --all"+from, 1, "second: DAMAGED", "orders-1", segment, "first: intact", "2 backups failed")
	expectBackup(t, "verify --all --json"+from, 1, "\n  \"ok\": false", "orders-1", segment)
	expectBackup(t, "copy"+from+to, 1, "second: DAMAGED", "1 backup could not be copied")
	expectBackup(t, "verify --from file://"+copyDir, 0, "first: intact")
	os.WriteFile(path, intact, 0o600)
	expectBackup(t, "copy"+from+to, 0, "1 new segment)", "already had 1")
	expectBackup(t, "copy"+from+to, 0, "Copied 0 backups", "already had 2")
	expectBackup(t, "copy second"+from+to, 0, "0 new segments", "were not checked or replaced")

	os.WriteFile(filepath.Join(dir, catalog.PublishedName(c.StorageID, second.Backup)), []byte("garbage"), 0o600)
	expectBackup(t, "list"+from, 1, "damaged", "unreadable")
	expectBackup(t, "verify"+from, 1, "select it by name")
	os.RemoveAll(dir)
	expectBackup(t, "verify --all --from file://"+copyDir, 0, "first: intact", "second: intact")

	other := catalogtest.New(t, objstore.NewDir(copyDir, 0), wire.UUID{2})
	other.Backup("restored", true)
	expectBackup(t, "verify --from file://"+copyDir, 1, "--storage-id", other.StorageID.String())
	expectBackup(t, "verify --from file://"+copyDir+" --storage-id "+other.StorageID.String(), 0, "restored: intact")
}

// fakeBackups is a cluster of brokers 1 and 2, of which the first that is not down is the coordinator.
type fakeBackups struct {
	down    [3]bool
	state   adminapi.BackupStatus
	created []string // the names in the requests
	// poll is called before each status of the coordinator with the unfinished job, if there is one.
	poll func(c *fakeBackups, job *adminapi.BackupJob)
	// loseResponse makes the next request to create or delete fail after it has taken effect.
	loseResponse bool
}

func (c *fakeBackups) ids() []int32 { return []int32{2, 1} }

func (c *fakeBackups) status(_ context.Context, broker int32) (*adminapi.BackupStatus, error) {
	if n := len(c.state.Jobs); n > 0 && !c.state.Jobs[n-1].Done && broker == c.coordinator() {
		c.poll(c, &c.state.Jobs[n-1])
	}
	if c.down[broker] {
		return nil, io.EOF
	}
	s := c.state
	if s.Coordinator, s.Jobs = c.coordinator(), slices.Clone(s.Jobs); broker != s.Coordinator {
		s.Jobs = nil
	}
	return &s, nil
}

func (c *fakeBackups) coordinator() int32 { return int32(slices.Index(c.down[1:], false) + 1) }

func (c *fakeBackups) respond() error {
	if c.loseResponse {
		c.loseResponse = false
		return io.EOF
	}
	return nil
}

func (c *fakeBackups) create(_ context.Context, _ int32, name string) (*adminapi.BackupJob, error) {
	if findBackup(&c.state, name) != nil {
		return nil, &wire.Error{Code: wire.DuplicateResource, Message: "It already exists."}
	}
	c.created = append(c.created, name)
	job := adminapi.BackupJob{ID: strings.Repeat("j", len(c.created)), Name: name, StartedMs: c.state.ScheduledSinceMs}
	c.state.Jobs = append(c.state.Jobs, job)
	if err := c.respond(); err != nil {
		return nil, err
	}
	return &job, nil
}

func (c *fakeBackups) delete(_ context.Context, _ int32, name string) error {
	if findBackup(&c.state, name) == nil {
		return &wire.Error{Code: wire.ResourceNotFound, Message: "There is no backup."}
	}
	c.state.Backups = slices.DeleteFunc(c.state.Backups, func(b adminapi.Backup) bool { return b.Name == name })
	return c.respond()
}

func (c *fakeBackups) finish(job *adminapi.BackupJob) {
	job.Done, job.Backup = true, &adminapi.Backup{Name: job.Name, Complete: true}
	if job.Name == "" {
		job.Backup.Name = "generated"
	}
	c.state.Backups = append(c.state.Backups, *job.Backup)
}

// onFirstJob returns a poll function that applies change to the first job, and finishes later ones.
func onFirstJob(change func(*fakeBackups, *adminapi.BackupJob)) func(*fakeBackups, *adminapi.BackupJob) {
	return func(c *fakeBackups, job *adminapi.BackupJob) {
		if job.ID == "j" {
			change(c, job)
		} else {
			c.finish(job)
		}
	}
}

// run returns the output and the error of a command.
func (c *fakeBackups) run(ctx context.Context, yes bool, command func(*backups, []string) error) (string, error) {
	env, stdout, stderr := clitest.Env("")
	env.Now = time.Now
	s := &storage{env: env, ctx: ctx, cli: &native.Call{Env: env, Yes: yes}}
	err := command(&backups{storage: s, meter: backupstore.NewMeter(env), brokers: c}, []string{"n"})
	if err != nil {
		stderr.WriteString(err.Error())
	}
	return stdout.String() + stderr.String(), err
}

func TestBackupCreateSucceedsOnlyWithACompleteBackup(t *testing.T) {
	type job = adminapi.BackupJob
	for name, test := range map[string]struct {
		cluster fakeBackups
		ok      bool
		text    string
		created []string
	}{
		"complete": {fakeBackups{poll: (*fakeBackups).finish}, true, "Created backup n ", []string{"n"}},
		"slow": {fakeBackups{poll: func(c *fakeBackups, j *job) {
			if j.Phase, j.PartitionsDone = "uploading", j.PartitionsDone+1; j.PartitionsDone == 1000 {
				c.finish(j)
			}
		}}, true, "Backup: uploading, ", []string{"n"}},
		"warning": {fakeBackups{poll: func(c *fakeBackups, j *job) {
			j.Warning = "The ISR is small."
			c.finish(j)
		}}, true, "Warning: The ISR is small.", []string{"n"}},
		"incomplete": {fakeBackups{poll: func(_ *fakeBackups, j *job) {
			j.Done, j.Error, j.Backup = true, "t-0 has no leader", &adminapi.Backup{Name: "partial"}
		}}, false, "incomplete: t-0 has no leader", []string{"n"}},
		"failed": {fakeBackups{poll: func(_ *fakeBackups, j *job) { j.Done, j.Error = true, "denied" }},
			false, "failed: denied", []string{"n"}},
		"unavailable": {fakeBackups{state: adminapi.BackupStatus{Unavailable: "Set storage.url."}}, false, "Set storage.url.", nil},
		"name in use": {fakeBackups{state: adminapi.BackupStatus{Backups: []adminapi.Backup{{Name: "n", Complete: true}}}},
			false, "already exists", nil},
		"coordinator fails": {fakeBackups{poll: onFirstJob(func(c *fakeBackups, _ *job) { c.down[1], c.state.Jobs = true, nil })},
			true, "Created backup n ", []string{"n", "n"}},
		"coordinator fails after registering": {fakeBackups{poll: onFirstJob(func(c *fakeBackups, j *job) {
			c.finish(j)
			c.down[1], c.state.Jobs = true, nil
		})}, true, "Created backup n ", []string{"n", ""}},
		"coordinator resigns and returns": {fakeBackups{poll: onFirstJob(func(c *fakeBackups, j *job) {
			j.Done, j.Error, c.state.ScheduledSinceMs = true, "no longer the coordinator", 1
		})}, true, "Created backup n ", []string{"n", "n"}},
		"response is lost": {fakeBackups{poll: (*fakeBackups).finish, loseResponse: true}, true, "Created backup n ", []string{"n", ""}},
		"cluster fails": {fakeBackups{poll: func(c *fakeBackups, _ *job) { c.down = [3]bool{true, true, true} }},
			false, "Failed to reach the storage coordinator", []string{"n"}},
	} {
		synctest.Test(t, func(t *testing.T) {
			output, err := test.cluster.run(t.Context(), false, (*backups).create)
			if (err == nil) != test.ok {
				t.Errorf("%s: got the error %v, want success: %t\n%s", name, err, test.ok, output)
			}
			if !strings.Contains(output, test.text) {
				t.Errorf("%s: the output lacks %q:\n%s", name, test.text, output)
			}
			if !slices.Equal(test.cluster.created, test.created) {
				t.Errorf("%s: requested %q, want %q", name, test.cluster.created, test.created)
			}
		})
	}
}

func TestInterruptedBackupCreateSaysThatTheBackupContinues(t *testing.T) {
	ctx, cancel := context.WithCancel(t.Context())
	defer cancel()
	c := fakeBackups{poll: func(*fakeBackups, *adminapi.BackupJob) { cancel() }}
	if output, err := c.run(ctx, false, (*backups).create); !errors.Is(err, context.Canceled) || !strings.Contains(output, "continues") {
		t.Errorf("got %v: %s", err, output)
	}
}

func TestBackupDelete(t *testing.T) {
	c := fakeBackups{state: adminapi.BackupStatus{Backups: []adminapi.Backup{{Name: "n", Complete: true}}}, loseResponse: true}
	output, err := c.run(t.Context(), false, (*backups).delete)
	if err == nil {
		t.Errorf("without confirmation, the command succeeded: %s", output)
	}
	if len(c.state.Backups) == 0 {
		t.Error("without confirmation, the backup was deleted")
	}
	for _, want := range []string{"only complete backup", "--yes"} {
		if !strings.Contains(output, want) {
			t.Errorf("without confirmation, the output lacks %q: %s", want, output)
		}
	}
	if output, err := c.run(t.Context(), true, (*backups).delete); err != nil || len(c.state.Backups) > 0 {
		t.Errorf("with a lost response: %s", output)
	}
	if output, err := c.run(t.Context(), true, (*backups).delete); !errors.Is(err, wire.ResourceNotFound) {
		t.Errorf("again: %s", output)
	}
}

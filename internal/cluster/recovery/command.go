package recovery

import (
	"bufio"
	"errors"
	"fmt"
	"io"
	"strings"
	"time"

	"github.com/brolga-io/brolga/internal/config"
	"github.com/brolga-io/brolga/internal/peer"
	"github.com/brolga-io/brolga/internal/vfs"
)

const (
	dryRunFlag  = "--dry-run"
	confirmFlag = "--other-voters-stopped"

	usage = "USAGE: brolga quorum recover [server.properties] [--override property=value]* [" + dryRunFlag + " | " + confirmFlag + "]"
	help  = `Recovers a metadata quorum that has lost a majority of its voters, by making one surviving
controller the only voter. Metadata changes that this controller has not received are lost.

` + usage + `

  --dry-run                only show what this controller's log contains and what may be lost
  --other-voters-stopped   confirm that all other voters are stopped, without a prompt

1. Stop all controllers. If several have survived, compare their --dry-run output and choose
   the one with the highest epoch, then the highest end offset.
2. Run this command on that controller, with the same arguments or environment as its server.
3. Start that controller, and then the others with empty disks.

The old metadata log is backed up first. Partition data is not changed.
`
)

// Host holds the command's dependencies on its process and machine.
type Host struct {
	Stdin          io.Reader
	Stdout, Stderr io.Writer
	// Load returns the configuration for the arguments of `brolga server`.
	Load func(args []string) (*config.Static, error)
	FS   vfs.FS
	Dial peer.Dial
	Now  func() time.Time
}

// Run runs `brolga quorum` with the given arguments. It returns the exit code: 0 after a successful recovery or dry
// run, and 1 otherwise.
func Run(args []string, h Host) int {
	var dryRun, confirmed bool
	var serverArgs []string
	for i, arg := range args {
		switch {
		case arg == "--help" || arg == "-h":
			fmt.Fprint(h.Stdout, help)
			return 0
		case i == 0:
		case arg == dryRunFlag:
			dryRun = true
		case arg == confirmFlag:
			confirmed = true
		case arg == "--config": // accepted for consistency with kafka-storage
		case strings.HasPrefix(arg, "-") && !strings.HasPrefix(arg, "--override"):
			fmt.Fprintf(h.Stderr, "Unknown option %s\n%s\n", arg, usage)
			return 1
		default:
			serverArgs = append(serverArgs, arg)
		}
	}
	if len(args) == 0 || args[0] != "recover" {
		fmt.Fprintln(h.Stderr, usage)
		return 1
	}
	if err := h.recover(serverArgs, dryRun, confirmed); err != nil {
		fmt.Fprintln(h.Stderr, err)
		return 1
	}
	return 0
}

func (h Host) recover(serverArgs []string, dryRun, confirmed bool) (err error) {
	cfg, err := h.Load(serverArgs)
	if err != nil {
		return err
	}
	s, err := openSurvivor(h.FS, cfg, dryRun)
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, s.lock.Close()) }()
	s.report(h.Stdout)
	if dryRun {
		fmt.Fprintln(h.Stdout, "\nThis was a dry run: nothing was changed.")
		return nil
	}
	if err := s.checkOthersStopped(h.Dial); err != nil {
		return err
	}
	if !confirmed && !h.confirm(s) {
		return errors.New("Not confirmed: nothing was changed. In a script, confirm with " + confirmFlag)
	}
	backup, err := s.backUp(h.Now())
	if err != nil {
		return fmt.Errorf("Failed to back up the metadata log, so nothing was changed: %w", err)
	}
	if err := s.recover(h.Now()); err != nil {
		return fmt.Errorf("The recovery failed; the old metadata log is in %s. Fix the cause and run the command again: %w", backup, err)
	}
	s.reportNextSteps(h.Stdout, backup)
	return nil
}

func (h Host) confirm(s *survivor) bool {
	if others := s.otherVoters(); len(others) > 0 {
		fmt.Fprintf(h.Stdout, "\nIf the voters %s are still running, the cluster will split in two. Type yes to confirm that they are "+
			"stopped: ",
			joinIDs(others))
	} else {
		fmt.Fprint(h.Stdout, "\nType yes to continue with this metadata: ")
	}
	line, _ := bufio.NewReader(h.Stdin).ReadString('\n') // a read error leaves the line incomplete
	return strings.TrimSpace(line) == "yes"
}

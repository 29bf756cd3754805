package cluster

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/brolga-io/brolga/internal/base/wording"
	"github.com/brolga-io/brolga/internal/cli/adminclient"
	"github.com/brolga-io/brolga/internal/cli/native"
	"github.com/brolga-io/brolga/internal/model/adminapi"
)

// brokerCells returns the cells for the columns BROKER, RACK and STATE.
func brokerCells(b adminapi.Broker) string {
	state := cmp.Or(b.Mode, "in service")
	if !b.Online {
		state = strings.TrimSuffix("down, "+b.Mode, ", ")
	}
	return fmt.Sprintf("%d\t%s\t%s", b.ID, cmp.Or(b.Rack, "-"), state)
}

// change returns "before -> after", or one value if they are the same.
func change[T comparable](before, after T) string {
	if before == after {
		return fmt.Sprint(before)
	}
	return fmt.Sprint(before, " -> ", after)
}

func (b *balancing) printPlan(plan *adminapi.BalancePlan) {
	rows := []string{"BROKER\tRACK\tSTATE\tREPLICAS\tLEADERS"}
	if plan.Kind.IsJob() {
		rows[0] += "\tDISK USE"
	}
	for _, broker := range plan.Brokers {
		before, after := broker.Before, broker.After
		row := brokerCells(broker.Broker) + "\t" + change(before.Replicas, after.Replicas) + "\t" + change(before.Leaders, after.Leaders)
		if plan.Kind.IsJob() {
			row += "\t" + change(wording.FormatBytes(before.Bytes), wording.FormatBytes(after.Bytes))
		}
		rows = append(rows, row)
	}
	native.PrintRows(b.env, rows)
	b.env.Outln("")

	if b.verbose && len(plan.Moves) > 0 {
		b.printMoves(plan.Moves, func(m adminapi.Move) string { return wording.FormatBytes(m.Bytes) })
		if more := plan.Partitions - len(plan.Moves); more > 0 {
			b.env.Outf("and %d more\n", more)
		}
		b.env.Outln("")
	}

	b.env.Outln(plan.Steps...)
	for _, warning := range plan.Warnings {
		b.env.Outln("Warning: " + warning)
	}
}

func (b *balancing) printMoves(moves []adminapi.Move, size func(adminapi.Move) string) {
	rows := []string{"PARTITION\tFROM\tTO\tCOPY"}
	for _, m := range moves {
		from, to := adminclient.JoinIDs(m.From, ","), adminclient.JoinIDs(m.To, ",")
		rows = append(rows, fmt.Sprintf("%s-%d\t%s\t%s\t%s", m.Topic, m.Partition, from, to, size(m)))
	}
	native.PrintRows(b.env, rows)
}

// printModes prints the outcome of an operation that is not a job.
func (b *balancing) printModes(opts adminapi.PlanOptions, status *adminapi.BalanceStatus) {
	b.env.Outln("")
	for _, id := range opts.Targets {
		leaders := 0
		if i := slices.IndexFunc(status.Brokers, func(b adminapi.BrokerStatus) bool { return b.ID == id }); i >= 0 {
			leaders = status.Brokers[i].Leaders
		}
		if opts.Kind == adminapi.Maintenance {
			b.env.Outf("Broker %d is in maintenance and leads %s. To end the maintenance: %s %[1]d --end %[4]s\n",
				id, wording.Count(leaders, "partition"), adminclient.BrolgaCommand("cluster maintenance"), b.cli.ConnectionFlags())
		} else {
			b.env.Outf("Broker %d is in service and leads %s.\n", id, wording.Count(leaders, "partition"))
		}
	}
}

// progressText describes a running job. The percentage is of the bytes if there are any to copy, and stays below 100.
func progressText(job *adminapi.BalanceJob) string {
	done := float64(job.Moved+job.Skipped) / float64(max(job.Partitions, 1))
	if job.Bytes > 0 {
		done = float64(job.CopiedBytes) / float64(job.Bytes)
	}

	text := fmt.Sprintf("%d%%: %s of %s, %d of %s", min(int(100*done), 99),
		wording.FormatBytes(job.CopiedBytes), wording.FormatBytes(job.Bytes),
		job.Moved+job.Skipped, wording.Count(job.Partitions, "partition"))
	if job.RemainingSeconds >= 0 {
		text += ", about " + wording.FormatDuration(time.Duration(job.RemainingSeconds)*time.Second) + " remaining"
	}
	return strings.TrimSpace(text + ". " + wording.Escape(job.Message)) // follow writes this to the terminal directly
}

func outcomeText(j *adminapi.BalanceJob) string {
	verb := "completed in"
	if j.State == adminapi.Canceled {
		verb = "was canceled after"
	}
	return strings.TrimSpace(fmt.Sprintf("The %s %s %s: %d of %s moved, %s copied. %s", j.Title(), verb,
		wording.FormatDuration(time.Duration(j.EndedMs-j.StartedMs)*time.Millisecond), j.Moved, wording.Count(j.Partitions, "partition"),
		wording.FormatBytes(j.CopiedBytes), j.Message))
}

// maxPrintedMoves limits the moves in progress that the status lists.
const maxPrintedMoves = 20

func (b *balancing) printStatus(status clusterStatus) {
	wide := status.Controller != nil
	rows := []string{"BROKER\tRACK\tSTATE\tREPLICAS\tLEADERS"}
	if wide {
		b.env.Outf("Cluster ID: %s\nController: %d\n\n", status.ClusterID, *status.Controller)
		rows[0] += "\tADDRESS"
	}
	for _, broker := range status.Brokers {
		row := fmt.Sprintf("%s\t%d\t%d", brokerCells(broker.Broker), broker.Replicas, broker.Leaders)
		if wide {
			row += "\t" + cmp.Or(status.Addresses[broker.ID], "-")
		}
		rows = append(rows, row)
	}
	native.PrintRows(b.env, rows)
	b.env.Outln("")

	switch job := status.Job; {
	case running(status.BalanceStatus):
		b.env.Outf("The %s is running, throttled to %s/s per broker.\n%s\n", job.Title(), wording.FormatBytes(job.Throttle), progressText(job))
		if len(job.Moving) > 0 {
			b.env.Outln("")
			b.printMoves(job.Moving[:min(len(job.Moving), maxPrintedMoves)], func(m adminapi.Move) string {
				return wording.FormatBytes(m.CopiedBytes) + " of " + wording.FormatBytes(m.Bytes)
			})
			if more := len(job.Moving) - maxPrintedMoves; more > 0 {
				b.env.Outf("and %d more\n", more)
			}
		}
	case job != nil:
		b.env.Outln("No operation is running. " + outcomeText(job))
	default:
		b.env.Outln("No operation is running.")
	}

	if status.Automatic {
		b.env.Outln(strings.TrimSpace("Automatic balancing is enabled. " + status.AutomaticMessage))
	}
}

package groups

import (
	"fmt"
	"strconv"
	"strings"

	"github.com/brolga-io/brolga/internal/cli/joptsimple"
	"github.com/brolga-io/brolga/internal/cli/process"
)

// warnAboutState prints a warning about a group's state ahead of its table. It returns false if there is no table to
// print.
func (t *groupsTool) warnAboutState(group *describedGroup, rows int) bool {
	switch group.state {
	case "Dead":
		printGroupsError(t.Env, "Consumer group '"+group.id+"' does not exist.")
		return false
	case "Empty":
		t.Env.Errln("\nConsumer group '" + t.Env.Cell(group.id) + "' has no active members.")
	case "PreparingRebalance", "CompletingRebalance", "Assigning", "Reconciling":
		t.Env.Errln("\nWarning: Consumer group '" + t.Env.Cell(group.id) + "' is rebalancing.")
	}
	return rows > 0
}

// table prints left-aligned columns of at least a minimum width. Columns are identified by their index.
type table struct {
	columns []tableColumn
	rows    [][]string
}

type tableColumn struct {
	name  string
	width int
}

func (t *table) add(values ...string) { t.rows = append(t.rows, values) }

// fit widens columns to their widest value.
func (t *table) fit(columns ...int) {
	for _, c := range columns {
		for _, row := range t.rows {
			t.columns[c].width = max(t.columns[c].width, len(row[c]))
		}
	}
}

// format formats one line. Columns with width 0 are not padded.
func (t *table) format(values []string) string {
	var b strings.Builder
	for i, v := range values {
		if i > 0 {
			b.WriteByte(' ')
		}
		b.WriteString(joptsimple.Pad(v, t.columns[i].width))
	}
	return b.String()
}

func (t *table) header() string {
	names := make([]string, len(t.columns))
	for i, c := range t.columns {
		names[i] = c.name
	}
	return t.format(names)
}

// print prints the header and the rows, each on its own line.
func (t *table) print(env *process.Env) {
	env.Outln(t.header())
	for _, row := range t.rows {
		env.Outln(env.Cell(t.format(row)))
	}
}

func (t *groupsTool) printOffsets(group *describedGroup, rows []offsetRow) {
	if !t.warnAboutState(group, len(rows)) {
		return
	}

	verbose := t.set.Has(t.verbose)
	tab := &table{columns: []tableColumn{{"GROUP", 15}, {"TOPIC", 15}, {"PARTITION", 10}, {"LEADER-EPOCH", 15},
		{"CURRENT-OFFSET", 15}, {"LOG-END-OFFSET", 15}, {"LAG", 15}, {"CONSUMER-ID", 15}, {"HOST", 15}, {"CLIENT-ID", 0}}}
	for _, r := range rows {
		consumer, host, client := r.member.id, r.member.host, r.member.clientID
		if r.hasNoConsumer {
			consumer, host, client = "-", "-", "-"
		}
		tab.add(group.id, r.Topic, strconv.Itoa(int(r.Partition)), epochText(r.epoch), numberText(r.offset), numberText(r.end), r.lag(),
			consumer, host, client)
	}

	tab.fit(0, 1, 7, 8) // GROUP, TOPIC, CONSUMER-ID, HOST
	if !verbose {
		tab.drop(3) // LEADER-EPOCH
	}

	t.Env.Outf("\n%s", tab.header())
	for _, row := range tab.rows {
		t.Env.Outf("\n%s", t.Env.Cell(tab.format(row)))
	}
	t.Env.Outln("")
}

// drop removes a column. The indexes of the later ones shift, so drop several columns from right to left.
func (t *table) drop(c int) {
	t.columns = append(t.columns[:c:c], t.columns[c+1:]...)
	for i, row := range t.rows {
		t.rows[i] = append(row[:c:c], row[c+1:]...)
	}
}

func (r offsetRow) lag() string {
	if r.offset == nil || r.end == nil {
		return "-"
	}
	return strconv.FormatInt(*r.end-*r.offset, 10)
}

func numberText(n *int64) string {
	if n == nil {
		return "-"
	}
	return strconv.FormatInt(*n, 10)
}

func epochText(epoch int32) string {
	if epoch < 0 {
		return "-"
	}
	return strconv.Itoa(int(epoch))
}

func (t *groupsTool) printMembers(group *describedGroup) {
	t.warnAboutState(group, len(group.members)) // the header is printed even without members

	tab := &table{columns: []tableColumn{{"GROUP", 15}, {"CONSUMER-ID", 15}, {"GROUP-INSTANCE-ID", 17}, {"HOST", 15}, {"CLIENT-ID", 15},
		{"#PARTITIONS", 15}, {"CURRENT-EPOCH", 15}, {"CURRENT-ASSIGNMENT", 20}, {"TARGET-EPOCH", 15}, {"TARGET-ASSIGNMENT", 20}, {"UPGRADED", 0}}}
	hasStatic, hasClassic, hasUpgraded := false, false, false
	for _, m := range group.members {
		tab.add(group.id, m.id, m.instanceID, m.host, m.clientID, strconv.Itoa(len(m.assigned)),
			epochText(m.epoch), assignmentText(m.assigned), epochText(group.assignmentEpoch), assignmentText(m.target), orDash(m.upgraded))
		hasStatic = hasStatic || m.instanceID != ""
		hasClassic = hasClassic || m.upgraded == "false"
		hasUpgraded = hasUpgraded || m.upgraded == "true"
	}

	tab.fit(0, 1, 2, 3, 4, 7, 9) // GROUP to CLIENT-ID, and both assignments
	// UPGRADED is shown only while the group has members of both protocols.
	if mixed := hasClassic && hasUpgraded; !mixed {
		tab.drop(10)
	}
	kept := len(tab.columns)
	if !t.set.Has(t.verbose) {
		kept = 6 // up to #PARTITIONS
	}
	for c := len(tab.columns) - 1; c >= kept; c-- {
		tab.drop(c)
	}
	if !hasStatic {
		tab.drop(2) // GROUP-INSTANCE-ID
	}

	// If no further columns follow, Kafka's tool ends the row with the separator.
	end := "\n"
	if !t.set.Has(t.verbose) {
		end = " \n"
	}
	t.Env.Outf("\n%s%s", tab.header(), end)
	for _, row := range tab.rows {
		t.Env.Outf("%s%s", t.Env.Cell(tab.format(row)), end)
	}
}

func orDash(s string) string {
	if s == "" {
		return "-"
	}
	return s
}

func (t *groupsTool) printState(group *describedGroup) {
	if !t.warnAboutState(group, 1) {
		return
	}
	tab := &table{columns: []tableColumn{{"GROUP", 15}, {"COORDINATOR (ID)", 25}, {"ASSIGNMENT-STRATEGY", 20}, {"STATE", 20},
		{"GROUP-EPOCH", 15}, {"TARGET-ASSIGNMENT-EPOCH", 25}, {"#MEMBERS", 0}}}
	coordinator := fmt.Sprintf("%s:%d  (%d)", group.coordinator.Host, group.coordinator.Port, group.coordinator.NodeID)
	tab.add(group.id, coordinator, orDash(group.assignor), group.state,
		epochText(group.epoch), epochText(group.assignmentEpoch), strconv.Itoa(len(group.members)))
	tab.fit(0, 1) // GROUP, COORDINATOR (ID)
	if !t.set.Has(t.verbose) {
		tab.drop(5) // TARGET-ASSIGNMENT-EPOCH
		tab.drop(4) // GROUP-EPOCH
	}
	t.Env.Outf("\n%s\n%s\n", tab.header(), t.Env.Cell(tab.format(tab.rows[0])))
}

package mirror_test

import (
	"go/ast"
	"go/parser"
	"go/token"
	"go/types"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"testing"
)

// Messages are searched in these files, relative to internal.
var (
	mirrorFiles = []string{
		"mirror/*.go", "controller/mirror*.go", "api/mirror.go", "group/mirrored_offsets.go", "replica/mirror*.go",
		"../cli/brolga/mirror/*.go", "../model/adminapi/mirror*.go", "../model/health/mirrors.go",
	}
	// Of the messages in sharedFiles, only those that mention mirrors count.
	sharedFiles = []string{
		"tiering/repair.go", "api/auto_create.go", "api/streams_internal_topics.go", "../service/registry/topiclog/log.go",
	}
)

// imperative matches a clause that tells the reader to do something, or that names a command.
var imperative = regexp.MustCompile(`(?i)(^|[.;:,\n] ?|\b(and|or|so|then) )(abort|add|allow|bring|change|check|choose|compare|` +
	`confirm|copy|create|delete|disable|drop|enable|end|exclude|fail|fix|give|grant|install|keep|let|lower|make|move|narrow|omit|pause|` +
	`produce|promote|provide|raise|remove|repeat|replace|reset|restart|resume|revoke|run|save|set|specify|start|stop|try|update|upgrade|` +
	`use|verify|wait|write) \S|\bbrolga [a-z]+ [a-z]|\bkafka-[a-z]`)

// stringOf returns the text of a literal or a concatenation, with … for each other operand.
func stringOf(e ast.Expr) string {
	switch e := e.(type) {
	case *ast.BasicLit:
		if text, err := strconv.Unquote(e.Value); err == nil && e.Kind == token.STRING {
			return text
		}
	case *ast.BinaryExpr:
		if e.Op == token.ADD {
			return stringOf(e.X) + stringOf(e.Y)
		}
	}
	return "…"
}

// messages returns the strings of the files by position, except the help of commands and the names of actions that have failed.
func messages(t *testing.T, patterns []string) map[string]string {
	found, positions := map[string]string{}, token.NewFileSet()
	var visit func(n ast.Node) bool
	visit = func(n ast.Node) bool {
		switch n := n.(type) {
		case *ast.KeyValueExpr:
			key, _ := n.Key.(*ast.Ident)
			return key == nil || !slices.Contains([]string{"Use", "Short", "Long", "Example"}, key.Name)
		case *ast.BasicLit, *ast.BinaryExpr:
			text := stringOf(n.(ast.Expr))
			if strings.Trim(text, "…") != "" {
				found[positions.Position(n.Pos()).String()] = text
				return false
			}
		case *ast.CallExpr:
			name, _ := n.Fun.(*ast.Ident)
			if method, ok := n.Fun.(*ast.SelectorExpr); ok {
				name = method.Sel
			}
			if name != nil && regexp.MustCompile(`^(call|do|failedTo|report|operationRunner|Confirm|.*Var)$`).MatchString(name.Name) {
				for _, argument := range n.Args {
					if body, ok := argument.(*ast.FuncLit); ok {
						ast.Inspect(body, visit)
					}
				}
				return false
			}
		}
		return true
	}
	inspect(t, positions, patterns, visit)
	return found
}

// inspect visits the files that match the patterns, except for tests.
func inspect(t *testing.T, positions *token.FileSet, patterns []string, visit func(ast.Node) bool) {
	for _, pattern := range patterns {
		files, err := filepath.Glob(filepath.Join("..", pattern))
		if err != nil || len(files) == 0 {
			t.Fatalf("%s matches no file: %v", pattern, err)
		}
		for _, name := range slices.DeleteFunc(files, func(name string) bool { return strings.HasSuffix(name, "_test.go") }) {
			file, err := parser.ParseFile(positions, name, nil, 0)
			check(t, err)
			ast.Inspect(file, visit)
		}
	}
}

// A row covers only its own words, so a clause that is added to a listed message needs a row too.
func TestEveryRemedyHasARow(t *testing.T) {
	t.Parallel()
	all := messages(t, mirrorFiles)
	for position, text := range messages(t, sharedFiles) {
		if strings.Contains(text, "mirror") {
			all[position] = text
		}
	}
	listed := slices.Concat(harmlessRemedies, manualRemedies, notRemedies)
	listed = append(listed, loginAdvice...)
	for _, r := range remedies {
		listed = slices.Concat(listed, r.advice, r.variants)
	}
	for _, r := range accessRemedies {
		listed = slices.Concat(listed, r.advice, r.variants)
	}
	slices.SortFunc(listed, func(a, b string) int { return len(b) - len(a) })
	used := map[string]bool{}
	for position, text := range all {
		rest := text
		for _, advice := range listed {
			used[advice] = used[advice] || strings.Contains(text, advice)
			rest = strings.ReplaceAll(rest, advice, "…")
		}
		if imperative.MatchString(rest) {
			t.Errorf("%s: add a row to remedies_test.go that follows this advice: %q", position, rest)
		}
	}
	for _, advice := range listed {
		if !used[advice] {
			t.Errorf("no message has the advice %q", advice)
		}
	}
}

func TestRunbookNamesOnlyCommandsThatARowRuns(t *testing.T) {
	t.Parallel()
	text, err := os.ReadFile("../../../docs/operate/runbook.md")
	check(t, err)
	_, section, _ := strings.Cut(string(text), "\n## Mirrors\n")
	section, _, _ = strings.Cut(section, "\n## ")
	commands := regexp.MustCompile("`((brolga|kafka-\\w)[^`]*)`").FindAllStringSubmatch(section, -1)
	if len(commands) == 0 {
		t.Fatal("the runbook has no commands for mirrors")
	}
	var listed []string
	for _, r := range remedies {
		listed = append(listed, r.runbook...)
	}
	for _, match := range commands {
		if command := strings.Join(strings.Fields(match[1]), " "); !slices.Contains(listed, command) {
			t.Errorf("add a row to remedies_test.go that runs %q", command)
		}
	}
}

// internalRejections reach no operator: brokers retry or log them, and clients retry the last.
var internalRejections = []string{
	"The partition is not mirrored.", "The cause is missing.", "The topic is %v.", "Invalid stop offset or reset marker.",
	"A partition that ends at offset %d cannot restart at offset %d.", "Invalid arguments: %v.", "The mirror has a newer coordinator",
	"Mirroring is being stopped", "The cluster's brokers are still registering",
}

// A rejection is an error with a code, or one that is a sentence. Other errors are causes, which a rejection or an obstacle quotes. The
// commands end a list of obstacles with a remedy of their own.
func TestEveryRejectionNamesARemedy(t *testing.T) {
	t.Parallel()
	constructor := regexp.MustCompile(`^(reject|wire\.Errorf|fmt\.Errorf|errors\.New|native\.Usagef)$`)
	sharedRemedy := regexp.MustCompile(`Advice\b|\bbyHand\b|OwnFormatsRequired`)
	positions, rejections := token.NewFileSet(), 0
	inspect(t, positions, mirrorFiles, func(n ast.Node) bool {
		call, ok := n.(*ast.CallExpr)
		if !ok || !constructor.MatchString(types.ExprString(call.Fun)) {
			return true
		}
		var text, arguments string
		for _, argument := range call.Args {
			text += strings.Trim(stringOf(argument), "…")
			arguments += " " + types.ExprString(argument)
		}
		coded := slices.Contains([]string{"reject", "wire.Errorf"}, types.ExprString(call.Fun))
		isInternal := func(start string) bool { return strings.HasPrefix(text, start) }
		if (!coded && !regexp.MustCompile(`^[A-Z]|\.$`).MatchString(text)) || slices.ContainsFunc(internalRejections, isInternal) {
			return true
		}
		rejections++
		passesOn := strings.Contains(text, "%w") // the cause has the remedy, if one is known
		if !imperative.MatchString(text) && !sharedRemedy.MatchString(arguments) && !passesOn && !slices.Contains(notRejections, text) {
			t.Errorf("%s: %q does not say what to do", positions.Position(n.Pos()), text)
		}
		return true
	})
	if rejections < 100 {
		t.Errorf("only %d rejections were found", rejections)
	}
}

// notRejections are parts of messages to which the caller adds a remedy.
var notRejections = []string{
	"The destination has no mirror", "Partition %d has no leader.", "The offsets %d to %d have not been replicated in the %s.",
	"Cannot %s %s:",
}

// harmlessRemedies are not followed, because they only tell the operator to look, or to repeat what has been rejected.
var harmlessRemedies = []string{
	"Run brolga mirror status NAME", "run brolga mirror status NAME", "Run brolga mirror status", "run brolga mirror status",
	"see brolga mirror status", "Check brolga mirror status", "Run the command again", "run the command again", "Try again later",
	"Fix the cause",
	"Run verify again", "run assess again", "Check the health of the cluster", "check the source's quotas",
	"compare them with kafka-consumer-groups --describe", "Check that this report has everything", "Check that no application depends",
	"Check that its consumers should resume", "Compare the disk usage", "Check its ACLs", "Compare the brokers' files",
	"Check the file with brolga doctor",
}

// manualRemedies cannot be followed with running clusters in one process.
var manualRemedies = []string{
	// They need another program, release or machine.
	"Use MirrorMaker", "use MirrorMaker", "Exclude the topic and copy it with MirrorMaker, or wait until all records",
	"Upgrade it", "upgrade it", "upgrade brolga", "Add brokers", "Add disks", "Provide the disk space", "create the mirror with --config",
	"Start it, or make its advertised", "Keep outages shorter", "Set them with kafka-configs",

	// They change a node's file, and need a restart.
	"set it to a directory", "Use a listener with", "create a user for it", "raise this broker's memory limit",
	"Before any client uses it, set authorizer.class.name", "Set authorizer.class.name. Its clients then need ACLs",
	"Set authorizer.class.name on its nodes first. Its clients then need ACLs",
	"or set it to true there. Set it to false only once every application has ACLs",

	// They apply only at limits that are expensive to reach.
	"allow the mirror's principal to describe fewer", "Delete those that are no longer needed", "Use shorter filters",
}

// notRemedies only look like advice.
var notRemedies = []string{
	"create ACLs", "delete ACLs", "Create ACL", "Delete ACL", "Delete quota", "Set quota", "brolga does not support", "brolga does not have",
	"set to a hidden value",
	"Migrate from Kafka, or fail over between clusters", "Invalid stop offset or reset marker", "brolga log accept-loss has given up",
	"cannot reverse a mirror, or restart it", "tombstones or abort markers", "needs a brolga source",
}

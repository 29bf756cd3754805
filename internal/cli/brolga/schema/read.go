package schema

import (
	"bytes"
	"cmp"
	"encoding/json"
	"fmt"
	"slices"
	"strconv"
	"strings"

	"github.com/aymanbagabas/go-udiff"
	"github.com/spf13/cobra"
	"github.com/twmb/franz-go/pkg/sr"

	"github.com/brolga-io/brolga/internal/base/wording"
	"github.com/brolga-io/brolga/internal/cli/native"
	"github.com/brolga-io/brolga/internal/client/schema"
	"github.com/brolga-io/brolga/internal/client/schema/schemaclient"
)

// allContexts is the subject prefix that matches the subjects of every context.
const allContexts = ":*:"

func (t *tool) listCommand() *cobra.Command {
	var deleted bool
	cmd := t.command(native.Spec{
		Use: "list [SUBJECT]", Short: "List the subjects with their latest versions, or all versions of one subject",
		Args: cobra.RangeArgs(0, 1),
		Example: `brolga schema list
brolga schema list orders-value --deleted`,
		Complete: []native.Names{native.Subjects},
	}, func(args []string) error { return t.list(args, deleted) })
	cmd.Flags().BoolVar(&deleted, "deleted", false, "include soft-deleted subjects and versions")
	return cmd
}

func (t *tool) list(subjects []string, deleted bool) (err error) {
	latestOnly := len(subjects) == 0
	if latestOnly {
		if subjects, err = t.subjects(deleted); err != nil {
			return err
		}
	}

	rows := []schemaclient.Definition{}
	for _, subject := range subjects {
		versions, err := t.versions(subject, deleted, latestOnly)
		if err != nil && (!latestOnly || !schemaclient.IsNotFound(err)) { // a listed subject may have been deleted since
			return err
		}
		rows = append(rows, versions...)
	}

	if t.cli.JSON {
		return t.cli.Result(rows)
	}

	var table [][]string
	for _, d := range rows {
		note := ""
		if d.Deleted {
			note = " (deleted)"
		}
		table = append(table, []string{d.Subject, fmt.Sprint(d.Version, note), fmt.Sprint(d.ID), string(cmp.Or(d.Type, schema.Avro))})
	}
	t.cli.Table([]string{"SUBJECT", "VERSION", "ID", "TYPE"}, table)
	return nil
}

// subjects returns the sorted subjects of all contexts.
func (t *tool) subjects(deleted bool) ([]string, error) {
	ctx := t.ctx
	if deleted {
		ctx = sr.WithParams(ctx, sr.ShowDeleted)
	}
	subjects, err := t.registry.Subjects(sr.WithParams(ctx, sr.SubjectPrefix(allContexts)))
	if err == nil && len(subjects) == 0 { // a registry without contexts takes the prefix literally
		subjects, err = t.registry.Subjects(ctx)
	}
	slices.Sort(subjects)
	return subjects, err
}

// versions returns the versions of a subject in ascending order, or only the last of them.
func (t *tool) versions(subject string, deleted, lastOnly bool) ([]schemaclient.Definition, error) {
	ctx := t.ctx
	live, err := t.registry.SubjectVersions(ctx, subject)
	numbers := live
	if deleted && (err == nil || schemaclient.IsNotFound(err)) {
		ctx = sr.WithParams(ctx, sr.ShowDeleted)
		numbers, err = t.registry.SubjectVersions(ctx, subject)
	}
	if err != nil {
		return nil, err
	}

	slices.Sort(numbers)
	if lastOnly && len(numbers) > 0 {
		numbers = numbers[len(numbers)-1:]
		if len(live) > 0 {
			numbers = []int{slices.Max(live)}
		}
	}

	var versions []schemaclient.Definition
	for _, n := range numbers {
		d, err := t.registry.Version(ctx, subject, n)
		if err != nil {
			return nil, err
		}
		d.Deleted = !slices.Contains(live, n)
		versions = append(versions, d)
	}
	return versions, nil
}

func (t *tool) getCommand() *cobra.Command {
	var version string
	var id int32
	cmd := t.command(native.Spec{
		Use: "get SUBJECT [--version N] | --id N", Short: "Print a schema",
		Args: cobra.RangeArgs(0, 1),
		Example: `brolga schema get orders-value --version 2
brolga schema get --id 7`,
		Complete: []native.Names{native.Subjects},
	}, func(args []string) (err error) {
		var definition schemaclient.Definition
		switch byID := t.cli.Cmd.Flags().Changed("id"); {
		case byID == (len(args) == 1) || (byID && t.cli.Cmd.Flags().Changed("version")):
			return native.Usagef("Specify either a subject or --id.")
		case byID:
			definition, err = t.registry.Definition(t.ctx, schema.ID{Number: id}, "")
		default:
			definition, err = t.version(args[0], version)
		}
		if err != nil {
			return err
		}

		if t.cli.JSON {
			return t.cli.Result(definition)
		}
		fmt.Fprint(t.env.Stdout, formatSchema(definition.Schema))
		return nil
	})
	cmd.Flags().StringVar(&version, "version", "latest", "`version` of the subject")
	cmd.Flags().Int32Var(&id, "id", 0, "schema `ID`")
	return cmd
}

// version returns the version of a subject that is given as a number or "latest".
func (t *tool) version(subject, text string) (schemaclient.Definition, error) {
	n, ok := parseVersion(text)
	if !ok {
		return schemaclient.Definition{}, native.Usagef("Invalid version %s: expected a positive number or latest", text)
	}
	return t.registry.Version(t.ctx, subject, n)
}

func parseVersion(text string) (int, bool) {
	if text == "latest" {
		return schemaclient.Latest, true
	}
	n, err := strconv.Atoi(text)
	return n, err == nil && n > 0
}

// formatSchema indents a schema that is written in JSON, and ends the text with a newline.
func formatSchema(text string) string {
	var b bytes.Buffer
	if json.Indent(&b, []byte(text), "", "  ") == nil {
		text = b.String()
	}
	return strings.TrimRight(text, "\n") + "\n"
}

func (t *tool) diffCommand() *cobra.Command {
	return t.command(native.Spec{
		Use: "diff SUBJECT [FROM] [TO]", Short: "Compare two versions of a subject, or a version and a file",
		Args: cobra.RangeArgs(1, 3),
		Long: `Prints a unified diff. FROM and TO are version numbers, latest or files.

Without them, the last two versions are compared. A single version is compared with the latest,
and the latest is compared with a single file.`,
		Example: `brolga schema diff orders-value
brolga schema diff orders-value order-v2.avsc`,
		Complete: []native.Names{native.Subjects, native.Files, native.Files},
	}, func(args []string) error { return t.diff(args[0], args[1:]) })
}

func (t *tool) diff(subject string, sides []string) error {
	switch len(sides) {
	case 0:
		versions, err := t.registry.SubjectVersions(t.ctx, subject)
		if err != nil {
			return err
		}
		slices.Sort(versions)
		if len(versions) < 2 {
			return fmt.Errorf("Subject %s has only one version.", subject)
		}
		sides = []string{strconv.Itoa(versions[len(versions)-2]), "latest"}
	case 1:
		// The latest version is the newer side for a version, and the older side for a file.
		sides = append(sides, "latest")
		if _, ok := parseVersion(sides[0]); !ok {
			slices.Reverse(sides)
		}
	}

	var labels, texts [2]string
	for i, side := range sides {
		var err error
		if labels[i], texts[i], err = t.diffSide(subject, side); err != nil {
			return err
		}
	}

	diff := udiff.Unified(labels[0], labels[1], texts[0], texts[1])
	return t.cli.Print(map[string]any{"from": labels[0], "to": labels[1], "identical": diff == "", "diff": diff}, func() {
		fmt.Fprint(t.env.Stdout, cmp.Or(diff, "The schemas are identical.\n"))
	})
}

// diffSide returns the label and the formatted text of a version or a file.
func (t *tool) diffSide(subject, side string) (label, text string, err error) {
	if _, ok := parseVersion(side); ok {
		d, err := t.version(subject, side)
		return fmt.Sprintf("%s version %d", subject, d.Version), formatSchema(d.Schema) + referencesText(d.References), err
	}

	if text, err = t.readFile(side); err != nil {
		return "", "", err
	}

	// The file is formatted as the registry would store it, assuming that it has the type and references of the latest version.
	d, err := t.registry.Version(t.ctx, subject, schemaclient.Latest)
	if err != nil {
		return "", "", err
	}
	d.Schema = text
	if parsed, err := t.registry.Parse(t.ctx, d); err == nil {
		text = parsed.Canonical()
	}
	return side, formatSchema(text) + referencesText(d.References), nil
}

func referencesText(references []sr.SchemaReference) string {
	var b strings.Builder
	for _, r := range references {
		fmt.Fprintf(&b, "reference %s=%s:%d\n", wording.Escape(r.Name), wording.Escape(r.Subject), r.Version)
	}
	return b.String()
}

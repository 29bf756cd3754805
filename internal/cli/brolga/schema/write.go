package schema

import (
	"encoding/json"
	"fmt"
	"io"
	"path/filepath"
	"slices"
	"strconv"
	"strings"

	"github.com/spf13/cobra"
	"github.com/twmb/franz-go/pkg/sr"

	"github.com/brolga-io/brolga/internal/base/textfile"
	"github.com/brolga-io/brolga/internal/cli/native"
	"github.com/brolga-io/brolga/internal/client/schema"
	"github.com/brolga-io/brolga/internal/client/schema/schemaclient"
)

// schemaFlags describe the schema in a file.
type schemaFlags struct {
	schemaType string
	references []string
}

func (f *schemaFlags) add(cmd *cobra.Command) {
	cmd.Flags().StringVar(&f.schemaType, "type", "", "schema `type`: avro, protobuf or json (default: detected from the file)")
	cmd.Flags().StringArrayVar(&f.references, "reference", nil, "a referenced schema, as `name=subject:version`; can be repeated")
}

// readFile returns the contents of a file, or of standard input if path is "-".
func (t *tool) readFile(path string) (string, error) {
	if path == "-" {
		b, err := io.ReadAll(textfile.NewReader(t.env.Stdin))
		return string(b), err
	}
	b, err := textfile.Read(path)
	return string(b), err
}

// readSchema returns the schema in a file. It does not parse it.
func (t *tool) readSchema(path string, flags schemaFlags) (definition schemaclient.Definition, err error) {
	if definition.Schema, err = t.readFile(path); err != nil {
		return definition, err
	}

	switch definition.Type = schema.Type(strings.ToUpper(flags.schemaType)); definition.Type {
	case "":
		definition.Type = detectType(path, definition.Schema)
	case schema.Avro, schema.Protobuf, schema.JSON:
	default:
		return definition, native.Usagef("Invalid type %s: use avro, protobuf or json", flags.schemaType)
	}

	for _, text := range flags.references {
		name, rest, _ := strings.Cut(text, "=")
		i := strings.LastIndexByte(rest, ':')
		version, err := strconv.Atoi(rest[i+1:])
		if name == "" || i <= 0 || err != nil || version < 1 {
			return definition, native.Usagef("Invalid reference %s: expected name=subject:version", text)
		}
		definition.References = append(definition.References, sr.SchemaReference{Name: name, Subject: rest[:i], Version: version})
	}
	return definition, nil
}

// detectType determines the type of a schema from the file's extension or, because Avro schemas are also stored in
// .json files, from its contents.
func detectType(path, text string) schema.Type {
	start := strings.TrimSpace(text) + " "
	switch extension := filepath.Ext(path); {
	case extension == ".avsc":
		return schema.Avro
	case extension == ".proto", extension != ".json" && !strings.Contains(`{["`, start[:1]):
		return schema.Protobuf
	}

	var object map[string]any
	if json.Unmarshal([]byte(text), &object) != nil || object["fields"] != nil {
		return schema.Avro
	}
	name, isName := object["type"].(string)
	isJSON := object["$schema"] != nil || !isName || slices.Contains([]string{"object", "number", "integer"}, name)
	if isJSON {
		return schema.JSON
	}
	return schema.Avro
}

func (t *tool) registerCommand() *cobra.Command {
	var flags schemaFlags
	var normalize bool
	cmd := t.command(native.Spec{
		Use: "register SUBJECT FILE", Short: "Register a schema as a new version of a subject",
		Args:     cobra.ExactArgs(2),
		Long:     "Registers the schema in FILE, or - for standard input. If the subject already has this schema, nothing changes.",
		Example:  "brolga schema register orders-value order.avsc",
		Complete: []native.Names{native.Subjects, native.Files},
	}, func(args []string) error {
		definition, err := t.readSchema(args[1], flags)
		if err != nil {
			return err
		}

		ctx := t.ctx
		if normalize {
			ctx = sr.WithParams(ctx, sr.Normalize)
		}
		registered, err := t.registry.Register(ctx, args[0], definition)
		switch {
		case err != nil:
			return err
		case t.cli.JSON:
			return t.cli.Result(registered)
		}
		t.env.Outf("Registered %s version %d with schema ID %d (%s).\n", args[0], registered.Version, registered.ID, definition.Type)
		return nil
	})
	flags.add(cmd)
	cmd.Flags().BoolVar(&normalize, "normalize", false, "normalize the schema first")
	return cmd
}

func (t *tool) deleteCommand() *cobra.Command {
	var version string
	var permanent bool
	cmd := t.command(native.Spec{
		Use: "delete SUBJECT [--version N]", Short: "Delete a subject or one of its versions",
		Args: cobra.ExactArgs(1),
		Long: `Soft-deletes a subject or a version. Consumers can still fetch its schemas by ID.

With --permanent, the schemas are removed, and records that were written with them can no longer be read.`,
		Example:  "brolga schema delete orders-value --version 1 --dry-run",
		Complete: []native.Names{native.Subjects}, Effect: native.Destroys,
	}, func(args []string) error {
		if !t.cli.Cmd.Flags().Changed("version") {
			return t.delete(args[0], allVersions, permanent)
		}
		n, err := strconv.Atoi(version)
		if err != nil || n < 1 {
			return native.Usagef("Invalid version %q: expected a positive number", version)
		}
		return t.delete(args[0], n, permanent)
	})
	cmd.Flags().StringVar(&version, "version", "", "delete only this `version`")
	cmd.Flags().BoolVar(&permanent, "permanent", false, "delete permanently")
	return cmd
}

// allVersions makes delete remove a whole subject. Version numbers start at 1.
const allVersions = 0

// delete deletes one version of a subject, or all of them if version is allVersions.
func (t *tool) delete(subject string, version int, permanent bool) error {
	what := "subject " + subject
	remove := func(how sr.DeleteHow) error { _, err := t.registry.DeleteSubject(t.ctx, subject, how); return err }

	listing := t.ctx
	if permanent {
		listing = sr.WithParams(listing, sr.ShowDeleted)
	}
	versions, err := t.registry.SubjectVersions(listing, subject)
	if err != nil {
		return err
	}
	if version != allVersions {
		if !slices.Contains(versions, version) {
			return fmt.Errorf("Subject %s has no version %d.", subject, version)
		}
		versions = []int{version}
		what = fmt.Sprintf("version %d of %s", version, what)
		remove = func(how sr.DeleteHow) error { return t.registry.DeleteSchema(t.ctx, subject, version, how) }
	}

	t.cli.Set("subject", subject)
	t.cli.Set("versions", versions)
	t.cli.Set("permanent", permanent)

	verb, consequence := "Soft-delete", "Consumers can still fetch its schemas by ID."
	if permanent {
		verb, consequence = "Permanently delete", "Records that were written with it may become unreadable."
	}
	if t.cli.DryRun {
		t.env.Outf("Would %s %s. %s\n", strings.ToLower(verb), what, consequence)
	}
	if proceed, err := t.cli.ConfirmAt(t.cli.RegistryName(), verb+" "+what+"? "+consequence); !proceed {
		return err
	}

	err = remove(sr.SoftDelete)
	if permanent && (err == nil || schemaclient.IsNotFound(err)) { // it may be soft-deleted already
		err = remove(sr.HardDelete)
	}
	if err != nil {
		return err
	}

	t.cli.Set("changed", true)
	t.env.Outf("%sd %s. %s\n", verb, what, consequence)
	return nil
}

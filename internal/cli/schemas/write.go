package schemas

import (
	"bufio"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"

	"github.com/spf13/cobra"
	"github.com/twmb/franz-go/pkg/sr"

	"github.com/brolga-io/brolga/internal/schema"
	"github.com/brolga-io/brolga/internal/schema/schemaclient"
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
		b, err := io.ReadAll(t.env.Stdin)
		return string(b), err
	}
	b, err := os.ReadFile(path)
	return string(b), err
}

// readSchema returns the schema in a file. It does not parse it.
func (t *tool) readSchema(path string, f schemaFlags) (d schemaclient.Definition, err error) {
	if d.Schema, err = t.readFile(path); err != nil {
		return d, err
	}
	switch d.Type = schema.Type(strings.ToUpper(f.schemaType)); d.Type {
	case "":
		d.Type = detectType(path, d.Schema)
	case schema.Avro, schema.Protobuf, schema.JSON:
	default:
		return d, fmt.Errorf("Invalid type %s: use avro, protobuf or json", f.schemaType)
	}
	for _, text := range f.references {
		name, rest, _ := strings.Cut(text, "=")
		i := strings.LastIndexByte(rest, ':')
		version, err := strconv.Atoi(rest[i+1:])
		if name == "" || i <= 0 || err != nil || version < 1 {
			return d, fmt.Errorf("Invalid reference %s: expected name=subject:version", text)
		}
		d.References = append(d.References, sr.SchemaReference{Name: name, Subject: rest[:i], Version: version})
	}
	return d, nil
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
	cmd := &cobra.Command{
		Use: "register SUBJECT FILE", Short: "Register a schema as a new version of a subject", Args: arguments(2, 2),
		Long: "Registers the schema in FILE, or - for standard input. If the subject already has this schema, nothing changes.",
		RunE: t.run(func(args []string) error {
			d, err := t.readSchema(args[1], flags)
			if err != nil {
				return err
			}
			ctx := t.ctx
			if normalize {
				ctx = sr.WithParams(ctx, sr.Normalize)
			}
			registered, err := t.registry.Register(ctx, args[0], d)
			switch {
			case err != nil:
				return err
			case t.json:
				return t.printJSON(registered)
			}
			t.env.Outf("Registered %s version %d with schema ID %d (%s).\n", args[0], registered.Version, registered.ID, d.Type)
			return nil
		}),
	}
	flags.add(cmd)
	cmd.Flags().BoolVar(&normalize, "normalize", false, "normalize the schema first")
	t.jsonFlag(cmd)
	return cmd
}

func (t *tool) deleteCommand() *cobra.Command {
	var version string
	var permanent, yes bool
	cmd := &cobra.Command{
		Use: "delete SUBJECT [--version N]", Short: "Delete a subject or one of its versions", Args: arguments(1, 1),
		Long: `Soft-deletes a subject or a version. Consumers can still fetch its schemas by ID.

With --permanent, the schemas are removed, and records that were written with them can no longer be read.`,
	}
	cmd.RunE = t.run(func(args []string) error {
		subject, what := args[0], "subject "+args[0]
		remove := func(how sr.DeleteHow) error { _, err := t.registry.DeleteSubject(t.ctx, subject, how); return err }
		if cmd.Flags().Changed("version") {
			n, err := strconv.Atoi(version)
			if err != nil || n < 1 {
				return fmt.Errorf("Invalid version %q: expected a positive number", version)
			}
			what = fmt.Sprintf("version %d of %s", n, what)
			remove = func(how sr.DeleteHow) error { return t.registry.DeleteSchema(t.ctx, subject, n, how) }
		}
		if !permanent {
			if err := remove(sr.SoftDelete); err != nil {
				return err
			}
			t.env.Outf("Soft-deleted %s. Consumers can still fetch its schemas by ID.\n", what)
			return nil
		}
		if err := t.confirm(yes, "Records that were written with "+what+" may become unreadable."); err != nil {
			return err
		}
		if err := remove(sr.SoftDelete); err != nil && !schemaclient.IsNotFound(err) { // it may be soft-deleted already
			return err
		}
		if err := remove(sr.HardDelete); err != nil {
			return err
		}
		t.env.Outf("Permanently deleted %s.\n", what)
		return nil
	})
	cmd.Flags().StringVar(&version, "version", "", "delete only this `version`")
	cmd.Flags().BoolVar(&permanent, "permanent", false, "delete permanently")
	cmd.Flags().BoolVar(&yes, "yes", false, "do not ask for confirmation")
	return cmd
}

// confirm returns nil if the user accepts a warning, on the terminal or with --yes.
func (t *tool) confirm(yes bool, warning string) error {
	if yes {
		return nil
	}
	if !t.env.Console {
		return errors.New(warning + " Add --yes to proceed.")
	}
	t.env.Outf("%s Proceed? [y/N] ", warning)
	_ = t.env.Flush()
	line, _ := bufio.NewReader(t.env.Stdin).ReadString('\n')
	if answer := strings.ToLower(strings.TrimSpace(line)); answer == "y" || answer == "yes" {
		return nil
	}
	return errors.New("Nothing was changed.")
}

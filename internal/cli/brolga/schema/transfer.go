package schema

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"net/http"
	"net/http/httptrace"
	"slices"

	"github.com/spf13/cobra"
	"github.com/twmb/franz-go/pkg/sr"

	"github.com/brolga-io/brolga/internal/base/wording"
	"github.com/brolga-io/brolga/internal/cli/native"
	"github.com/brolga-io/brolga/internal/client/schema"
	"github.com/brolga-io/brolga/internal/client/schema/schemaclient"
)

const (
	archiveFormat = 1
	modeImport    = "IMPORT"
)

// archive is the file that `brolga schema export` writes.
type archive struct {
	Format int `json:"format"`
	// Configs maps a subject, a context prefix such as ":.dev:", or "" for the global config, to the response of GET /config.
	Configs  map[string]config         `json:"configs"`
	Modes    map[string]string         `json:"modes"` // by subject
	Versions []schemaclient.Definition `json:"versions"`
}

type config map[string]json.RawMessage

type modeBody struct {
	Mode string `json:"mode"`
}

func (t *tool) exportCommand() *cobra.Command {
	return t.command(native.Spec{
		Use: "export", Short: "Print all schemas with their IDs, and the compatibility settings, as JSON",
		Long:    "Prints all subjects that you may read, in all contexts, including soft-deleted versions.",
		Example: "brolga schema export --registry http://old:8081 > schemas.json",
	}, func([]string) error { return t.export() })
}

func (t *tool) export() error {
	subjects, err := t.subjects(true)
	if err != nil {
		return err
	}

	exported := archive{Format: archiveFormat, Configs: map[string]config{}, Modes: map[string]string{}, Versions: []schemaclient.Definition{}}
	scopes := []string{""} // the global config, followed by the contexts
	for _, subject := range subjects {
		versions, err := t.versions(subject, true, false)
		if err != nil {
			return fmt.Errorf("Failed to export subject %s: %w", subject, err)
		}
		exported.Versions = append(exported.Versions, versions...)

		mode, err := t.ownMode(subject)
		if err != nil {
			return err
		}
		if mode != "" && mode != modeImport {
			exported.Modes[subject] = mode
		}

		if prefix, _ := schemaclient.SplitContext(subject); !slices.Contains(scopes, prefix) {
			scopes = append(scopes, prefix)
		}
	}

	for _, scope := range append(scopes, subjects...) {
		var settings config
		if err := t.registry.Do(t.ctx, http.MethodGet, schemaclient.SettingPath("config", scope), nil, &settings); err == nil {
			exported.Configs[scope] = settings
		} else if !schemaclient.IsNotFound(err) {
			return err
		}
	}

	t.cli.JSON = true // the export has no other format
	if err := t.cli.Result(exported); err != nil {
		return err
	}
	if err := t.cli.Flush(); err != nil {
		return err
	}
	t.env.Errf("Exported %s of %s.\n", wording.Count(len(exported.Versions), "version"), wording.Count(len(subjects), "subject"))
	return nil
}

// ownMode returns the mode of a subject, or "" if it inherits its mode.
func (t *tool) ownMode(subject string) (string, error) {
	var body modeBody
	err := t.registry.Do(t.ctx, http.MethodGet, schemaclient.SettingPath("mode", subject), nil, &body)
	if schemaclient.IsNotFound(err) {
		return "", nil
	}
	return body.Mode, err
}

func (t *tool) importCommand() *cobra.Command {
	return t.command(native.Spec{
		Use: "import FILE", Short: "Import an export, preserving schema IDs and version numbers",
		Args: cobra.ExactArgs(1),
		Long: `Imports the output of brolga schema export from FILE, or - for standard input.

If an ID or a version number is in use for a different schema, nothing is imported. Versions that already exist
are skipped, so an interrupted import can be run again. The compatibility settings in the file replace existing ones.`,
		Example:  "brolga schema import schemas.json --dry-run",
		Complete: []native.Names{native.Files}, Effect: native.Changes,
	}, func(args []string) error { return t.importArchive(args[0]) })
}

func (t *tool) importArchive(path string) error {
	text, err := t.readFile(path)
	if err != nil {
		return err
	}
	exported, err := parseArchive([]byte(text))
	if err != nil {
		return fmt.Errorf("%s is not a valid export: %w", path, err)
	}

	missing, err := t.missingVersions(exported)
	if err != nil {
		return err
	}
	existing := len(exported.Versions) - len(missing)
	t.cli.Set("newVersions", len(missing))
	t.cli.Set("existingVersions", existing)

	if t.cli.DryRun {
		t.env.Outf("No conflicts. %s would be imported; %d already exist.\n", wording.Count(len(missing), "version"), existing)
		return nil
	}

	t.ctx = httptrace.WithClientTrace(t.env.UntilStopped(), httptrace.ContextClientTrace(t.ctx)) // restore the modes after a signal
	if err := t.importVersions(exported, missing); err != nil {
		if t.env.Stopped() != nil {
			t.env.Errln("The import was interrupted. Run it again to complete it.")
		}
		return cmp.Or(t.env.Stopped(), err)
	}

	t.cli.Set("changed", true)
	t.env.Outf("Imported %s; %d already existed.\n", wording.Count(len(missing), "version"), existing)
	return nil
}

type versionKey struct {
	subject string
	version int
}

// parseArchive parses an export and sorts its versions so that each follows those that it references.
func parseArchive(text []byte) (exported archive, err error) {
	if err := json.Unmarshal(text, &exported); err != nil {
		return exported, err
	}
	if exported.Format != archiveFormat {
		return exported, fmt.Errorf("its format is %d, but this version of brolga reads format %d", exported.Format, archiveFormat)
	}

	pending := map[versionKey]schemaclient.Definition{}
	for _, version := range exported.Versions {
		key := versionKey{version.Subject, version.Version}
		_, repeated := pending[key]
		incomplete := version.Subject == "" || version.Version < 1 || version.ID < 1 || version.Schema == ""
		if repeated || incomplete {
			return exported, fmt.Errorf("version %d of subject %q is incomplete or repeated", version.Version, version.Subject)
		}
		pending[key] = version
	}

	var sorted []schemaclient.Definition
	var visit func(versionKey)
	visit = func(key versionKey) {
		version, ok := pending[key]
		if !ok {
			return
		}
		delete(pending, key)
		for _, r := range version.References {
			visit(versionKey{schemaclient.Qualify(r.Subject, version.Subject), r.Version})
		}
		sorted = append(sorted, version)
	}
	for _, version := range exported.Versions {
		visit(versionKey{version.Subject, version.Version})
	}
	exported.Versions = sorted
	return exported, nil
}

// missingVersions returns the versions that the registry lacks, or an error if any version conflicts with its contents.
func (t *tool) missingVersions(exported archive) (missing []schemaclient.Definition, err error) {
	ctx := sr.WithParams(t.ctx, sr.ShowDeleted)
	var conflicts []error
	for _, version := range exported.Versions {
		other, err := t.registry.Version(ctx, version.Subject, version.Version)
		switch {
		case err == nil && (other.ID != version.ID || !t.equal(version, other)):
			conflicts = append(conflicts, fmt.Errorf("  version %d of subject %s exists with a different ID or schema",
				version.Version, version.Subject))
			continue
		case err == nil:
			continue
		case !schemaclient.IsNotFound(err):
			return nil, err
		}

		inContext := t.ctx
		if prefix, _ := schemaclient.SplitContext(version.Subject); prefix != "" {
			inContext = sr.InContext(inContext, prefix[1:len(prefix)-1]) // without the enclosing colons
		}
		other, err = t.registry.Definition(inContext, schema.ID{Number: version.ID}, "")
		switch {
		case err == nil && !t.equal(version, other):
			conflicts = append(conflicts, fmt.Errorf("  ID %d, of subject %s, is in use for a different schema", version.ID, version.Subject))
		case err != nil && !schemaclient.IsNotFound(err):
			return nil, err
		}
		missing = append(missing, version)
	}

	if len(conflicts) > 0 {
		return nil, errors.Join(fmt.Errorf("Nothing was imported because of %s:", wording.Count(len(conflicts), "conflict")),
			errors.Join(conflicts[:min(len(conflicts), 20)]...))
	}
	return missing, nil
}

// equal reports whether two schemas differ at most in formatting, which varies between registries.
func (t *tool) equal(a, b schemaclient.Definition) bool {
	if cmp.Or(a.Type, schema.Avro) != cmp.Or(b.Type, schema.Avro) || !slices.Equal(a.References, b.References) {
		return false
	}
	if a.Schema == b.Schema {
		return true
	}

	b.Subject = a.Subject
	x, errX := t.registry.Parse(t.ctx, a)
	y, errY := t.registry.Parse(t.ctx, b)
	return errX == nil && errY == nil && x.Canonical() == y.Canonical()
}

// importVersions registers versions with their subjects in IMPORT mode, and then applies the archive's settings. Even
// after a failure, it tries to restore each mode that it has changed, because IMPORT mode would block the subject's producers.
func (t *tool) importVersions(exported archive, missing []schemaclient.Definition) (err error) {
	modes := map[string]string{} // the mode to restore, by subject
	defer func() {
		for subject, mode := range modes {
			err = errors.Join(err, t.setMode(context.WithoutCancel(t.ctx), subject, mode))
		}
	}()

	for _, version := range exported.Versions {
		if _, done := modes[version.Subject]; done {
			continue
		}
		mode, err := t.ownMode(version.Subject)
		if err != nil {
			return err
		}
		if mode == modeImport { // left by an import that was killed
			mode = ""
		}
		modes[version.Subject] = cmp.Or(exported.Modes[version.Subject], mode)
		if err := t.setMode(t.ctx, version.Subject, modeImport); err != nil {
			delete(modes, version.Subject)
			return err
		}
	}

	for _, version := range missing {
		body := schemaclient.Definition{
			Version: version.Version, ID: version.ID, Type: version.Type, Schema: version.Schema,
			References: version.References, Metadata: version.Metadata, RuleSet: version.RuleSet,
		}
		if err := t.registry.Do(t.ctx, http.MethodPost, schemaclient.SubjectPath(version.Subject)+"/versions", body, nil); err != nil {
			return fmt.Errorf("Failed to import version %d of subject %s: %w", version.Version, version.Subject, err)
		}
	}

	for _, version := range slices.Backward(exported.Versions) { // a version cannot be deleted while another references it
		if !version.Deleted {
			continue
		}
		if err := t.registry.DeleteSchema(t.ctx, version.Subject, version.Version, sr.SoftDelete); err != nil && !schemaclient.IsNotFound(err) {
			return fmt.Errorf("Failed to mark version %d of subject %s as deleted: %w", version.Version, version.Subject, err)
		}
	}

	for scope, settings := range exported.Configs {
		if level, ok := settings["compatibilityLevel"]; ok { // the request and the response use different names
			settings["compatibility"] = level
			delete(settings, "compatibilityLevel")
		}
		if err := t.registry.Do(t.ctx, http.MethodPut, schemaclient.SettingPath("config", scope), settings, nil); err != nil {
			return fmt.Errorf("Failed to import the config of %s: %w", cmp.Or(scope, "the registry"), err)
		}
	}
	return nil
}

// setMode sets the mode of a subject. The empty mode makes it inherit its mode.
func (t *tool) setMode(ctx context.Context, subject, mode string) (err error) {
	if mode == "" {
		if err = t.registry.Do(ctx, http.MethodDelete, schemaclient.SettingPath("mode", subject), nil, nil); schemaclient.IsNotFound(err) {
			return nil
		}
	} else {
		err = t.registry.Do(sr.WithParams(ctx, sr.Force), http.MethodPut, schemaclient.SettingPath("mode", subject), modeBody{mode}, nil)
	}
	if err != nil {
		return fmt.Errorf("Failed to change the mode of subject %s: %w", subject, err)
	}
	return nil
}

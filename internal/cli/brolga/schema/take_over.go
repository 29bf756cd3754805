package schema

import (
	"errors"
	"fmt"
	"net/http"
	"net/url"

	"github.com/spf13/cobra"
	"github.com/twmb/franz-go/pkg/sr"

	"github.com/brolga-io/brolga/internal/base/wording"
	"github.com/brolga-io/brolga/internal/cli/native"
	"github.com/brolga-io/brolga/internal/client/schema/schemaclient"
)

// registryStatus is the response of the routes under /brolga, which only brolga's registry has.
type registryStatus struct {
	Topic  string `json:"topic"`
	Reason string `json:"reason"` // why the registry is read-only, or ""
	Loss   string `json:"loss"`   // how the topic has lost schemas, or ""
}

func (t *tool) takeOverCommand() *cobra.Command {
	return t.command(native.Spec{
		Use: "take-over", Short: "Let brolga write to a _schemas topic that another registry has used",
		Long: `brolga's registry is read-only if it did not create its topic, or if another registry has written to it since.
Stop the other registry, then run this command. All subjects, versions and IDs are kept.
If the topic was deleted or has lost records, this command accepts the loss: export the schemas first.

Before it asks for confirmation, it lists the schemas that brolga cannot decode or check for compatibility.`,
		Example: "brolga schema take-over --dry-run",
		Effect:  native.Destroys,
	}, func([]string) error {
		var status registryStatus
		if err := t.registry.Do(t.ctx, http.MethodGet, "/brolga/status", nil, &status); err != nil {
			return err
		}

		t.cli.Set("before", status)
		if status.Reason == "" && status.Loss == "" {
			t.env.Outf("The registry already accepts changes; there is nothing to take over.\n")
			return nil
		}

		if status.Reason != "" {
			t.env.Outf("The registry is read-only: %s.\n", status.Reason)
		}
		risk := "A registry that still writes to " + status.Topic + " could give one ID to two schemas."
		if status.Loss != "" {
			risk = "Topic " + status.Topic + " " + status.Loss + ". The registry will continue without the lost schemas."
		}
		if err := t.listUnusable(); err != nil {
			return fmt.Errorf("Failed to check the stored schemas: %w", err)
		}

		t.env.Outln(risk)
		if proceed, err := t.cli.ConfirmAt(t.cli.RegistryName(), "Take over topic "+status.Topic+"?"); !proceed {
			return err
		}

		if err := t.registry.Do(t.ctx, http.MethodPost, "/brolga/take-over", nil, &status); err != nil {
			return err
		}
		t.cli.Set("changed", true)
		t.env.Outf("Took over topic %s. The registry accepts changes.\n", status.Topic)
		return nil
	})
}

// listUnusable prints the stored versions that cannot be decoded or evolved. It includes soft-deleted ones, because
// records may still have their IDs.
func (t *tool) listUnusable() error {
	var versions []schemaclient.Definition
	ctx := sr.WithParams(t.ctx, sr.ShowDeleted, sr.SubjectPrefix(allContexts))
	if err := t.registry.Do(ctx, http.MethodGet, "/schemas", nil, &versions); err != nil {
		return err
	}

	unusable := 0
	for _, version := range versions {
		parsed, err := t.registry.Parse(t.ctx, version)
		_, unreachable := errors.AsType[*url.Error](err)
		response, rejected := errors.AsType[*sr.ResponseError](err)
		problem := "cannot be decoded or evolved"
		switch {
		case unreachable || (rejected && response.StatusCode >= http.StatusInternalServerError):
			return err
		case rejected && !schemaclient.IsNotFound(err):
			problem = "could not be checked"
		case err == nil:
			problem, err = "cannot be evolved", parsed.CheckEvolvable()
		}
		if err != nil {
			unusable++
			t.env.Outf("  Version %d of subject %s (ID %d) %s: %v\n", version.Version, version.Subject, version.ID, problem, err)
		}
	}

	t.env.Outf("Checked %s that you may read, and found %s.\n", wording.Count(len(versions), "version"), wording.Count(unusable, "problem"))
	t.cli.Set("unusableVersions", unusable)
	if unusable > 0 {
		t.env.Outf("Clients can still use these schemas. To register a later version, set the subject's compatibility level to NONE.\n")
	}
	return t.env.Flush()
}

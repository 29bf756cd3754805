package schemas

import (
	"net/http"

	"github.com/spf13/cobra"
)

// registryStatus is the response of the routes under /brolga, which only brolga's registry has.
type registryStatus struct {
	Topic  string `json:"topic"`
	Reason string `json:"reason"` // why the registry is read-only, or ""
	Loss   string `json:"loss"`   // how the topic has lost schemas, or ""
}

func (t *tool) takeOverCommand() *cobra.Command {
	var yes bool
	cmd := &cobra.Command{
		Use: "take-over", Short: "Let brolga write to a _schemas topic that another registry has used", Args: arguments(0, 0),
		Long: `brolga's registry is read-only if it did not create its topic, or if another registry has written to it since.
Stop the other registry, then run this command. All subjects, versions and IDs are kept.
If the topic was deleted or has lost records, this command accepts the loss: export the schemas first.`,
	}
	cmd.RunE = t.run(func([]string) error {
		var status registryStatus
		if err := t.registry.Do(t.ctx, http.MethodGet, "/brolga/status", nil, &status); err != nil {
			return err
		}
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
		if err := t.confirm(yes, risk); err != nil {
			return err
		}
		if err := t.registry.Do(t.ctx, http.MethodPost, "/brolga/take-over", nil, &status); err != nil {
			return err
		}
		t.env.Outf("Took over topic %s. The registry accepts changes.\n", status.Topic)
		return nil
	})
	cmd.Flags().BoolVar(&yes, "yes", false, "do not ask for confirmation")
	return cmd
}

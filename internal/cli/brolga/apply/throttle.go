package apply

import (
	"time"

	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/brolga-io/brolga/internal/cli/process"
)

// throttleNotice explains the wait for a quota, which could otherwise look like a hang.
type throttleNotice struct{ env *process.Env }

// OnBrokerThrottle implements kgo.HookBrokerThrottle.
func (n throttleNotice) OnBrokerThrottle(_ kgo.BrokerMetadata, wait time.Duration, _ bool) {
	if wait >= time.Second/2 {
		n.env.Errln("Waiting " + wait.Round(time.Second).String() + " because of a quota, such as controller_mutation_rate.")
	}
}

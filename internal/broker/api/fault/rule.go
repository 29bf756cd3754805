package fault

import (
	"errors"
	"fmt"
	"strconv"
	"strings"
	"time"

	"github.com/brolga-io/brolga/internal/model/wire"
)

// Unlimited is the count of a rule that applies until it is removed.
const Unlimited = -1

// maxDelay is below the default of connections.max.idle.ms, because a delayed connection counts as idle.
const maxDelay = 5 * time.Minute

// Rule selects requests and says what happens to them. embedded.Fault documents the fields.
type Rule struct {
	API          string
	Topic        string
	Partition    *int32
	ClientID     string
	Group        string
	Count        int
	Error        string
	Delay        time.Duration
	DropResponse bool
}

// Target is a part of a request that can fail on its own. Only the fields by which its API can be filtered are meaningful.
type Target struct {
	Group, Topic string
	Partition    int32
}

// isInternal reports whether a client ID belongs to a node, the console, the schema registry or the table writer.
func isInternal(clientID string) bool {
	return clientID == "brolga-console" || clientID == "brolga-schema-registry" || clientID == "brolga-tables" ||
		strings.HasPrefix(clientID, wire.NodeClientPrefix)
}

// check rejects a rule that could not take effect as written.
func (r *Rule) check(api wire.API) error {
	supported := featuresOf(api.Key)
	switch {
	case api.Key == registryKey && r.ClientID != "":
		return fmt.Errorf("%s requests cannot be selected by client ID", api.Name)
	case r.Delay < 0 || r.Delay > maxDelay:
		return fmt.Errorf("the delay must be between 0 and %v", maxDelay)
	case r.Error == "" && r.Delay == 0 && !r.DropResponse:
		return errors.New("it has no effect: set an error or a delay, or drop the response")
	case r.Error != "" && r.DropResponse:
		return errors.New("it cannot both return an error and drop the response")
	case r.Count < Unlimited:
		return errCount
	case r.Error != "" && supported&withError == 0:
		return fmt.Errorf("an error cannot be injected into %s; delay the request or drop its response instead", api.Name)
	case r.Topic != "" && supported&byTopic == 0:
		return fmt.Errorf("%s requests cannot be selected by topic", api.Name)
	case r.Partition != nil && supported&byPartition == 0:
		return fmt.Errorf("%s requests cannot be selected by partition", api.Name)
	case r.Group != "" && supported&byGroup == 0:
		return fmt.Errorf("%s requests cannot be selected by group", api.Name)
	case r.Partition != nil && *r.Partition < 0:
		return errors.New("the partition must not be negative")
	case strings.Trim(r.Topic, topicCharacters) != "": // something remains if any character is invalid
		return fmt.Errorf("%q is not a topic name; omit the topic to select all topics", r.Topic)
	case isInternal(r.ClientID):
		return fmt.Errorf("the client ID %s belongs to brolga, whose own requests are never affected", r.ClientID)
	}
	return nil
}

const topicCharacters = "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789._-"

var errCount = errors.New("the count must be positive, or -1 for no limit")

// sameName ignores case and underscores, because clients spell the names of APIs and errors in different ways.
func sameName(a, b string) bool {
	return strings.EqualFold(strings.ReplaceAll(a, "_", ""), strings.ReplaceAll(b, "_", ""))
}

// parseAPI returns the API with a name, or an error if there is none or its requests cannot have faults.
func parseAPI(name string) (wire.API, error) {
	if sameName(name, registryAPI) {
		return wire.API{Key: registryKey, Name: registryAPI}, nil
	}

	for api := range wire.APIs() {
		switch {
		case !sameName(api.Name, name):
			continue
		case api.Key == wire.APIKeySaslHandshake || api.Key == wire.APIKeySaslAuthenticate:
			return api, fmt.Errorf("%s is not supported; use wrong credentials to test a failed login", api.Name)
		case !api.Listeners.Has(wire.BrokerListener) || api.Key == wire.APIKeyWriteTxnMarkers || strings.Contains(api.Name, "ShareGroupState"):
			return api, fmt.Errorf("%s is used between nodes, whose requests are never affected", api.Name)
		default:
			return api, nil
		}
	}
	return wire.API{}, fmt.Errorf("unknown API %q: expected SchemaRegistry or a name from the Kafka protocol, such as Produce or Fetch", name)
}

// parseError returns the code with a name or number, or wire.None for "".
func parseError(text string) (wire.ErrorCode, error) {
	if text == "" {
		return wire.None, nil
	}
	if sameName(text, "NOT_LEADER_FOR_PARTITION") { // the former name, which most clients still use
		return wire.NotLeaderOrFollower, nil
	}

	for code := wire.UnknownServerError; code.Known(); code++ {
		if code != wire.None && (sameName(code.Name(), text) || text == strconv.Itoa(int(code))) {
			return code, nil
		}
	}
	return wire.None, fmt.Errorf("unknown error %q: expected the name or number of a Kafka error, such as NOT_ENOUGH_REPLICAS or 19", text)
}

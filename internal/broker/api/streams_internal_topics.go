package api

import (
	"fmt"
	"strings"
	"sync"
	"time"

	"github.com/brolga-io/brolga/internal/broker/group/topology"
	"github.com/brolga-io/brolga/internal/model/auth"
	"github.com/brolga-io/brolga/internal/model/wire"
)

const (
	// partitionsPerCreation limits the partitions that one heartbeat creates. Later heartbeats create the remaining topics.
	partitionsPerCreation = 2_000
	// creationBackoff is the time after a failed creation during which heartbeats only report that failure.
	creationBackoff = 5 * time.Second
	// maxCreations limits the number of groups whose creation is remembered.
	maxCreations = 1_000
	// maxCreationErrors is the number of failed topics that a status lists.
	maxCreationErrors = 3
)

// createInternalTopics creates the missing repartition and changelog topics of a streams group, with the permissions of
// the client that sent the heartbeat. If it fails, it adds the reason to the response's MISSING_INTERNAL_TOPICS status.
func (a *API) createInternalTopics(
	c *Call, groupID string, missing []wire.CreateTopicsRequestCreatableTopic, resp *wire.StreamsGroupHeartbeatResponse,
) {
	var denied []string
	if !a.hasClusterWideAccess(c, auth.Create) {
		for i := range missing {
			if !a.checkTopicAccess(c, auth.Create, missing[i].Name) {
				denied = append(denied, missing[i].Name)
			}
		}
	}

	var failure string
	if len(denied) > 0 {
		failure = "Unauthorized to CREATE on topics " + strings.Join(denied, ", ") + "."
	} else {
		failure = a.streamsCreations.run(groupID, func() string { return a.createAsClient(c, missing) })
	}

	for i := range resp.Status {
		if s := &resp.Status[i]; s.StatusCode == topology.MissingInternalTopics && failure != "" {
			s.StatusDetail += "; " + failure
			s.StatusDetail = s.StatusDetail[:min(len(s.StatusDetail), wire.MaxStringLength)]
		}
	}
}

// createAsClient sends a CreateTopics request on behalf of the client and returns a description of any failure.
func (a *API) createAsClient(c *Call, topics []wire.CreateTopicsRequestCreatableTopic) string {
	req, partitions := a.autoRequest(), 0
	for _, t := range topics {
		if c.Image.ReservedByMirror(t.Name) {
			return "Topic " + t.Name + " is not created, because a mirror may copy it. If it is new, exclude it with brolga mirror update."
		}
		partitions += int(t.NumPartitions)
		if partitions > partitionsPerCreation && len(req.Topics) > 0 { // the first topic is created whatever its size
			break
		}
		req.Topics = append(req.Topics, t)
	}

	resp, err := a.createNeeded(c, req, false)
	var failed []string
	if err != nil {
		code, message := controllerError(err)
		for i := range req.Topics {
			failed = append(failed, req.Topics[i].Name+" ("+errorText(code, message)+")")
		}
	} else {
		for i := range resp.Topics {
			if t := &resp.Topics[i]; t.ErrorCode != wire.None && t.ErrorCode != wire.TopicAlreadyExists {
				failed = append(failed, t.Name+" ("+errorText(t.ErrorCode, t.ErrorMessage)+")")
			}
		}
	}

	if len(failed) == 0 {
		return ""
	}

	text := strings.Join(failed[:min(len(failed), maxCreationErrors)], ", ")
	if len(failed) > maxCreationErrors {
		text += fmt.Sprintf(" and %d more", len(failed)-maxCreationErrors)
	}
	a.log.Info("Failed to create the internal topics of a streams group", "client", c.ClientID(), "err", text)
	return "Creation failed: " + text + "."
}

// topicCreations keeps the members of a streams group from sending the same request to the controller with every heartbeat.
type topicCreations struct {
	mu      sync.Mutex
	byGroup map[string]topicCreation
}

// topicCreation is a creation that is running or has failed.
type topicCreation struct {
	running bool
	failure string
	retryAt time.Time
}

// run calls create, unless a call for the group is running or has failed recently. It returns the latest failure, or "".
func (t *topicCreations) run(group string, create func() string) string {
	t.mu.Lock()
	last := t.byGroup[group]
	if last.running || time.Now().Before(last.retryAt) {
		t.mu.Unlock()
		return last.failure
	}
	t.set(group, topicCreation{running: true, failure: last.failure})
	t.mu.Unlock()

	failure := create()

	t.mu.Lock()
	defer t.mu.Unlock()
	delete(t.byGroup, group)
	if failure != "" {
		t.set(group, topicCreation{failure: failure[:min(len(failure), wire.MaxStringLength)], retryAt: time.Now().Add(creationBackoff)})
	}
	return failure
}

// set stores the creation of a group. t.mu must be held.
func (t *topicCreations) set(group string, creation topicCreation) {
	if t.byGroup == nil || len(t.byGroup) >= maxCreations {
		t.byGroup = map[string]topicCreation{} // forgetting a creation only causes an early retry
	}
	t.byGroup[strings.Clone(group)] = creation
}

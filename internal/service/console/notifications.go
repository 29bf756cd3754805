package console

import (
	"net/http"

	"github.com/brolga-io/brolga/internal/client/failure"
	"github.com/brolga-io/brolga/internal/client/jsontype"
)

// testMessagesPerMinute limits the test messages of all users together, so that none can flood the channel.
const testMessagesPerMinute = 3

// testNotification posts a test message to the cluster's webhook. It requires ALTER on the console's own cluster.
func (c *call) testNotification() (done jsontype.Done, _ error) {
	notifier := c.cluster.Notifier
	if notifier == nil {
		return done, failure.NotFound("This console sends no notifications for this cluster. Set console.webhook.url, and restart it.")
	}

	done.DryRun = c.DryRun
	if err := c.requireClusterAlter("You need ALTER on the cluster to send a test message."); err != nil || c.DryRun {
		return done, err
	}
	if !c.server.testMessages.Allow() {
		return done, failure.TooMany("Too many test messages have been sent. Try again in a minute.")
	}

	if err := notifier.Test(c, c.cluster.ClusterID()); err != nil {
		return done, &failure.Error{Status: http.StatusBadGateway, Code: failure.CodeOffline, Message: err.Error()}
	}
	done.Message = "The webhook at " + notifier.Host() + " has accepted a test message."
	return done, nil
}

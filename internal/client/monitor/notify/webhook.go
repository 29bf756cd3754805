package notify

import (
	"bytes"
	"context"
	"crypto/tls"
	"encoding/json"
	"errors"
	"fmt"
	"net"
	"net/http"
	"time"

	"github.com/brolga-io/brolga/internal/base/web"
	"github.com/brolga-io/brolga/internal/base/wording"
	"github.com/brolga-io/brolga/internal/model/health"
)

// postTimeout limits one request to the webhook, including its connection.
const postTimeout = 10 * time.Second

// message is the body of a request; docs/operate/notifications.md describes it. In the generic format, no field may have a name
// that Slack or Mattermost interprets, such as channel or type, except for text.
type message struct {
	Status    string            `json:"status"` // firing, resolved or test
	Cluster   string            `json:"cluster"`
	ClusterID string            `json:"clusterId"`
	Finding   health.Name       `json:"finding"`
	Severity  health.Severity   `json:"severity"`
	Summary   string            `json:"summary"`
	Resources []health.Resource `json:"resources"`
	Cause     string            `json:"cause"`
	Remedy    string            `json:"remedy"`
	Text      string            `json:"text"`

	// Only Teams gets these.
	Type        string          `json:"type,omitempty"`
	Attachments json.RawMessage `json:"attachments,omitempty"`
}

// throttledError is a 429 that the HTTP client has given up on. It applies to all messages.
type throttledError struct {
	error
	retryAfter time.Duration
}

// post completes a message and delivers it. The error is a sentence that names only the webhook's host.
func (n *Notifier) post(ctx context.Context, label string, m message) error {
	m.Cluster = n.cluster
	m.Resources = append([]health.Resource{}, m.Resources...) // never null
	body, _ := json.Marshal(n.body(label, m))                 // strings always encode

	request, _ := http.NewRequestWithContext(ctx, http.MethodPost, n.url.String(), bytes.NewReader(body)) // New has checked the URL
	request.Header.Set("Content-Type", "application/json")
	request.Close = true // package http would log what the receiver sends on an idle connection, which may be an echo of the URL
	response, err := web.NewClient(nil, postTimeout, web.RefuseRedirects).Do(request)
	if err != nil {
		return fmt.Errorf("The request to the webhook at %s failed: %s.", n.Host(), describe(err))
	}
	defer response.Body.Close()

	if response.StatusCode/100 != 2 {
		err := fmt.Errorf("The webhook at %s responded with status %d.", n.Host(), response.StatusCode)
		if response.StatusCode == http.StatusTooManyRequests {
			return throttledError{err, max(web.RetryAfter(response), minRetry)}
		}
		return err
	}
	return nil
}

// describe returns the reason for a failed request. Most errors of package http cannot be shown: they quote the URL, or a response that
// may echo it.
func describe(err error) string {
	if network, ok := errors.AsType[*net.OpError](err); ok {
		return network.Error()
	}
	if certificate, ok := errors.AsType[*tls.CertificateVerificationError](err); ok {
		return certificate.Error()
	}
	return "a proxy refused it, or the response was invalid or took over " + wording.FormatDuration(postTimeout)
}

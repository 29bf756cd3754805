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
	"strings"
	"time"

	"github.com/brolga-io/brolga/internal/base/wording"
	"github.com/brolga-io/brolga/internal/model/health"
)

// postTimeout limits one request to the webhook, including its connection.
const postTimeout = 10 * time.Second

// message is the body of a request; docs/operate/notifications.md describes it. No field may have a name that Slack or Mattermost
// interprets, such as channel or type, except for text.
type message struct {
	Status    string          `json:"status"` // firing, resolved or test
	Cluster   string          `json:"cluster"`
	ClusterID string          `json:"clusterId"`
	Finding   health.Name     `json:"finding"`
	Severity  health.Severity `json:"severity"`
	Summary   string          `json:"summary"`
	Resources []string        `json:"resources"`
	Cause     string          `json:"cause"`
	Remedy    string          `json:"remedy"`
	Text      string          `json:"text"`
}

// post completes a message and delivers it. The error is a sentence that names only the webhook's host.
func (n *Notifier) post(ctx context.Context, label string, m message) error {
	m.Cluster = n.cluster
	m.Resources = append([]string{}, m.Resources...) // never null
	m.Text = fmt.Sprintf("%s in cluster %s: %s", label, inert(m.Cluster+" "+m.ClusterID), inert(m.Summary))
	if m.Cause != "" {
		m.Text += fmt.Sprintf("\nCause: %s\nRemedy: %s", inert(m.Cause), inert(m.Remedy))
	}
	body, _ := json.Marshal(m) // strings always encode

	request, _ := http.NewRequestWithContext(ctx, http.MethodPost, n.url.String(), bytes.NewReader(body)) // New has checked the URL
	request.Header.Set("Content-Type", "application/json")
	request.Close = true // package http would log what the receiver sends on an idle connection, which may be an echo of the URL
	client := http.Client{
		Timeout:       postTimeout,
		CheckRedirect: func(*http.Request, []*http.Request) error { return http.ErrUseLastResponse },
	}
	response, err := client.Do(request)
	if err != nil {
		return fmt.Errorf("The request to the webhook at %s failed: %s.", n.Host(), describe(err))
	}
	defer response.Body.Close()

	if response.StatusCode/100 != 2 {
		return fmt.Errorf("The webhook at %s responded with status %d.", n.Host(), response.StatusCode)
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

// inert formats text that may contain names chosen by clients, so that a chat shows it without mentions and links. Inline code is not
// enough, because Slack interprets <!channel> and URLs inside it, so the characters that they need are replaced by similar ones.
func inert(text string) string {
	similar := strings.NewReplacer("`", "'", "<", "‹", ">", "›", "@", "＠", "](", "] (", "://", ":⁄⁄")
	return "`" + similar.Replace(wording.Escape(strings.TrimSpace(text))) + "`"
}

package notify

import (
	"encoding/json"
	"fmt"
	"path"
	"regexp"
	"strings"

	"github.com/brolga-io/brolga/internal/base/wording"
)

// The longest texts that the chats accept. They count characters, of which there are never more than bytes.
const discordLimit, googleChatLimit = 2000, 4096

// formatHosts has the hosts for which the format auto selects each of the others, except generic.
var formatHosts = map[string]string{
	"discord":     `discord\.com|discordapp\.com`,
	"google-chat": `chat\.googleapis\.com`,
	"teams":       `logic\.azure\.(com|us)|api\.powerplatform\.com`,
}

// teamsCard is the list of attachments that the templates of Teams Workflows post, with a verb for the text in JSON.
const teamsCard = `[{"contentType": "application/vnd.microsoft.card.adaptive", "content": {
	"$schema": "http://adaptivecards.io/schemas/adaptive-card.json", "type": "AdaptiveCard", "version": "1.2",
	"body": [{"type": "TextBlock", "wrap": true, "text": %s}]}}]`

// chooseFormat resolves the format auto.
func chooseFormat(format, host string) string {
	if format != "auto" {
		return format
	}
	for name, domains := range formatHosts {
		if regexp.MustCompile(`(?i)(^|\.)(` + domains + `)\.?$`).MatchString(host) {
			return name
		}
	}
	return "generic"
}

// body returns what to encode for a message in the webhook's format.
func (n *Notifier) body(label string, m message) any {
	m.Text = m.text(label)
	switch n.format {
	case "discord":
		field := "content"
		if path.Base(n.url.Path) == "slack" { // Discord's imitation of Slack's API
			field = "text"
		}
		return map[string]string{field: m.shortText(label, discordLimit)}
	case "google-chat": // it rejects unknown fields
		return map[string]string{"text": m.shortText(label, googleChatLimit)}
	case "teams":
		text, _ := json.Marshal(strings.ReplaceAll(m.Text, "\n", "\n\n")) // a card needs two for a line break
		m.Type, m.Attachments = "message", fmt.Appendf(nil, teamsCard, text)
	}
	return m
}

// text returns the message for a chat.
func (m message) text(label string) string {
	text := fmt.Sprintf("%s in cluster %s: %s", label, inert(m.Cluster+" "+m.ClusterID), inert(m.Summary))
	if m.Cause != "" {
		text += fmt.Sprintf("\nCause: %s\nRemedy: %s", inert(m.Cause), inert(m.Remedy))
	}
	return text
}

// shortText is text within limit bytes. It shortens the longest parts, because cutting the end would lose the remedy and leave inline
// code open.
func (m message) shortText(label string, limit int) string {
	for size := maxText; len(m.text(label)) > limit; size -= maxText / 20 {
		for _, part := range []*string{&m.Cluster, &m.ClusterID, &m.Summary, &m.Cause, &m.Remedy} {
			*part = strings.ToValidUTF8(wording.Clip(*part, size), "")
		}
	}
	return m.text(label)
}

// inert formats text that may contain names chosen by clients, so that a chat shows it without mentions and links. Inline code is not
// enough, because Slack interprets <!channel> and URLs inside it, so the characters that they need are replaced by similar ones.
func inert(text string) string {
	similar := strings.NewReplacer("`", "'", "<", "‹", ">", "›", "@", "＠", "](", "] (", "://", ":⁄⁄")
	return "`" + similar.Replace(wording.Escape(strings.TrimSpace(text))) + "`"
}

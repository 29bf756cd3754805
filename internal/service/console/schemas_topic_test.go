package console

import (
	"encoding/json"
	"net/http"
	"strings"
	"testing"
)

func TestRoutesWarnAboutTheSchemasTopic(t *testing.T) {
	w := newTestEnv(t)
	for _, topic := range []string{"_schemas", "orders"} {
		w.topic(topic, 1)
		for _, change := range []string{
			`DELETE topics/% null`, `POST topics/%/elect-leaders {"unclean":true}`, `POST topics/%/messages {"messages":[{}]}`,
			`POST topics/bulk {"topics":["%"],"action":"purge"}`,
			`POST topics/bulk {"topics":["%"],"action":"config","unset":["cleanup.policy"]}`,
		} {
			words := strings.Fields(strings.ReplaceAll(change, "%", topic))
			status, text := w.send(words[0], words[1]+"?dryRun=true", json.RawMessage(words[2]))
			if status != http.StatusOK || strings.Contains(text, "schema registry") != (topic == "_schemas") {
				t.Errorf("%v: %d %s", words, status, text)
			}
		}
	}
}

package features

import (
	"bytes"
	"fmt"
	"io"
	"net/http"
	"os"
	"slices"
	"strconv"
	"strings"
)

const (
	plainJSON = "application/json"
	proxyV2   = "application/vnd.kafka.v2+json"
	proxyJSON = "application/vnd.kafka.json.v2+json"
	proxyAvro = "application/vnd.kafka.avro.v2+json"
)

func get(url string) step        { return call(http.MethodGet, url, "", "") }
func post(url, body string) step { return call(http.MethodPost, url, plainJSON, body) }

// call sends a request, and prints the response.
func call(method, url, contentType, body string) step {
	return func(t *trial) error { return t.send(method, url, contentType, []byte(t.expand(body)), t.output) }
}

func (t *trial) send(method, url, contentType string, body []byte, out io.Writer) error {
	req, err := http.NewRequestWithContext(t.ctx, method, t.expand(url), bytes.NewReader(body))
	if err != nil {
		return err
	}
	if contentType != "" {
		req.Header.Set("Content-Type", contentType)
	}
	resp, err := http.DefaultClient.Do(req)
	if err != nil {
		return err
	}
	defer resp.Body.Close()

	if resp.StatusCode >= http.StatusMultipleChoices {
		reason, _ := io.ReadAll(resp.Body)
		return fmt.Errorf("%s %s: %s: %s", method, req.URL, resp.Status, tail(reason))
	}
	_, err = io.Copy(out, resp.Body)
	return err
}

// writeRequests creates a file with the body of a request on each line, for up to perRequest lines of orders.json. wrap turns such a line
// into an element of the array that replaces the %s in body.
func writeRequests(perRequest int, body string, wrap func(line string) string) step {
	return func(t *trial) error {
		orders, err := os.ReadFile(t.path("orders.json"))
		if err != nil {
			return err
		}

		var text []byte
		for lines := range slices.Chunk(strings.Split(strings.TrimSpace(string(orders)), "\n"), perRequest) {
			for i, line := range lines {
				lines[i] = wrap(line)
			}
			text = fmt.Appendf(text, body+"\n", strings.Join(lines, ","))
		}
		return os.WriteFile(t.path("requests"), text, 0o600)
	}
}

// postRequests sends what writeRequests has written, one request at a time.
func postRequests(url, contentType string) step {
	return func(t *trial) error {
		text, err := os.ReadFile(t.path("requests"))
		if err != nil {
			return err
		}
		for body := range bytes.Lines(text) {
			if err := t.send(http.MethodPost, url, contentType, body, t.output); err != nil {
				return err
			}
		}
		return nil
	}
}

func asValue(line string) string     { return `{"value":` + line + `}` }
func asTextValue(line string) string { return asValue(strconv.Quote(line)) }

// postNames posts one request, in whose body %s stands for an array's elements: a name for each $I.
func postNames(url, body, name string) step {
	return func(t *trial) error {
		names := t.names(name)
		return post(url, fmt.Sprintf(body, `"`+strings.Join(names, `","`)+`"`))(t)
	}
}

// pollProxy reads $N orders with a consumer instance of the HTTP proxy, and prints them.
func pollProxy(subscription string) step {
	const instance = "$PROXY/consumers/$NAME/instances/one"
	poll := func(t *trial) error {
		for seen := 0; seen < t.size; {
			var page bytes.Buffer
			if err := t.send(http.MethodGet, instance+"/records", "", nil, io.MultiWriter(&page, t.output)); err != nil {
				return err
			}
			seen += bytes.Count(page.Bytes(), []byte(orderMark))
		}
		return nil
	}
	return all(
		call(http.MethodPost, "$PROXY/consumers/$NAME", proxyV2, `{"name":"one","format":"json","auto.offset.reset":"earliest"}`),
		call(http.MethodPost, instance+"/subscription", proxyV2, subscription),
		poll,
		call(http.MethodDelete, instance, "", ""))
}

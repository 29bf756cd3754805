package schemaclient

import (
	"context"
	"encoding/json"
	"errors"
	"net/http"

	"github.com/twmb/franz-go/pkg/sr"
)

// maxListBytes limits a list of several pages, because a server could add to it forever.
const maxListBytes = 16 << 20

// List returns the distinct elements of the list at path. Confluent's registry cuts lists at a configured length without saying so, and
// others ignore the offset, so List reads until a page adds nothing new.
func List[T comparable](ctx context.Context, c *Client, path string, params ...sr.Param) ([]T, error) {
	ctx = sr.WithParams(ctx, params...)
	var all []T
	seen := map[T]bool{}
	for offset, size := 0, 0; ; {
		var body []byte
		if err := c.Do(sr.WithParams(ctx, sr.Offset(offset)), http.MethodGet, path, nil, &body); err != nil {
			return nil, err
		}
		var page []T
		if err := json.Unmarshal(body, &page); err != nil {
			return nil, errors.New("the schema registry's response is not the expected list; check its URL")
		}

		known := len(all)
		for _, element := range page {
			if !seen[element] {
				seen[element] = true
				all = append(all, element)
			}
		}
		if len(all) == known {
			return all, nil
		}

		if size += len(body); offset > 0 && size > maxListBytes {
			return nil, errors.New("the schema registry's list exceeds 16 MiB; check its URL")
		}
		offset += len(page)
	}
}

// Subjects replaces the method of sr.Client, which reads only one page.
func (c *Client) Subjects(ctx context.Context) ([]string, error) {
	return List[string](ctx, c, "/subjects")
}

// SubjectVersions replaces the method of sr.Client, which reads only one page.
func (c *Client) SubjectVersions(ctx context.Context, subject string) ([]int, error) {
	return List[int](ctx, c, SubjectPath(subject)+"/versions")
}

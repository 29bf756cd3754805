package httpproxy

import (
	"cmp"
	"net/http"
	"net/url"
	"slices"
	"strconv"
	"strings"

	"github.com/brolga-io/brolga/internal/client/records/filter"
	"github.com/brolga-io/brolga/internal/client/records/serde"
)

// selection is the parameters of a stream, which have the names of the flags of brolga consume.
type selection struct {
	partitions []int32 // sorted; nil for all
	// from is earliest, latest or a timestamp. offset, if not nil, is an offset instead, which counts from the end if it is negative.
	from   int64
	offset *int64
	since  int64           // Unix time in milliseconds of the oldest record to send, or 0
	filter *filter.Program // nil selects all records

	keyDeserializer, valueDeserializer string
	raw, follow, committed             bool
}

func (c *call) parseSelection() (sel selection, _ error) {
	query, err := c.parameters([]string{
		"offset", "since", "search", "raw", "key-deserializer", "value-deserializer", "isolation", "follow", "last-event-id",
	}, "partition", "filter")
	if err != nil {
		return sel, err
	}
	return sel, cmp.Or(sel.parsePartitions(query), sel.parseStart(query), sel.parseFilter(query), sel.parseOptions(query))
}

func (sel *selection) parsePartitions(query url.Values) error {
	for _, list := range query["partition"] {
		for text := range strings.SplitSeq(list, ",") {
			partition, err := parsePartition(text)
			if err != nil {
				return badParameter("partition", "numbers such as 0,2")
			}
			sel.partitions = append(sel.partitions, partition)
		}
	}

	slices.Sort(sel.partitions)
	sel.partitions = slices.Compact(sel.partitions)
	return nil
}

func (sel *selection) parseStart(query url.Values) error {
	sel.from = earliest
	if query.Has("since") {
		if query.Has("offset") {
			return fail(http.StatusBadRequest, "Give only one of the parameters offset and since.")
		}
		at, err := parseTime(query.Get("since"))
		sel.since = at.UnixMilli()
		sel.from = sel.since
		return err
	}

	switch text := query.Get("offset"); text {
	case "", "earliest":
	case "latest":
		sel.from = latest
	default:
		offset, err := strconv.ParseInt(text, 10, 63)
		if err != nil {
			return badParameter("offset", "earliest, latest or a number")
		}
		sel.offset = &offset
	}
	return nil
}

// startsAtEnd reports whether the start depends on the time of the request.
func (sel *selection) startsAtEnd() bool {
	return sel.from == latest || (sel.offset != nil && *sel.offset < 0)
}

// parseFilter combines the filter parameters and search into one filter, which requires all of them to match.
func (sel *selection) parseFilter(query url.Values) (err error) {
	if filters := query["filter"]; len(filters) > 0 {
		text := ""
		for _, next := range filters { // each on its own first, so that parentheses cannot span two
			if _, err := filter.Compile(next); err != nil {
				return fail(http.StatusBadRequest, "Invalid filter: %v", err)
			}
			text += " && (" + next + ")"
			if len(text) > 2*filter.MaxBytes {
				break // it is already too long to compile
			}
		}
		if sel.filter, err = filter.Compile(strings.TrimPrefix(text, " && ")); err != nil {
			return fail(http.StatusBadRequest, "Invalid filter: %v", err)
		}
	}

	if search := query.Get("search"); len(search) > filter.MaxBytes {
		return badParameter("search", "a shorter text")
	} else if search != "" {
		sel.filter = filter.And(sel.filter, filter.Anywhere(search))
	}
	return nil
}

func (sel *selection) parseOptions(query url.Values) (err error) {
	sel.keyDeserializer = query.Get("key-deserializer")
	sel.valueDeserializer = query.Get("value-deserializer")
	for _, name := range []string{"key-deserializer", "value-deserializer"} {
		// Without the parameter, the name is "", which Lookup accepts.
		if _, ok := serde.Lookup(query.Get(name)); !ok && query.Get(name) != serde.Schema {
			return badParameter(name, "one of "+strings.Join(append(serde.Names(), serde.Schema), ", "))
		}
	}

	if sel.raw, err = flag(query, "raw", false); err != nil {
		return err
	}
	if sel.raw && sel.keyDeserializer+sel.valueDeserializer != "" {
		return fail(http.StatusBadRequest, "The parameter raw cannot be combined with a deserializer.")
	}

	isolation := cmp.Or(query.Get("isolation"), "read_committed")
	sel.committed = isolation == "read_committed"
	if !sel.committed && isolation != "read_uncommitted" {
		return badParameter("isolation", "read_committed or read_uncommitted")
	}

	sel.follow, err = flag(query, "follow", true)
	return err
}

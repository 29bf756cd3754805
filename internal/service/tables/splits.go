package tables

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"slices"

	"github.com/twmb/franz-go/pkg/sr"

	"github.com/brolga-io/brolga/internal/client/schema"
	"github.com/brolga-io/brolga/internal/client/schema/schemaclient"
	"github.com/brolga-io/brolga/internal/service/tables/iceberg"
)

// maxSplitVersions limits the requests for one split, during which the writer's other tables wait.
const maxSplitVersions = 32

// renameSplits renames the columns whose siblings a record with a schema ID is the first to use, unless the registry shows that they
// hold no field of the record's subject. typeName is the name of the decoder's message.
func (r *rows) renameSplits(ctx context.Context, union *iceberg.Schema, dec *decoder, typeName string) error {
	var split []int
	for sibling, first := range union.Split {
		if slices.Contains(union.Suffixed, sibling) || slices.Contains(r.progress.OpenSiblings, sibling) {
			split = append(split, first)
		}
	}
	if split == nil {
		return nil
	}
	slices.Sort(split) // the order can affect the names

	foreign, err := r.values.foreignColumns(ctx, union.Fields, slices.Clone(split), dec, typeName)
	response, _ := errors.AsType[*sr.ResponseError](err)
	if schemaclient.IsOutage(err) && (response == nil || response.StatusCode != http.StatusNotImplemented) {
		return registryError{fmt.Errorf("failed to read the versions of the subject of %s from the schema registry: %w", dec.label, err)}
	}

	for _, id := range split { // any other error would recur, and a query that fails is better than a wrong sum
		if !slices.Contains(foreign, id) {
			iceberg.Rename(union.Fields, id)
			union.ID = evolved
		}
	}
	if union.ID == evolved {
		dec.unbound = r.table.CheckNewSchema(*union) // the names and comments have grown
	}
	return ctx.Err()
}

// foreignColumns returns those of the IDs whose columns fit no version of the decoder's subject. It returns none if it cannot tell.
func (ds *decoders) foreignColumns(
	ctx context.Context, columns []iceberg.Field, ids []int, dec *decoder, typeName string,
) ([]int, error) {
	client, _ := ds.registry() // it has provided the decoder
	ctx = sr.WithParams(schemaclient.RequireCurrent(ctx), sr.ShowDeleted)
	found, err := client.listedDefinition(ctx, *dec.id)
	if isAbsent(err) { // the schema has no subject
		return ids, nil
	} else if err != nil {
		return nil, err
	}

	versions, err := client.SubjectVersions(ctx, found.Subject)
	if err != nil || len(versions) > maxSplitVersions {
		return nil, err
	}

	for _, number := range slices.Backward(versions) {
		version, err := client.Version(ctx, found.Subject, number)
		if err != nil || version.Subject != found.Subject { // an alias hides the subject's own versions
			return nil, err
		}
		source, err := client.Resolve(ctx, version, client.allowAliases)
		if err != nil {
			return nil, err
		}
		parsed, err := schema.Parse(source)
		if err != nil { // its records are error rows
			continue
		}

		message := dec.message
		for _, m := range parsed.Messages() { // a Protobuf message can move
			if m.Name == typeName {
				message = m.Index
			}
		}
		if other, err := parsed.Rows(message); err == nil {
			held := iceberg.Holding(columns, other.Fields)
			ids = slices.DeleteFunc(ids, func(id int) bool { return slices.Contains(held, id) })
		}
		if len(ids) == 0 {
			break
		}
	}
	return ids, nil
}

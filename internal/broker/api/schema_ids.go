package api

import (
	"github.com/brolga-io/brolga/internal/model/adminapi"
)

// The Admin operations of schema registries. The logic is in controller/schema_ids.go.

func (a *API) schemaStatus(_ *Call, q adminapi.SchemaTopic) (adminapi.SchemaStatus, error) {
	image := a.Image()
	known, _ := image.SchemaTopic(q.Topic)
	return adminapi.SchemaStatus{
		Reserves: image.HasOwnFormats(), Floor: image.SchemaIDFloor(),
		TopicID: known.TopicId, EndOffset: known.EndOffset, Loss: image.SchemaLoss(q.Topic), Mirrored: image.MirrorState(q.Topic).Attached(),
	}, nil
}

func (a *API) schemaReserve(c *Call, q adminapi.SchemaReservation) (adminapi.SchemaReserved, error) {
	q.Principal = c.principal().String()
	return a.controller(c).ReserveSchemaID(q)
}

func (a *API) schemaRecord(c *Call, q adminapi.SchemaIDs) (struct{}, error) {
	q.Principal = c.principal().String()
	return a.controller(c).RecordSchemaIDs(q)
}

func (a *API) schemaCheckpoint(c *Call, q adminapi.SchemaCheckpoint) (struct{}, error) {
	q.Principal = c.principal().String()
	return a.controller(c).CheckpointSchemas(q)
}

func (a *API) schemaHighest(_ *Call, q adminapi.SchemaTopic) (adminapi.HighestSchemaIDs, error) {
	return adminapi.HighestSchemaIDs{Contexts: a.Image().HighestSchemaIDs(q.Topic)}, nil
}

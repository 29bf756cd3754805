// Package model contains the formats and rules that both the broker and its clients need: the wire protocol, record batches, metadata,
// configuration, authentication and authorization, health and replica placement. Of the other directories, it imports only base.
package model

// Package history stores the events and chart samples of one cluster for 24 hours.
//
// A Store has one writer, the collector in package sampler, which may see more than its readers may.
// Therefore it keeps no totals: values and counts are stored per topic and per group, and every read takes a
// Viewer and adds up only what that viewer may describe. What exceeds a size limit is stored without a name,
// and is only shown to viewers who may describe everything.
//
// All methods are safe for concurrent use. A Store is complete in memory; its file (see Store.Open) is written
// in the background, and no file error is ever returned to a caller.
package history

// Package services declares the schema registry, the HTTP proxy, the table writer and the console to package host: their settings, their
// flags, and one function each that starts the service, in a broker or standalone. The services themselves are in internal/service.
//
// docs/reference/services.md is generated from the declarations.
package services

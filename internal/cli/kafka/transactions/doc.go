// Package transactions implements kafka-transactions, which lists, describes and aborts
// transactions and finds hanging ones.
package transactions

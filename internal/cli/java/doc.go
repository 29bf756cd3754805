// Package java reproduces the Java behavior that is visible to users of Kafka's tools: exception class names, date and
// number formats, random number sequences, and HashMap iteration order.
package java

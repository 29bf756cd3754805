// Package compatpage generates the API and tool tables of docs/reference/compatibility.md from the protocol definitions, the dispatch
// table and the table of tools. Its test fails if the page is out of date, and rewrites the tables with -update.
package compatpage

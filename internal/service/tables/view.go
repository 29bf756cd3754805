package tables

import (
	"fmt"
	"maps"
	"slices"
	"strings"
	"unicode"

	"github.com/brolga-io/brolga/internal/client/schema/column"
	"github.com/brolga-io/brolga/internal/model/adminapi"
	"github.com/brolga-io/brolga/internal/service/tables/iceberg"
)

// history is the part of the progress that says whether the latest row of each key can be trusted. No reset clears it.
type history struct {
	// Tracked is set only while the table is empty. A writer without these fields drops it, so it proves that none has added rows.
	Tracked bool `json:"tracked,omitempty"`
	// JSONTombstones is set only while the table has no JSON rows. A writer that takes JSON's null for a value drops it.
	JSONTombstones bool `json:"jsonTombstones,omitempty"`
	// BeganLate is set if the topic had lost records before the table began.
	BeganLate bool `json:"beganLate,omitempty"`
	WasReset  bool `json:"wasReset,omitempty"`
	// MissedTombstones is set once compaction may have removed a tombstone before it was copied.
	MissedTombstones bool `json:"missedTombstones,omitempty"`
	// Expired is set once table.retention.ms has dropped rows.
	Expired bool `json:"expired,omitempty"`
}

// track starts the history of a table that has never had rows, or never any of JSON.
func (p *progress) track() {
	p.JSONTombstones = p.JSONTombstones || !p.JSONColumns
	if !p.Tracked && p.AppendedMs == 0 {
		p.Tracked = true
		p.BeganLate = slices.ContainsFunc(p.Positions, func(at position) bool { return at.Offset > 0 })
	}
}

// describeColumns adds the parts of a description that need the permission to read the topic.
func describeColumns(contents *adminapi.TableContents, schema iceberg.Schema, state *progress) {
	view := viewSource{kafka: kafkaColumns(schema), oldRows: !state.Tracked, errorRows: state.ErrorRows > 0}
	kafka := slices.Collect(maps.Values(view.kafka))

	for _, f := range schema.Fields {
		c := adminapi.TableColumn{Name: f.Name, Type: f.Type.String(), Kafka: slices.Contains(kafka, f.Name)}
		contents.Columns = append(contents.Columns, c)
		if !c.Kafka {
			view.fields = append(view.fields, f)
		}
	}

	if pathBytes(view.fields, 0) > maxPathBytes {
		contents.View = &adminapi.TableView{Warnings: []string{"The names of the nested columns are too long to join them in a view."}}
		contents.Omissions = append(contents.Omissions, contents.View.Warnings...)
		contents.GeneralOmissions = contents.Omissions
		return
	}

	all, forSpark := joiner{dialect: duckDB()}, joiner{dialect: spark()}
	all.members(scope{}, view.fields)
	contents.Splits = all.splits
	contents.GeneralOmissions = contents.Omissions
	contents.Omissions = slices.Concat(contents.Omissions, all.takenNames)
	contents.View = &adminapi.TableView{DuckDB: view.query(&joiner{dialect: duckDB()}), Spark: view.query(&forSpark)}

	warn := func(applies bool, text string) {
		if applies {
			contents.View.Warnings = append(contents.View.Warnings, text)
		}
	}
	warn(forSpark.omitted, "Columns are left out if their names have control characters or, in Spark, a semicolon or a variable.")
	warn(state.MissedOffsets > 0, "The table has a gap, so keys may be missing or outdated, and deleted keys may remain.")
	warn(state.MissedTombstones, "Compaction may have removed tombstones before they were copied, so deleted keys may remain. Keep "+
		"the table less than delete.retention.ms behind. To rebuild it from the records that the topic has now, delete it and create it again.")
	warn(state.WasReset, "The table was reset, so it may lack changes, and an older row may have a higher offset than a newer one.")
	warn(state.BeganLate, "The table began after records had expired, so keys that have not changed since are missing.")
	warn(state.Lost, "The table replaces one that was lost, so keys may be missing.")
	warn(len(state.KeyForms) > 1, "The keys have more than one form or set of field names ("+strings.Join(state.KeyForms, " / ")+
		"), so a key may appear once in each, and keys of different types may be confused.")
	warn(state.RawJSONRows > 0, "Some JSON has no columns. In those rows, only tombstones delete keys, and Debezium's op='d' and "+
		"flattened deletes do not.")
	warn(state.JSONColumns && !state.JSONTombstones,
		"An earlier build has copied JSON, and did not treat the value null or a null payload as a tombstone. "+
			"The view may still show keys that were deleted in that way, as by Debezium's ExtractNewRecordState.")
	warn(view.errorRows, "The table has error rows, so values may be null, and changes may be missed. See the column kafka_error.")
	warn(!state.Tracked, "Rows of an earlier build may lack kafka_key_text and kafka_tombstone. Their keys are compared as bytes, their "+
		"JSON has no columns and deletes no keys, and those without any data count as tombstones.")
}

// maxPathBytes limits the full names of all nested columns together, and with them the SQL, which repeats each a few times.
const maxPathBytes = 512 << 10

// latestRows continues a WITH clause. Timestamps may go backwards within a partition, so one sort order cannot do both steps.
const latestRows = `in_partition AS (
  SELECT *, row_number() OVER (PARTITION BY {key}, {partition} ORDER BY {offset} DESC, {time} DESC) AS {rank1},
    max({tie}) OVER (PARTITION BY {key}, {partition}) AS {last_tie}
  FROM {records} WHERE {key_bytes} IS NOT NULL),
in_topic AS (
  SELECT *, row_number() OVER (PARTITION BY {key} ORDER BY {time} DESC NULLS LAST, {last_tie} DESC NULLS LAST, {partition} DESC) AS {rank2}
  FROM in_partition WHERE {rank1} = 1)
SELECT
  {columns}
FROM in_topic AS r
WHERE {rank2} = 1 AND {live}`

// viewSource is what the SQL of a view depends on.
type viewSource struct {
	fields    []iceberg.Field   // without Kafka's columns
	kafka     map[string]string // from kafkaColumns
	oldRows   bool              // some rows may lack the key's text and the tombstone flag
	errorRows bool
}

// pathBytes returns the length of the full names of all columns, whose parent's name has the length prefix.
func pathBytes(columns []iceberg.Field, prefix int) (total int) {
	for _, c := range columns {
		length := prefix + len(c.Name) + 1
		total += length + pathBytes(c.Type.Fields, length)
	}
	return total
}

// nameSet hands out column names that are distinct even if case is ignored.
type nameSet map[string]bool

func (n nameSet) claim(name string) string {
	for n[strings.ToLower(name)] {
		name += "_"
	}
	n[strings.ToLower(name)] = true
	return name
}

// query returns the SQL that selects the latest row of each key, unless that row deletes the key.
func (t viewSource) query(j *joiner) string {
	// kafka returns the SQL for one of Kafka's columns, which an old table may lack.
	kafka := func(name string) string {
		if t.kafka[name] == "" {
			return "NULL"
		}
		return j.identifier(t.kafka[name])
	}

	taken := nameSet{}
	empty := []string{kafka("kafka_value") + " IS NULL", kafka("kafka_error") + " IS NULL"}
	for _, c := range t.fields {
		taken.claim(c.Name)
		if j.canQuote(c.Name) {
			empty = append(empty, j.identifier(c.Name)+" IS NULL")
		}
	}

	records := "records"
	key := kafka("kafka_key_text")
	live := kafka("kafka_tombstone") + " IS NOT TRUE"
	if t.oldRows || key == "NULL" { // an old row borrows the text of a row with the same key bytes, and is a tombstone if it has no data
		text := taken.claim("known_key")
		records = fmt.Sprintf("(SELECT *, coalesce(%s, max(%[1]s) OVER (PARTITION BY %s)) AS %s FROM records)", key, kafka("kafka_key"), text)
		key = fmt.Sprintf("%s, CASE WHEN %[1]s IS NULL THEN %s END", text, kafka("kafka_key"))
		live = fmt.Sprintf("NOT coalesce(%s, %s)", kafka("kafka_tombstone"), strings.Join(empty, " AND "))
	}

	// Debezium marks a deletion in a field, and has a finer timestamp with which to order the changes of a key in different partitions.
	op, after := t.debezium()
	tie := kafka("kafka_partition")
	for _, c := range t.fields {
		field, _ := c.Origin()
		isMicroseconds := (op != nil && c.Name == "ts_us") || c.Name == "__ts_us"
		switch {
		case op != nil && c.ID == op.ID, field == "__op": // Debezium's ExtractNewRecordState adds the underscores
			live += " AND CAST(" + j.identifier(c.Name) + " AS STRING) IS DISTINCT FROM 'd'"
		case field == "__deleted":
			live += " AND CAST(" + j.identifier(c.Name) + " AS STRING) IS DISTINCT FROM 'true'"
		case isMicroseconds && !c.Type.IsNested(): // a key can move within a millisecond
			tie = j.identifier(c.Name)
		}
	}

	return strings.NewReplacer(
		"{records}", records, "{key}", key, "{key_bytes}", kafka("kafka_key"), "{live}", live, "{columns}", t.selectList(j, after),
		"{partition}", kafka("kafka_partition"), "{offset}", kafka("kafka_offset"), "{time}", kafka("kafka_timestamp"),
		"{rank1}", taken.claim("partition_rank"), "{rank2}", taken.claim("topic_rank"), "{tie}", tie, "{last_tie}", taken.claim("tie_break"),
	).Replace(latestRows)
}

// selectList returns the view's columns. after is the struct that replaces Debezium's envelope, or nil.
func (t viewSource) selectList(j *joiner, after *iceberg.Field) string {
	var unwrapped []output
	fields := t.fields
	kafka := slices.Sorted(maps.Values(t.kafka))
	if after != nil {
		unwrapped, _ = j.members(scope{sql: "r." + j.identifier(after.Name) + "."}, after.Type.Fields)
		fields = slices.DeleteFunc(slices.Clone(fields), func(c iceberg.Field) bool {
			field, _ := c.Origin()
			return c.ID == after.ID || (inEnvelope(field) && field != "after")
		})
		if len(unwrapped) > 0 && !t.oldRows && !t.errorRows { // otherwise, they explain the rows whose other columns are null
			kafka = nil
		}
	}

	others, _ := j.members(scope{sql: "r."}, fields)
	for _, name := range kafka {
		others = append(others, output{name, "r." + j.identifier(name)})
	}

	var list []string
	taken := nameSet{}
	for _, c := range slices.Concat(unwrapped, others) {
		list = append(list, c.sql+" AS "+j.identifier(taken.claim(c.name)))
	}
	return strings.Join(list, ",\n  ")
}

// inEnvelope reports whether a field is part of Debezium's change event.
func inEnvelope(field string) bool {
	return slices.Contains([]string{"before", "after", "source", "transaction", "op", "ts_ms", "ts_us", "ts_ns"}, field)
}

// debezium returns the column op if the table has Debezium's change events, and after if that is also a struct. Without a schema,
// a field that has always been null has no column.
func (t viewSource) debezium() (op, after *iceberg.Field) {
	has, object := map[string]bool{}, map[string]bool{}
	onlyEnvelope := true
	for _, c := range t.fields {
		field, isJSON := c.Origin()
		has[field] = true
		object[field] = object[field] || c.Type.Kind == column.Struct || isJSON
		onlyEnvelope = onlyEnvelope && inEnvelope(field)
		switch {
		case field == "op" && c.Type.Kind == column.String && !isJSON:
			op = &c
		case field == "after" && c.Type.Kind == column.Struct:
			after = &c
		}
	}

	complete := (has["before"] || has["after"]) && object["source"] && has["ts_ms"]
	trimmed := (object["before"] || object["after"]) && onlyEnvelope
	if op != nil && (complete || trimmed) {
		return op, after
	}
	return nil, nil
}

// output is a column of the view, or a member of one of its structs.
type output struct{ name, sql string }

// scope locates a struct. path and sql are prefixes for the names of its members, and depth counts the lists and maps around it.
type scope struct {
	path, sql string
	depth     int
}

// joiner writes the expressions that join split columns, and notes what it finds.
type joiner struct {
	dialect
	splits     []adminapi.TableSplit
	takenNames []string
	omitted    bool // a column was left out because of its name
}

// members returns the columns of a struct, and whether they need any join.
func (j *joiner) members(parent scope, columns []iceberg.Field) (all []output, changed bool) {
	for _, parts := range groupByField(columns) {
		if slices.ContainsFunc(parts, func(c iceberg.Field) bool { return !j.canQuote(c.Name) }) {
			j.omitted = true
			continue
		}

		name := j.nameOf(parent, parts, columns)
		if sql := j.join(parent, parts); sql != "" {
			all = append(all, output{name, sql})
			changed = true
			continue
		}
		for _, c := range parts {
			plain := parent.sql + j.identifier(c.Name)
			sql := j.rebuild(c.Type, parent.path+c.Name, plain, parent.depth)
			all = append(all, output{c.Name, sql})
			changed = changed || sql != plain
		}
	}
	return all, changed
}

// nameOf returns the name for the join of a field's columns. It adds a warning if the first has a suffix, because a query for the
// field's name then fails, or reads something else.
func (j *joiner) nameOf(s scope, parts, columns []iceberg.Field) string {
	first := parts[0]
	field, _ := first.Origin()
	preferred := iceberg.PreferredName(field)
	if !strings.HasPrefix(first.Name, preferred+"_") {
		return first.Name
	}

	reason := "reserved"
	if i := iceberg.IndexOfName(columns, preferred); i >= 0 {
		other, _ := columns[i].Origin()
		reason = fmt.Sprintf("taken: the field %q is in the column %s", other, s.path+columns[i].Name)
	} else if len(parts) > 1 && !strings.HasPrefix(strings.ToLower(field), "kafka_") { // Kafka's own are not among the columns
		j.takenNames = append(j.takenNames, "The table itself has no column "+s.path+preferred+
			", because the field changed its type, and a query of one of its columns would miss rows.")
		return preferred
	}
	j.takenNames = append(j.takenNames,
		fmt.Sprintf("The field %q is in the column %s, because its name is %s.", field, s.path+first.Name, reason))
	return first.Name
}

// groupByField groups the columns that hold the same field, in the order of their first appearance.
func groupByField(columns []iceberg.Field) (groups [][]iceberg.Field) {
	index := map[string]int{}
	for _, c := range columns {
		field, _ := c.Origin()
		if _, seen := index[field]; !seen {
			index[field] = len(groups)
			groups = append(groups, nil)
		}
		groups[index[field]] = append(groups[index[field]], c)
	}
	return groups
}

// join returns the expression for the columns of one field, or "" if it has only one or they must stay apart.
func (j *joiner) join(parent scope, parts []iceberg.Field) string {
	if len(parts) == 1 {
		return ""
	}

	var split adminapi.TableSplit
	var types []iceberg.Type
	for _, c := range parts {
		split.Columns = append(split.Columns, parent.path+c.Name)
		if _, isJSON := c.Origin(); isJSON { // not to be mixed with plain strings
			c.Type.Kind = column.JSON
		}
		types = append(types, c.Type)
	}

	if common := j.commonType(types); common != "" {
		var casts []string
		for _, c := range parts {
			casts = append(casts, fmt.Sprintf("CAST(%s%s AS %s)", parent.sql, j.identifier(c.Name), common))
		}
		split.Expression = "coalesce(" + strings.Join(casts, ", ") + ")"
	}
	j.splits = append(j.splits, split)
	return split.Expression
}

// rebuild returns the expression for a value with the split columns inside it joined, which is sql itself if there are none.
func (j *joiner) rebuild(typ iceberg.Type, path, sql string, depth int) string {
	switch typ.Kind {
	case column.Struct:
		members, changed := j.members(scope{path + ".", sql + ".", depth}, typ.Fields)
		if !changed {
			return sql
		}

		var list []string
		for _, m := range members {
			list = append(list, fmt.Sprintf(j.member, j.identifier(m.name), m.sql))
		}
		return "CASE WHEN " + sql + " IS NOT NULL THEN " + fmt.Sprintf(j.newStruct, strings.Join(list, ", ")) + " END"
	case column.List, column.Map:
		element := fmt.Sprintf(j.element, depth+1)
		joined := j.rebuild(typ.Fields[len(typ.Fields)-1].Type, path+"[]", element, depth+1)
		if joined == element {
			return sql
		}
		if typ.Kind == column.List {
			return fmt.Sprintf(j.transform, sql, element, joined)
		}
		return fmt.Sprintf(j.newMap, sql, fmt.Sprintf(j.transform, "map_values("+sql+")", element, joined))
	}
	return sql
}

// dialect has the syntax in which the engines differ, mostly as formats for fmt.Sprintf.
type dialect struct {
	quote string
	// unquotable has the texts that the engine interprets even inside quotes.
	unquotable        []string
	newStruct, member string
	newMap, transform string
	element           string // the parameter of a lambda function
	listType, mapType string
}

func duckDB() dialect {
	return dialect{
		quote: `"`, newStruct: "struct_pack(%s)", member: "%s := %s", newMap: "map(map_keys(%s), %s)",
		transform: "list_transform(%s, lambda %s: %s)", listType: "%s[]", mapType: "MAP(%s, %s)",
		element: `"element.%d"`, // a column of the same name would hide it, but none has a dot
	}
}

func spark() dialect {
	return dialect{
		quote: "`", newStruct: "struct(%s)", member: "%[2]s AS %[1]s", newMap: "map_from_arrays(map_keys(%s), %s)",
		transform: "transform(%s, %s -> %s)", listType: "ARRAY<%s>", mapType: "MAP<%s, %s>", element: "element%d",
		unquotable: []string{"${", ";"}, // spark-sql substitutes variables and splits statements before it parses them
	}
}

func (d dialect) identifier(name string) string {
	return d.quote + strings.ReplaceAll(name, d.quote, d.quote+d.quote) + d.quote
}

// canQuote reports whether a name passes unchanged through a terminal and the engine's shell.
func (d dialect) canQuote(name string) bool {
	return !strings.ContainsFunc(name, func(r rune) bool { return unicode.In(r, unicode.Cc, unicode.Bidi_Control) }) &&
		!slices.ContainsFunc(d.unquotable, func(text string) bool { return strings.Contains(name, text) })
}

// commonType returns the SQL type that holds all values of some types exactly, or "". A string is no such type for a number, because
// it compares differently, nor is a timestamp for a date, because its range is smaller.
func (d dialect) commonType(types []iceberg.Type) string {
	only := func(kinds ...column.Kind) bool {
		return !slices.ContainsFunc(types, func(t iceberg.Type) bool { return !slices.Contains(kinds, t.Kind) })
	}
	inner := func(i int) string {
		var parts []iceberg.Type
		for _, t := range types {
			parts = append(parts, t.Fields[i].Type)
		}
		return d.commonType(parts)
	}

	switch {
	case only(column.String):
		return "STRING"
	case only(column.Int, column.Long):
		return "BIGINT"
	case only(column.Int, column.Float, column.Double):
		return "DOUBLE"
	case only(column.Int, column.Long, column.Decimal):
		integerDigits := map[column.Kind]int{column.Int: 10, column.Long: 19}
		var digits, scale int
		for _, t := range types {
			digits = max(digits, t.Precision-t.Scale, integerDigits[t.Kind])
			scale = max(scale, t.Scale)
		}
		if digits+scale <= column.MaxPrecision {
			return fmt.Sprintf("DECIMAL(%d, %d)", digits+scale, scale)
		}
	case only(column.List):
		if element := inner(0); element != "" {
			return fmt.Sprintf(d.listType, element)
		}
	case only(column.Map):
		if key, value := inner(0), inner(1); key != "" && value != "" {
			return fmt.Sprintf(d.mapType, key, value)
		}
	}
	return ""
}

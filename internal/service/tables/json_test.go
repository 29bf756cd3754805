package tables

import (
	"fmt"
	"strings"
	"testing"
	"testing/synctest"
)

func TestJSONNullsAreTombstones(t *testing.T) {
	cases := []struct {
		value     string
		tombstone bool
	}{
		{"null", true},
		{" null\r\n", true},
		{`{"schema":{"type":"struct","optional":true,"fields":[{"field":"price","type":"double"}]},"payload":null}`, true},
		{`{"payload": null , "schema": {"type":"string"}}`, true},
		{`{"schema":null,"payload":null}`, true},
		{`{"payload":null,"schema":{"type":"struct","fields":[` + numbered(`{"field":"f%d","type":"int8"}`, 1001) + `]}}`, true},
		{`"null"`, false},
		{"nullable", false},
		{`{"payload":null}`, false},
		{`{"schema":null,"payload":1}`, false},
		{`{"schema":"v2","payload":null}`, false},
		{`{"schema":{"version":2},"payload":null}`, false},
	}
	for _, rawJSON := range []bool{false, true} {
		synctest.Test(t, func(t *testing.T) {
			f := withFakeBroker(t)
			f.rawJSON = rawJSON
			for _, c := range cases {
				f.sendValues(c.value)
			}

			got := f.sales(f.writer(nil))
			for i, c := range cases {
				if want := c.tombstone && !rawJSON; got[i].Tombstone != want {
					t.Errorf("%.80s with table.json.columns=%t: kafka_tombstone is %t", c.value, !rawJSON, got[i].Tombstone)
				}
				if got[i].Value != c.value {
					t.Errorf("%.80s: kafka_value is %.80q", c.value, got[i].Value)
				}
			}
		})
	}
}

func TestTheViewWarnsOfDeletesInAnEarlierBuildsJSON(t *testing.T) {
	for earlierValue, want := range map[string]bool{"text": false, `{"price":1}`: true, envelope("price", "double", "1"): true} {
		synctest.Test(t, func(t *testing.T) {
			f := withFakeBroker(t)
			warnsAfter := func(value string) bool {
				f.sendValues(value)
				f.sales(f.writer(nil))
				return strings.Contains(fmt.Sprint(must(f.warehouse.Describe(t.Context(), orders)).View.Warnings), "may still show")
			}
			if warnsAfter(earlierValue) {
				t.Errorf("%s: a new table has the warning", earlierValue)
			}

			f.rewrite(func(p *progress) { p.JSONTombstones = false }) // as an earlier build commits it
			if got := warnsAfter(`{"price":2}`); got != want {
				t.Errorf("%s: the view warns: %t, want %t", earlierValue, got, want)
			}
		})
	}
}

func TestOtherSpellingsAndNaNKeepTheSumRight(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		f := withFakeBroker(t)
		var rows []sale
		for _, value := range []string{`{"price":10}`, `{"Price":10}`, `{"PRICE":10,"discount":NaN}`, `{"price":10,"Discount":-Infinity}`} {
			f.sendValues(value)
			rows = f.sales(f.writer(nil))
		}

		f.expectColumns("price double", "discount double")
		f.expectOmission("[]")
		for _, got := range rows {
			if got.Price != 10 {
				t.Errorf("%s: the price is %v", got.Value, got.Price)
			}
		}
	})
}

func TestEachSpellingStaysInItsOwnColumn(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		f := withFakeBroker(t)
		for _, value := range []string{`{"price":1,"Price":2}`, `{"Price":3}`, `{"price":4}`, `{"PRICE":5}`} {
			f.sendValues(value)
			f.sales(f.writer(nil))
		}

		type prices struct {
			Lower float64 `parquet:"price,optional"`
			Upper float64 `parquet:"Price_double,optional"`
		}
		var sum prices
		for _, row := range readRows[prices](f, f.table()) {
			sum = prices{sum.Lower + row.Lower, sum.Upper + row.Upper}
		}
		if want := (prices{1 + 4 + 5, 2 + 3}); sum != want {
			t.Errorf("got the sums %v, want %v", sum, want)
		}
	})
}

func TestAFieldsFirstColumnDecidesWhereLaterRoundsPutTimes(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		f := withFakeBroker(t)
		const noon = `"2024-05-31T12:00:00Z"`
		for _, value := range []string{
			envelope("declared", "string", noon), `{"note":"soon","at":` + noon + `}`, `{"at":"never"}`,
			fmt.Sprintf(`{"declared":%s,"note":%[1]s,"at":%[1]s}`, noon),
		} {
			f.sendValues(value)
			f.sales(f.writer(nil))
		}

		f.expectColumns("declared string", "note string", "at timestamptz", "at_string string")
		type sibling struct {
			Text string `parquet:"at_string,optional"`
		}
		if got := fmt.Sprint(readRows[sibling](f, f.table())); strings.Contains(got, "2024") {
			t.Errorf("at_string has a time: %s", got)
		}
		if got := fmt.Sprint(must(f.warehouse.Describe(t.Context(), orders)).Splits); !strings.Contains(got, "at and at_string") {
			t.Errorf("got the splits %s", got)
		}
	})
}

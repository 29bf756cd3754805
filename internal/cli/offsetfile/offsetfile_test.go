package offsetfile

import (
	"fmt"
	"strings"
	"testing"
)

func TestParseAcceptsWhatPeopleWrite(t *testing.T) {
	t.Parallel()
	for _, text := range []string{
		// Kafka 4.4 accepts these.
		"t,0,5\nt,1,6",
		"t,0,5\r\nt,1,6\r\n",
		"t, 0, 5 \nt,\t1\t,\t6\n\n",
		"t,0,5,\nt,1,6, \n",
		"t,+0,+5\nt,01,006",
		`"t","0","5"` + "\n" + `"t" ,"1" ,"6" `,
		"g,t,0,5\ng,t,1,6,\n",
		"t,0,9\nt,1,6\nt,0,5",
		// Its kafka-consumer-groups does not accept these.
		"\n \t\nt,0,5\n\n,,\nt,1,6,,\n",
		"t,0,5\rt,1,6\r",
		" t , 0 , 5\nt, \"1\", \"6\"",
	} {
		plan, err := Parse([]byte(text), false, "g")
		if got, want := fmt.Sprint(plan, err), "map[g:map[t-0:5 t-1:6]] <nil>"; got != want {
			t.Errorf("%q: got %s, want %s", text, got, want)
		}
	}
}

func TestParseKeepsTheNamesOfGroups(t *testing.T) {
	t.Parallel()
	for field, group := range map[string]string{`"a,b"`: "a,b", `" a"`: " a", `a b `: "a b ", `"a""b"`: `a"b`, `a"b`: `a"b`, "a;b": "a;b"} {
		plan, err := Parse([]byte("g,t,0,5\n"+field+",t,1,6"), false, "g")
		if got := fmt.Sprint(plan[group], err); got != "map[t-1:6] <nil>" {
			t.Errorf("%s: group %q has %s", field, group, got)
		}
	}
}

func TestParseNamesTheLineAndTheCause(t *testing.T) {
	t.Parallel()
	for text, want := range map[string]string{
		"t;0;5":                           `line 1 is "t;0;5": separate the fields with commas, not semicolons`,
		`"t";"0";"5"`:                     "not semicolons",
		"\ntopic,partition,offset\nt,0,5": `line 2 is "topic,partition,offset": remove the header row`,
		"GROUP,TOPIC,PARTITION,OFFSET":    "remove the header row",
		"t,0,5\nt,1,1,000":                `line 2 is "t,1,1,000": every line must be`,
		"g,t,0,5\nt,1,6":                  `line 2 is "t,1,6": every line must be`,
		"t,0,5\r\nt,1,6\rt,2":             `line 3 is "t,2"`,
		"t,0,":                            `line 1 is "t,0": every line must be`,
		"t,,5":                            `line 1 is "t,,5": every line must be`,
		",0,5":                            `line 1 is ",0,5": every line must be`,
		"t,0,1.2E+07":                     `line 1 is "t,0,1.2E+07": every line must be`,
		"t,4294967296,5":                  `line 1 is "t,4294967296,5": every line must be`,
	} {
		if _, err := Parse([]byte(text), false, "g"); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%q: got %v, want %s", text, err, want)
		}
	}

	if plan, err := Parse([]byte("t,0,5"), false, "g", "h"); err == nil {
		t.Errorf("a line without a group gave %v for two groups", plan)
	}
}

func FuzzParse(f *testing.F) {
	for _, seed := range []string{"", "g,t,0,5\n\"a,\",t,1,2\n", "t,0,5,\n\"", "t;0;5"} {
		f.Add(seed)
	}
	f.Fuzz(func(t *testing.T, text string) {
		if _, err := Parse([]byte(text), false, "g"); err != nil && !strings.Contains(err.Error(), "line ") {
			t.Errorf("the error names no line: %v", err)
		}
	})
}

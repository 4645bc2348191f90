package servicelog

import (
	"reflect"
	"strings"
	"testing"

	"github.com/lockcheck/lockcheck/history"
)

func readWithNumber(number string) *Log {
	const rows = `[{"table": "t", "values": {"more": "12.0"}, "counters": {"n": N}, "more": N}]`
	var events []history.Event
	for _, e := range [][2]string{
		{BeginEvent, `null`},
		{modelEvent, `{"requests": ["12"], "took_ns": N, "runs": [{"order": [N], "answers": [{}], "rows": ` + rows + `}]}`},
		{requestEvent, `{"status": "200", "sent": N, "ended": 9007199254740993}`},
		{callEvent, `{"answer": "12", "digest": N, "sent": N}`},
		{incidentEvent, `{"time": N}`},
		{dataEvent, rows},
		{InquiryEvent, `{"window": {"opens": {"message": N}}}`},
	} {
		value := strings.ReplaceAll(e[1], "N", number)
		events = append(events, history.Event{Process: history.Harness, F: e[0], Value: []byte(value)})
	}
	return Read(events)
}

func TestNumbersMayHaveAnyNotation(t *testing.T) {
	want := readWithNumber("12")
	for _, number := range []string{`12.0`, `1.2e1`, `"12"`, `"12.0"`} {
		if got := readWithNumber(number); got.Read == nil || !reflect.DeepEqual(got, want) {
			t.Errorf("%s: got %+v, want %+v", number, got, want)
		}
	}
}

func TestAnUnreadableValueIsNamed(t *testing.T) {
	for _, number := range []string{`12.5`, `1e99`, `"twelve"`, `[12]`, `{"a": 12}`} {
		l := readWithNumber(number)
		if l.Read != nil || !strings.Contains(l.Unreadable, modelEvent) || !strings.Contains(l.Unreadable, "has an unexpected") {
			t.Errorf("%s: the reason is %q", number, l.Unreadable)
		}
	}
}

package checker

import "testing"

func TestNoteOnALossNamesItsTimesInOrder(t *testing.T) {
	for name, tt := range map[string]struct{ history, want string }{
		"the notice follows the response": {
			"A acquire 0-10 ok\nA lost 30",
			`A lost "k" before releasing it: the lock was granted at 10.0 ms, and the client believed that it held it until it was told of the loss at 30.0 ms`,
		},
		"the notice overtakes the response": {
			"A acquire 0-50 ok\nA lost 30",
			`A lost "k" before it heard of the grant: it was told of the loss at 30.0 ms, and the response that granted the lock came at 50.0 ms`,
		},
	} {
		t.Run(name, func(t *testing.T) {
			notes := Check(read(t, tt.history), Options{}).Findings
			if len(notes) != 1 || notes[0].Code != Lost || notes[0].Why != tt.want {
				t.Errorf("notes %+v, want one that says %s", notes, tt.want)
			}
		})
	}
}

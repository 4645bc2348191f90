package reports

import (
	"fmt"
	"strings"
	"time"
)

// RequestCounts says what has become of the requests that the tests of an application have sent. Each request counts once.
type RequestCounts struct {
	Raced    int `json:"raced,omitempty" jsonschema:"requests that were raced against themselves"`
	Alike    int `json:"alike,omitempty" jsonschema:"requests with the route and the statements of one that was raced"`
	Reading  int `json:"reading,omitempty" jsonschema:"requests that changed no data"`
	Skipped  int `json:"skipped,omitempty" jsonschema:"requests that --only, --skip or --shard has left out"`
	Untested int `json:"untested,omitempty" jsonschema:"requests that were not tested; their routes have the reasons"`
}

// Add adds other to c.
func (c *RequestCounts) Add(other RequestCounts) {
	c.Raced += other.Raced
	c.Alike += other.Alike
	c.Reading += other.Reading
	c.Skipped += other.Skipped
	c.Untested += other.Untested
}

// Total returns the number of all requests.
func (c RequestCounts) Total() int { return c.Raced + c.Alike + c.Reading + c.Skipped + c.Untested }

// String returns a text such as "5 requests: 2 raced, 3 only reading".
func (c RequestCounts) String() string {
	var parts []string
	add := func(n int, what string) {
		if n > 0 {
			parts = append(parts, fmt.Sprint(n, " ", what))
		}
	}
	add(c.Raced, "raced")
	add(c.Alike, "the same as a raced one")
	add(c.Reading, "only reading")
	add(c.Skipped, "skipped")
	add(c.Untested, "not tested")
	return strings.TrimSuffix(Counted(c.Total(), "request")+": "+strings.Join(parts, ", "), ": ")
}

// Phases says how the test of an application has spent its time.
type Phases struct {
	StartUp   time.Duration `json:"start_up_ns" jsonschema:"building, starting the servers and the copies, the set-up, and reading the data"`
	Recording time.Duration `json:"recording_ns" jsonschema:"running the application's tests"`
	Search    time.Duration `json:"search_ns" jsonschema:"sending the recorded requests again, alone and in stories"`
}

// String returns a text such as "start-up 4.2s, recording 1s, search 31s".
func (p Phases) String() string {
	const step = time.Second / 10
	return fmt.Sprintf("start-up %v, recording %v, search %v", p.StartUp.Round(step), p.Recording.Round(step), p.Search.Round(step))
}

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
	StartUp   time.Duration `json:"start_up_ns" jsonschema:"building, starting the servers and the replicas, the set-up, and reading the data"`
	Recording time.Duration `json:"recording_ns" jsonschema:"running the application's tests"`
	Search    time.Duration `json:"search_ns" jsonschema:"sending the recorded requests again, alone and in stories"`

	Parts SearchTimes `json:"search_parts,omitzero" jsonschema:"what the search has spent its time on"`
	Lanes int         `json:"lanes,omitempty" jsonschema:"the number of sets of servers and replicas on which stories were run"`
}

// SearchTimes divides the search of an application. No time counts twice. The times of all lanes are added, so with
// several lanes their sum may exceed Phases.Search.
type SearchTimes struct {
	Survey       time.Duration `json:"survey_ns" jsonschema:"sending each recorded request again alone, on the first lane"`
	Models       time.Duration `json:"models_ns" jsonschema:"the serial runs before the stories of each race"`
	Stories      time.Duration `json:"stories_ns" jsonschema:"running stories, and repeating those that need a confirmation"`
	Explanations time.Duration `json:"explanations_ns" jsonschema:"finding the windows and the source lines of findings"`
	Repairs      time.Duration `json:"repairs_ns,omitempty" jsonschema:"trying the repairs of findings"`
	AimedPairs   time.Duration `json:"aimed_pairs_ns" jsonschema:"serial runs, stories and explanations of two routes that were aimed at one row"`
	Sequences    time.Duration `json:"sequences_ns" jsonschema:"serial runs, stories and explanations of sequences of requests"`
}

// String returns a text such as "start-up 4.2s, recording 1s, search 31s".
func (p Phases) String() string {
	const step = time.Second / 10
	return fmt.Sprintf("start-up %v, recording %v, search %v", p.StartUp.Round(step), p.Recording.Round(step), p.Search.Round(step))
}
